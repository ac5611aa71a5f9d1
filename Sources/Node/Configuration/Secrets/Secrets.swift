package import Providers

/// What a node keeps secret: a file of its own, read again on SIGHUP.
package struct Secrets: Sendable, CustomStringConvertible, CustomReflectable {
    /// The roles of `tokens`, then the entries of `clients` by name.
    package var clients: [APIClient]
    /// Keys the digests of challenges; 32 bytes, the same on all nodes, and for ever: with another
    /// key no open attempt's digits would match.
    package var digestKey: Secret
    /// Ed25519 seeds for proofs; the first one signs for new attempts.
    package var signingKeys: [Secret]
    package var evidence: EvidenceSeeds
    /// The platforms whose secrets are configured, by name.
    package var providers: [String: any Provider] = [:]
    /// By the same names.
    package var platformAccess: [String: PlatformAccess] = [:]
    /// Twilio's list `accounts` is empty, which looks as if it admitted none.
    var hasEmptyAccountList = false
    /// By endpoint name.
    package var webhooks: [String: WebhookCredentials] = [:]
    package var checkers: [String: WebhookCredentials] = [:]
    /// By the names in `dialing.carriers`; `matched(with:)` makes them.
    package var carriers: [String: any Carrier] = [:]
    var carrierEntries: [String: CarrierEntry] = [:]
    /// For comparing nodes, by setting; they reveal nothing of the secrets.
    package var fingerprints: [String: String] = [:]

    package var description: String {
        let tokens = clients.map { "\($0.tokens.count) \($0.name)" }.joined(separator: ", ")
        let platforms = providers.isEmpty ? "none" : providers.keys.sorted().joined(separator: ", ")
        return
            "Secrets(tokens: \(tokens); signing keys: \(signingKeys.count); providers: \(platforms))"
    }
    /// Nothing: a dump would go on into the keys that are made of secrets.
    package var customMirror: Mirror { Mirror(self, children: []) }
}
