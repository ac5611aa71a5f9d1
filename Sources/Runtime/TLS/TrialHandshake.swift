internal import CLibSSL

/// A handshake in memory between two of a node's own contexts, so that OpenSSL decides whether its files work.
package struct TrialHandshake {
    package enum End: Sendable { case server, client }

    package struct Failure: Error {
        /// The end whose certificate or key is at fault.
        package let end: End
        package let error: TLSError
    }

    /// TLS 1.2 needs two round trips, and a retry of the key exchange one more.
    private static let maxRoundTrips = 4

    /// Each from the certificate to the trusted authority; empty if the other end verifies nothing.
    package let serverChain, clientChain: [Certificate]

    package init(server: TLSContext, client: TLSContext) throws(Failure) {
        let accepting = TLSSession(server, as: .server)
        let dialing = TLSSession(client, as: .anyServer)
        for _ in 0..<Self.maxRoundTrips {
            Self.carry(from: dialing, to: accepting)
            // A client finishes first under TLS 1.3, and only then shows its certificate.
            try Self.check(accepting, blaming: dialing.isEstablished ? .client : .server)
            Self.carry(from: accepting, to: dialing)
            try Self.check(dialing, blaming: .server)
        }
        guard accepting.isEstablished, dialing.isEstablished else {
            throw Failure(end: .server, error: TLSError("cannot complete a TLS handshake"))
        }
        serverChain = dialing.verifiedChain
        clientChain = accepting.verifiedChain
    }

    private static func carry(from sender: TLSSession, to receiver: TLSSession) {
        var buffer: [UInt8] = []
        sender.takeCiphertext(into: &buffer)
        let count = buffer.count
        buffer += repeatElement(0, count: TLSSession.maxRecordBytes)
        _ = receiver.decrypt(&buffer, count: count)
    }

    private static func check(_ session: TLSSession, blaming end: End) throws(Failure) {
        guard let failure = session.failure else { return }
        let code = session.verificationResult
        guard code != X509_V_OK else {
            throw Failure(
                end: end,
                error: TLSError("cannot complete a handshake as a \(end): \(failure)")
            )
        }
        let role = code == X509_V_ERR_INVALID_PURPOSE ? " as a \(end) certificate" : ""
        let error = TLSError(
            "is not accepted by the CA\(role): \(TLSError.verification(code))",
            isTemporary: code == X509_V_ERR_CERT_NOT_YET_VALID
        )
        throw Failure(end: end, error: error)
    }
}
