private import COpenSSL

/// AES-256-GCM for a key that encrypts one message only, so the nonce is fixed.
package enum AESGCM {
    private static let nonce = [UInt8](repeating: 0, count: 12)
    private static let tagLength = 16

    /// Returns the ciphertext, followed by its tag.
    package static func seal(_ message: [UInt8], oneTimeKey key: [UInt8]) -> [UInt8] {
        var tag = [UInt8](repeating: 0, count: tagLength)
        guard let sealed = run(message, key, tag: &tag, encrypts: true) else {
            fatalError("OpenSSL: AES-GCM has failed")
        }
        return sealed + tag
    }

    /// Returns `nil` if the bytes were changed, or sealed under another key.
    package static func open(_ sealed: [UInt8], oneTimeKey key: [UInt8]) -> [UInt8]? {
        guard sealed.count >= tagLength else { return nil }
        var tag = Array(sealed.suffix(tagLength))
        return run(Array(sealed.dropLast(tagLength)), key, tag: &tag, encrypts: false)
    }

    private static func run(_ input: [UInt8], _ key: [UInt8], tag: inout [UInt8], encrypts: Bool)
        -> [UInt8]?
    {
        invariant(key.count == 32, "an AES-256 key of \(key.count) bytes")
        guard let context = unsafe EVP_CIPHER_CTX_new() else {
            fatalError("OpenSSL: no memory for an AES context")
        }
        defer { unsafe EVP_CIPHER_CTX_free(context) }
        var output = [UInt8](repeating: 0, count: input.count + tagLength)
        var (rest, length) = (output, Int32(0))
        let tagSize = Int32(tagLength)
        let isDone =
            unsafe EVP_CipherInit_ex(context, EVP_aes_256_gcm(), nil, key, nonce, encrypts ? 1 : 0)
            == 1
            && EVP_CipherUpdate(context, &output, &length, input, Int32(input.count)) == 1
            && (encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, tagSize, &tag) == 1)
            && EVP_CipherFinal_ex(context, &rest, &length) == 1
            && (!encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, tagSize, &tag) == 1)
        if !isDone { ERR_clear_error() }
        return isDone ? Array(output.prefix(input.count)) : nil
    }
}
