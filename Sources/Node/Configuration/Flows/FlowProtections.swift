package import Verification

private let year = 31_536_000

/// What a flow does to protect its subjects; all of it is off unless set.
package struct FlowProtections: Hashable, Sendable {
    package var limits = FlowLimits()
    package var requiresSubject = false

    package init() {}

    /// `shared` supplies the parts of a guess limit that the flow leaves out.
    init(reading fields: FieldReader, shared: GuessLimit) {
        limits.maxAttempts = fields.optionalObject("max_attempts").map(FlowLimits.Window.init)
        let own = GuessLimit(reading: fields, default: shared)
        if ["max_failures", "lock_seconds", "max_locks"].contains(where: fields.has) {
            limits.guessLimit = own
        }
        limits.fraudLockSeconds = UInt32(
            fields.integer("fraud_lock_seconds", 0...year, default: 0)
        )
        requiresSubject = fields.flag("require_subject", default: false)
    }

    /// For fingerprints; empty while nothing is set.
    var canonical: [String] {
        [
            limits.maxAttempts.map { "max_attempts \($0.count) \($0.seconds)" },
            limits.guessLimit.map { "max_failures \($0.failures) \($0.lockSeconds)" },
            limits.guessLimit.flatMap { $0.maxLocks > 0 ? "max_locks \($0.maxLocks)" : nil },
            limits.fraudLockSeconds > 0 ? "fraud_lock_seconds \(limits.fraudLockSeconds)" : nil,
            requiresSubject ? "require_subject" : nil,
        ].compactMap(\.self)
    }
}

extension FlowLimits.Window {
    init(reading fields: FieldReader) {
        self.init(
            count: UInt32(fields.integer("count", 1...1000)),
            seconds: UInt32(fields.integer("seconds", 1...year))
        )
        fields.close()
    }
}

extension GuessLimit {
    init(reading fields: FieldReader, default usual: GuessLimit) {
        let failures = fields.integer("max_failures", 0...1_000_000, default: Int(usual.failures))
        let seconds = fields.integer("lock_seconds", 0...year, default: Int(usual.lockSeconds))
        self.init(failures: UInt32(failures), lockSeconds: UInt32(seconds))
        maxLocks = UInt32(fields.integer("max_locks", 0...1_000_000, default: Int(usual.maxLocks)))
    }
}

extension NodeConfiguration {
    /// A checker usually judges a standing secret, against which guesses add up.
    package var notesOnGuesses: [String] {
        flows.filter { $0.definition.checker != nil }.compactMap { flow in
            let limit = flow.protections.limits.guessLimit ?? guessLimit
            guard !limit.hasCeiling else { return nil }
            let missing = limit.failures == 0 ? "max_failures and max_locks" : "max_locks"
            return "flows.\(flow.name): a patient guesser can try every PIN; set \(missing)"
        }
    }
}
