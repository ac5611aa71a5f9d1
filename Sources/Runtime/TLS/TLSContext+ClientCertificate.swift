extension TLSContext {
    /// For HTTPS clients that show `identity` to a server that asks for a certificate.
    package static func client(
        trusting authorities: [Certificate]?,
        presenting identity: TLSIdentity
    )
        throws(TLSError) -> TLSContext
    {
        let context = try client(trusting: authorities)
        try context.present(identity)
        return context
    }
}
