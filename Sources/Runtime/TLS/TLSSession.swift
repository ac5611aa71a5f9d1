internal import CLibSSL

/// One end of a TLS connection, without I/O: ciphertext goes in and out as bytes.
@safe package final class TLSSession {
    package enum Role {
        case server
        /// The server's certificate must name this host or IP address.
        case client(host: String)
        /// The server's certificate must have one of these URIs or hosts among its names.
        case peer(names: [String])
        /// A client that checks no name, for a handshake with this process itself.
        case anyServer

        package static func peer(uri: String) -> Role { .peer(names: [uri]) }
    }

    /// A record that began in earlier input can make the plaintext this much longer than the input.
    package static let maxRecordBytes = 16 * 1024

    /// Whether the handshake is over and the other end is verified.
    package private(set) var isEstablished = false
    /// Whether the other end has sent `close_notify`.
    package private(set) var hasEnded = false
    package private(set) var hasReceived = false
    /// Once set, nothing more is received or sent.
    package private(set) var failure: TLSError?
    private let pointer: OpaquePointer
    private let role: Role
    private let input = MemoryBuffer()
    private let output = MemoryBuffer()

    package init(_ context: TLSContext, as role: Role) {
        guard let pointer = unsafe SSL_new(context.pointer) else {
            fatalError("OpenSSL: no memory")
        }
        unsafe self.pointer = pointer
        self.role = role
        unsafe BIO_up_ref(input.pointer)
        unsafe BIO_up_ref(output.pointer)
        unsafe SSL_set_bio(pointer, input.pointer, output.pointer)
        if case .server = role {
            unsafe SSL_set_accept_state(pointer)
            return
        }
        unsafe SSL_set_connect_state(pointer)
        if case .client(let host) = role { expect(host: host) }
        continueHandshake()
    }

    deinit { unsafe SSL_free(pointer) }

    /// The URIs that the other end's verified certificate names.
    package var remoteURIs: [String] { remoteCertificate?.uris ?? [] }

    /// Why the other end's verified certificate has none of these names; nil if it has one.
    package func mismatch(with names: [String]) -> String? {
        guard let remoteCertificate else { return "there is no certificate" }
        return remoteCertificate.mismatch(with: names).map { "the certificate \($0)" }
    }

    private var remoteCertificate: Certificate? {
        guard let certificate = unsafe SSL_get1_peer_certificate(pointer) else { return nil }
        return unsafe Certificate(owning: certificate)
    }

    /// From the other end's certificate to the trusted authority; empty for a context that verifies nothing.
    package var verifiedChain: [Certificate] {
        guard isEstablished, verificationResult == X509_V_OK else { return [] }
        var chain: [Certificate] = []
        while let next = unsafe clibssl_copy_verified(pointer, Int32(chain.count)) {
            chain.append(unsafe Certificate(owning: next))
        }
        return chain
    }

    /// An `X509_V_` code.
    var verificationResult: Int { unsafe SSL_get_verify_result(pointer) }

    /// Whether a newer context trusts the issuer of the other end's certificate.
    package func isTrusted(by context: TLSContext) -> Bool {
        guard let certificate = unsafe SSL_get0_peer_certificate(pointer) else { return false }
        defer { ERR_clear_error() }
        // Expiry is left out, so that renewing late does not cut the links that still work.
        return unsafe clibssl_verify(
            context.pointer,
            certificate,
            SSL_get_peer_cert_chain(pointer),
            SSL_is_server(pointer) == 1 ? X509_PURPOSE_SSL_CLIENT : X509_PURPOSE_SSL_SERVER,
            UInt(X509_V_FLAG_NO_CHECK_TIME)
        ) == X509_V_OK
    }

    /// Replaces the first `count` bytes of `buffer` with all the plaintext that they complete.
    ///
    /// The buffer needs `maxRecordBytes` to spare.
    /// - Returns: the length of the plaintext; check `failure` first.
    package func decrypt(_ buffer: inout [UInt8], count: Int) -> Int {
        guard failure == nil, !hasEnded else { return 0 }
        hasReceived = true
        input.append(buffer[..<count])
        if !isEstablished { continueHandshake() }
        var length = 0
        while isEstablished, length < buffer.count, unsafe BIO_ctrl_pending(input.pointer) > 0 {
            // Clearing an empty queue costs ten times as much as looking at it.
            if ERR_peek_error() != 0 { ERR_clear_error() }
            let result = unsafe buffer.withUnsafeMutableBytes {
                unsafe SSL_read(
                    pointer,
                    $0.baseAddress?.advanced(by: length),
                    Int32($0.count - length)
                )
            }
            guard result > 0 else {
                check(result)
                break
            }
            length += Int(result)
        }
        return length
    }

    /// Encrypts plaintext, once established; `takeCiphertext` has the result.
    package func encrypt(_ bytes: ArraySlice<UInt8>) {
        guard failure == nil, !bytes.isEmpty else { return }
        let result = unsafe bytes.withUnsafeBytes {
            unsafe SSL_write(pointer, $0.baseAddress, Int32($0.count))
        }
        if result <= 0 { fail(TLSError.takeReason()) }
    }

    /// Queues `close_notify`.
    package func finish() {
        guard isEstablished, failure == nil else { return }
        if unsafe SSL_get_shutdown(pointer) & SSL_SENT_SHUTDOWN == 0 {
            unsafe SSL_shutdown(pointer)
        }
        ERR_clear_error()
    }

    /// Appends what is to be sent: handshake messages, records and alerts.
    package func takeCiphertext(into bytes: inout [UInt8]) { output.drain(into: &bytes) }

    private func expect(host: String) {
        let name = host.hasSuffix(".") ? String(host.dropLast()) : host
        let checks = unsafe SSL_get0_param(pointer)
        if unsafe X509_VERIFY_PARAM_set1_ip_asc(checks, name) == 1 { return }
        // Only subject alternative names count, and only whole-label wildcards (RFC 9110, section 4.3.4).
        unsafe SSL_set_hostflags(
            pointer,
            UInt32(X509_CHECK_FLAG_NEVER_CHECK_SUBJECT | X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS)
        )
        var text = Array(name.utf8CString)
        let isSet =
            unsafe !name.isEmpty && X509_VERIFY_PARAM_set1_host(checks, name, 0) == 1
            && SSL_ctrl(
                pointer,
                SSL_CTRL_SET_TLSEXT_HOSTNAME,
                Int(TLSEXT_NAMETYPE_host_name),
                &text
            ) == 1
        if !isSet { fail("\(host) is not a host name") }
    }

    private func continueHandshake() {
        guard failure == nil else { return }
        ERR_clear_error()
        let result = unsafe SSL_do_handshake(pointer)
        guard result == 1 else { return check(result) }
        if case .peer(let names) = role, let reason = mismatch(with: names) { return fail(reason) }
        isEstablished = true
    }

    private func check(_ result: Int32) {
        switch unsafe SSL_get_error(pointer, result) {
        case SSL_ERROR_WANT_READ: break
        case SSL_ERROR_ZERO_RETURN: hasEnded = true
        default:
            TLSError.skipToProtocolError()
            let code = ERR_GET_REASON(ERR_peek_error())
            let reason = TLSError.takeReason()
            switch code {
            case SSL_R_CERTIFICATE_VERIFY_FAILED:
                fail("bad certificate: \(TLSError.verification(verificationResult))")
            case SSL_R_HTTP_REQUEST, SSL_R_WRONG_VERSION_NUMBER, SSL_R_HTTPS_PROXY_REQUEST:
                fail("received plaintext instead of TLS")
            case SSL_AD_REASON_OFFSET..<SSL_AD_REASON_OFFSET + 256:
                fail("refused by the other end: \(reason)")
            default: fail(reason)
            }
        }
    }

    private func fail(_ reason: String) { failure = TLSError("TLS: \(reason)") }
}
