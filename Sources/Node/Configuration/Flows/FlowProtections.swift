package import Verification

/// The longest lock or window, in seconds.
let year = 31_536_000

/// What a flow does to protect its subjects; all of it is off unless set.
package struct FlowProtections: Hashable, Sendable {
    package var limits = FlowLimits()
    package var requiresSubject = false

    package init() {}

    init(reading fields: FieldReader, guessLimits: GuessLimitReader) {
        limits.maxAttempts = fields.optionalObject("max_attempts").map(FlowLimits.Window.init)
        limits.guessLimit = guessLimits.ownLimit(ofFlow: fields)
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
