private import COpenSSL

/// An RSA key that signs with PKCS #1 v1.5 and SHA-256, which JWTs call RS256.
///
/// The key never changes and each signature has its own context, so threads may share it.
@safe package final class RSAPrivateKey: Sendable {
    private nonisolated(unsafe) let key: OpaquePointer

    /// - Returns: `nil` unless the text is one unencrypted RSA key of 2048 to 4096 bits.
    package init?(pem: String) {
        let lines = pem.split(whereSeparator: \.isNewline).filter { !$0.hasPrefix("-----") }
        guard let der = Base64.decode(lines.joined()) else { return nil }
        let parsed = unsafe der.withUnsafeBufferPointer {
            var start = $0.baseAddress
            return unsafe d2i_AutoPrivateKey(nil, &start, der.count)
        }
        ERR_clear_error()
        guard let parsed = unsafe parsed else { return nil }
        // A longer key would stall the event loop for each signature.
        guard unsafe EVP_PKEY_get_base_id(parsed) == EVP_PKEY_RSA,
            unsafe (2048...4096).contains(EVP_PKEY_get_bits(parsed))
        else {
            unsafe EVP_PKEY_free(parsed)
            return nil
        }
        unsafe key = parsed
        if sign([0]).isEmpty { return nil }
    }

    deinit { unsafe EVP_PKEY_free(key) }

    /// - Returns: no bytes if OpenSSL refuses the key.
    package func sign(_ message: [UInt8]) -> [UInt8] {
        let context = unsafe EVP_MD_CTX_new()
        defer { unsafe EVP_MD_CTX_free(context) }
        var signature = [UInt8](repeating: 0, count: Int(unsafe EVP_PKEY_get_size(key)))
        var length = signature.count
        let ok =
            unsafe context != nil && EVP_DigestSignInit(context, nil, EVP_sha256(), nil, key) == 1
            && EVP_DigestSign(context, &signature, &length, message, message.count) == 1
        if !ok { ERR_clear_error() }
        return ok ? signature : []
    }
}
