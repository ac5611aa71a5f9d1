internal import CLibSSL

extension TLSContext {
    /// For HTTPS clients that show `identity` to a server that asks for a certificate.
    package static func client(
        trusting authorities: [Certificate]?,
        presenting identity: TLSIdentity
    )
        throws(TLSError) -> TLSContext
    {
        let context = try client(trusting: authorities)
        let isUsable =
            unsafe SSL_CTX_use_certificate(context.pointer, identity.certificate.pointer) == 1
            && SSL_CTX_use_PrivateKey(context.pointer, identity.key.pointer) == 1
            && identity.intermediates.allSatisfy {
                let raw = unsafe UnsafeMutableRawPointer($0.pointer)
                return unsafe SSL_CTX_ctrl(context.pointer, SSL_CTRL_CHAIN_CERT, 1, raw) == 1
            }
        try require(isUsable, "cannot be used")
        return context
    }
}
