/// What one flow allows a subject; each open of level 3 carries its node's settings.
package struct FlowLimits: Hashable, Sendable {
    /// At most `count` new attempts within any `seconds`.
    package struct Window: Hashable, Sendable {
        package var count: UInt32
        package var seconds: UInt32

        package init(count: UInt32, seconds: UInt32) {
            (self.count, self.seconds) = (count, seconds)
        }

        func recent(_ opens: [LogTime], at time: LogTime) -> [LogTime] {
            opens.filter { $0.advanced(bySeconds: seconds) > time }
        }

        /// When it has room again after these recent opens; `nil` if it has room now.
        func fullUntil(_ recent: [LogTime], at time: LogTime) -> LogTime? {
            guard recent.count >= count else { return nil }
            return (recent.suffix(Int(count)).first ?? time).advanced(bySeconds: seconds)
        }
    }

    package var maxAttempts: Window?
    /// With it, the flow's wrong codes are counted apart from those of all other flows.
    package var guessLimit: GuessLimit?
    /// 0: a fraud report does not lock the subject.
    package var fraudLockSeconds: UInt32 = 0

    package init() {}

    func encode(into bytes: inout [UInt8]) {
        bytes.append(optional: maxAttempts) {
            $0.append(varint: UInt64($1.count))
            $0.append(varint: UInt64($1.seconds))
        }
        bytes.append(optional: guessLimit) { $1.encode(into: &$0) }
        bytes.append(varint: UInt64(fraudLockSeconds))
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        if try reader.flag("attempt limit") {
            maxAttempts = Window(
                count: try reader.number("attempt limit"),
                seconds: try reader.number("attempt limit")
            )
        }
        if try reader.flag("guess limit") { guessLimit = try GuessLimit(from: &reader) }
        fraudLockSeconds = try reader.number("fraud lock")
    }
}

/// How many wrong codes in a row lock a subject; each open carries its node's setting.
package struct GuessLimit: Hashable, Sendable {
    /// 0: no limit.
    package var failures: UInt32
    /// 0: until an operator unlocks the subject.
    package var lockSeconds: UInt32
    /// Of so many locks without a verification, the last ends only with an unlock; 0: no ceiling.
    ///
    /// Needs level 9.
    package var maxLocks: UInt32 = 0

    package static let unlimited = GuessLimit(failures: 0, lockSeconds: 0)

    package init(failures: UInt32, lockSeconds: UInt32) {
        self.failures = failures
        self.lockSeconds = lockSeconds
    }

    func encode(into bytes: inout [UInt8]) {
        // Without a ceiling, these are the bytes of all earlier levels.
        bytes.append(varint: UInt64(maxLocks) << UInt32.bitWidth | UInt64(failures))
        bytes.append(varint: UInt64(lockSeconds))
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        let limits = try reader.varint()
        failures = UInt32(truncatingIfNeeded: limits)
        maxLocks = UInt32(limits >> UInt32.bitWidth)
        lockSeconds = try reader.number("lock time")
    }
}
