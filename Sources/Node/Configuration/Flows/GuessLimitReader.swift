import Verification

/// Reads the limits on wrong codes, and requires the settings without which a guesser evades them.
struct GuessLimitReader {
    /// NIST SP 800-63B allows 100 wrong codes in a row.
    private static let guessesAtCode: UInt32 = 100
    /// A PIN gets fewer, because it stays the same.
    private static let guessesAtPIN: UInt32 = 20
    private static let suggestedFailures: UInt32 = 5

    /// The limit of the flows that have none of their own.
    let shared: GuessLimit
    private let subjects: FieldReader

    init(subjects: FieldReader) {
        self.subjects = subjects
        shared = Self.read(subjects, default: NodeConfiguration.defaultGuessLimit)
        subjects.close()
    }

    /// Any flow may inherit the shared ceiling, so the suggestion must suit the strictest.
    func requireSharedCeiling(for flows: [FlowSettings]) {
        let hasPINs = flows.contains { $0.definition.checker != nil }
        let guesses = hasPINs ? Self.guessesAtPIN : Self.guessesAtCode
        requireCeiling(of: shared, in: subjects, guesses: guesses)
    }

    /// `nil` if the flow uses the shared limit, which also supplies the parts that it leaves out.
    func ownLimit(ofFlow fields: FieldReader) -> GuessLimit? {
        let limit = Self.read(fields, default: shared)
        let isOwn = ["max_failures", "lock_seconds", "max_locks"].contains(where: fields.has)
        if fields.has("checker") {
            // Every open of such a flow needs a subject.
            checkPINLimit(limit, in: fields)
        } else if isOwn, limit.failures > 0 {
            requireCeiling(of: limit, in: fields, guesses: Self.guessesAtCode)
            fields.require(
                "require_subject",
                suggesting: "true",
                because: "an open without a subject would escape the flow's guess limit. "
                    + "State false if your backend must send such opens"
            )
        }
        return isOwn ? limit : nil
    }

    private func checkPINLimit(_ given: GuessLimit, in fields: FieldReader) {
        var limit = given
        if !fields.has("max_failures"), !subjects.has("max_failures") {
            let locks = limit.lockSeconds > 0 ? max(1, limit.maxLocks) : 1
            limit.failures = min(Self.suggestedFailures, max(1, Self.guessesAtPIN / locks))
            fields.require(
                "max_failures",
                suggesting: "\(limit.failures)",
                because: "a thief would get \(given.failures) guesses at a PIN before each lock"
            )
        }
        requireCeiling(of: limit, in: fields, guesses: Self.guessesAtPIN)
    }

    private func requireCeiling(of limit: GuessLimit, in fields: FieldReader, guesses: UInt32) {
        guard limit.failures > 0, limit.lockSeconds > 0, !subjects.has("max_locks") else { return }
        let locks = max(1, guesses / limit.failures)
        fields.require(
            "max_locks",
            suggesting: "\(locks)",
            because:
                "with lock_seconds every lock ends by itself, so a thief could guess without end. "
                + "State 0 for no ceiling; with the following, \(locks * limit.failures) wrong entries lock until an unlock"
        )
    }

    private static func read(_ fields: FieldReader, default usual: GuessLimit) -> GuessLimit {
        let failures = fields.integer("max_failures", 0...1_000_000, default: Int(usual.failures))
        let seconds = fields.integer("lock_seconds", 0...year, default: Int(usual.lockSeconds))
        let locks = fields.integer("max_locks", 0...1_000_000, default: Int(usual.maxLocks))
        var limit = GuessLimit(failures: UInt32(failures), lockSeconds: UInt32(seconds))
        limit.maxLocks = UInt32(locks)
        return limit
    }
}
