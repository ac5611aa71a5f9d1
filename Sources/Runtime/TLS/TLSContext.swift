internal import CLibSSL

/// The settings that connections share; immutable once made, so OpenSSL lets threads share it.
@safe package final class TLSContext: Sendable {
    /// For TLS 1.2: forward secrecy and AEAD only, as all suites of TLS 1.3 have.
    private static let ciphers = "ECDHE+AESGCM:ECDHE+CHACHA20"

    nonisolated(unsafe) let pointer: OpaquePointer

    private init(minimumVersion: Int32) throws(TLSError) {
        guard let pointer = unsafe SSL_CTX_new(TLS_method()) else {
            throw TLSError("cannot set up TLS: \(TLSError.takeReason())")
        }
        unsafe self.pointer = pointer
        unsafe SSL_CTX_set_options(pointer, clibssl_options)
        control(SSL_CTRL_SET_SESS_CACHE_MODE, SSL_SESS_CACHE_OFF)
        try tightenPolicy(minimumVersion: minimumVersion)
    }

    deinit { unsafe SSL_CTX_free(pointer) }

    /// For HTTPS servers: TLS 1.2 and 1.3, without client certificates.
    package static func server(_ identity: TLSIdentity) throws(TLSError) -> TLSContext {
        let context = try TLSContext(minimumVersion: TLS1_2_VERSION)
        try context.present(identity)
        // Thousands of connections may be idle.
        context.control(SSL_CTRL_MODE, Int32(SSL_MODE_RELEASE_BUFFERS))
        return context
    }

    /// For HTTPS clients; without `authorities` it trusts the system's.
    package static func client(trusting authorities: [Certificate]?) throws(TLSError) -> TLSContext
    {
        try client(TrustStore(authorities), presenting: nil)
    }

    /// For HTTPS clients that show `identity` to a server that asks for a certificate.
    package static func client(_ authorities: TrustStore, presenting identity: TLSIdentity?)
        throws(TLSError) -> TLSContext
    {
        let context = try TLSContext(minimumVersion: TLS1_2_VERSION)
        context.trust(authorities)
        guard let identity else { return context }
        try context.present(identity)
        // Under TLS 1.3, a server that demands a certificate for one path asks only after the request.
        unsafe SSL_CTX_set_post_handshake_auth(context.pointer, 1)
        return context
    }

    /// For clients that send no secret and would accept the same answer in plaintext.
    package static func unverifiedClient() throws(TLSError) -> TLSContext {
        try TLSContext(minimumVersion: TLS1_2_VERSION)
    }

    /// For mutual TLS 1.3; a `TrialHandshake` tells whether the other end would accept `identity`.
    package static func mutual(_ identity: TLSIdentity, trusting authorities: TrustStore)
        throws(TLSError) -> TLSContext
    {
        let context = try TLSContext(minimumVersion: TLS1_3_VERSION)
        try context.present(identity)
        context.trust(authorities)
        // No resumption: every connection shows a certificate that is valid now.
        unsafe SSL_CTX_set_num_tickets(context.pointer, 0)
        context.control(SSL_CTRL_SET_MAX_CERT_LIST, 32 * 1024)
        return context
    }

    private func present(_ identity: TLSIdentity) throws(TLSError) {
        try require(
            unsafe SSL_CTX_use_certificate(pointer, identity.certificate.pointer) == 1
                && SSL_CTX_use_PrivateKey(pointer, identity.key.pointer) == 1,
            "cannot be used"
        )
        for certificate in identity.intermediates {
            let raw = unsafe UnsafeMutableRawPointer(certificate.pointer)
            try require(
                unsafe SSL_CTX_ctrl(pointer, SSL_CTRL_CHAIN_CERT, 1, raw) == 1,
                "has an intermediate certificate that cannot be used"
            )
        }
    }

    private func trust(_ authorities: TrustStore) {
        unsafe SSL_CTX_set_verify(pointer, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nil)
        unsafe SSL_CTX_set1_cert_store(pointer, authorities.pointer)
    }

    /// A new context has the system's policy; this keeps only what both policies allow.
    private func tightenPolicy(minimumVersion: Int32) throws(TLSError) {
        let failure = "cannot set up TLS"
        unsafe SSL_CTX_set_security_level(pointer, max(2, SSL_CTX_get_security_level(pointer)))
        let system = legacyCiphers
        try require(unsafe SSL_CTX_set_cipher_list(pointer, Self.ciphers) == 1, failure)
        let common = legacyCiphers.filter(system.contains).joined(separator: ":")
        try require(unsafe common.isEmpty || SSL_CTX_set_cipher_list(pointer, common) == 1, failure)
        let systemMinimum = unsafe SSL_CTX_ctrl(pointer, SSL_CTRL_GET_MIN_PROTO_VERSION, 0, nil)
        control(
            SSL_CTRL_SET_MIN_PROTO_VERSION,
            max(Int32(systemMinimum), common.isEmpty ? TLS1_3_VERSION : minimumVersion)
        )
    }

    /// The enabled cipher suites of the versions before TLS 1.3.
    private var legacyCiphers: [String] {
        var names: [String] = []
        while let name = unsafe clibssl_cipher_name(pointer, Int32(names.count)) {
            names.append(unsafe String(cString: name))
        }
        return names.filter { !$0.hasPrefix("TLS_") }
    }

    private func control(_ command: Int32, _ value: Int32) {
        unsafe SSL_CTX_ctrl(pointer, command, Int(value), nil)
    }
}
