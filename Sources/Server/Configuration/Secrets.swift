package import Providers

/// What a node keeps secret: a file of its own, read again on SIGHUP.
package struct Secrets: Sendable, CustomStringConvertible, CustomReflectable {
    /// Who may call what; each role has one token, or two while one replaces the other.
    package struct Tokens: Sendable {
        package var ingest: [Secret]
        package var read: [Secret]
        package var operate: [Secret]
    }
    package var tokens: Tokens
    /// Keys the digests of challenges; 32 bytes, the same on all nodes, and for ever: with another
    /// key no open attempt's digits would match.
    package var digestKey: Secret
    /// Ed25519 seeds for proofs; the first one signs for new attempts.
    package var signingKeys: [Secret]
    /// The platforms whose secrets are configured, by name.
    package var providers: [String: any Provider] = [:]
    /// For comparing nodes, by setting; they reveal nothing of the secrets.
    package var fingerprints: [String: String] = [:]

    package var description: String {
        "Secrets(tokens: \(tokens.ingest.count) ingest, \(tokens.read.count) read, "
            + "\(tokens.operate.count) operate; twilio: \(providers["twilio"] == nil ? "none" : "set"))"
    }
    /// Nothing: a dump would go on into the keys that are made of secrets.
    package var customMirror: Mirror { Mirror(self, children: []) }
}
