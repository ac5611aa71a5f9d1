internal import Digest

/// What a proof claims besides the attempt and its state.
package struct Proof: Hashable, Sendable {
    /// The ID of the signing key.
    package var key: String
    package var call: String?
    package var issuedAt: LogTime
    package var expiresAt: LogTime
    /// Both need level 3; the binding is gone with the attempt's details.
    package var flow: String?
    package var binding: String?

    package init(key: String, call: String?, issuedAt: LogTime, expiresAt: LogTime) {
        self.key = key
        self.call = call
        self.issuedAt = issuedAt
        self.expiresAt = expiresAt
    }

    /// SHA-256, in hex, of the netstrings of the ID, the subject, and each variable's name and value by name.
    ///
    /// Targets recompute it, so it must never change.
    package static func binding(_ attempt: AttemptID, subject: String, variables: [Variable])
        -> String
    {
        let parts = [attempt.text, subject] + variables.flatMap { [$0.name, $0.value] }
        return Hex.string(SHA256.hash(of: parts.flatMap { "\($0.utf8.count):\($0),".utf8 }))
    }
}
