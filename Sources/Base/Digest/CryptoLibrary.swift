private import COpenSSL

/// What the loaded OpenSSL can do, which depends on the host's providers.
package enum CryptoLibrary {
    /// Why no node can run with it; `nil` if one can.
    package static var problem: String? {
        if let name = missingAlgorithm {
            return "OpenSSL lacks \(name), which every node needs; enable a provider that has it"
        }
        guard HMACKey.passesSelfTest() else {
            return
                "OpenSSL failed the HMAC self-test, so correct codes would be rejected; upgrade libcrypto"
        }
        return SecureRandom.isAvailable
            ? nil : "OpenSSL has no random numbers; allow the system call getrandom"
    }

    /// Only proofs, evidence and Telnyx need it, and some FIPS providers lack it.
    package static let hasEd25519: Bool = {
        defer { ERR_clear_error() }
        // Older releases import a key that they cannot sign with, so ask for both.
        let signature = unsafe EVP_SIGNATURE_fetch(nil, "ED25519", nil)
        defer { unsafe EVP_SIGNATURE_free(signature) }
        return unsafe signature != nil
            && Ed25519.PrivateKey(seed: [UInt8](repeating: 1, count: Ed25519.keyByteCount)) != nil
    }()

    private static var missingAlgorithm: String? {
        for name in ["SHA-256", "SHA-1"] {
            guard let digest = unsafe EVP_MD_fetch(nil, name, nil) else { return name }
            unsafe EVP_MD_free(digest)
        }
        guard let mac = unsafe EVP_MAC_fetch(nil, "HMAC", nil) else { return "HMAC" }
        unsafe EVP_MAC_free(mac)
        let name = "AES-256-GCM"
        guard let cipher = unsafe EVP_CIPHER_fetch(nil, name, nil) else { return name }
        unsafe EVP_CIPHER_free(cipher)
        return nil
    }
}
