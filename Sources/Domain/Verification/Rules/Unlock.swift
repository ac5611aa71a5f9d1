internal import Digest

/// An operator ends all locks of a subject and resets its counts.
package struct Unlock: Hashable, Sendable {
    package var subject: String
    package var request: RequestID
    /// Needs level 11.
    package var key: UnlockKey?

    package init(subject: String, request: RequestID) {
        self.subject = subject
        self.request = request
    }
}

/// The idempotency key of an unlock, shortened to a hash because each subject stores several.
package struct UnlockKey: Hashable, Sendable {
    /// How many keys a subject remembers.
    static let remembered = 8

    let digest: UInt64

    init(digest: UInt64) { self.digest = digest }

    package init(_ key: String) {
        digest = SHA256.hash(of: Array(key.utf8)).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}

extension StateMachine {
    package var takesUnlockKeys: Bool { clusterRules.takesUnlockKeys }

    mutating func apply(_ unlock: Unlock) {
        guard var record = subjectRecord(unlock.subject), !record.hasApplied(unlock) else { return }
        record.apply(unlock)
        putIndex(.subject(unlock.subject), time: time, record.encode)
    }
}
