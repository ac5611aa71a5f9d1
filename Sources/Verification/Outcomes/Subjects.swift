/// How many wrong codes in a row lock a subject; each open carries its node's setting.
package struct GuessLimit: Hashable, Sendable {
    /// 0: no limit.
    package var failures: UInt32
    /// 0: until an operator unlocks the subject.
    package var lockSeconds: UInt32

    package static let unlimited = GuessLimit(failures: 0, lockSeconds: 0)

    package init(failures: UInt32, lockSeconds: UInt32) {
        self.failures = failures
        self.lockSeconds = lockSeconds
    }

    func encode(into bytes: inout [UInt8]) {
        bytes.append(varint: UInt64(failures))
        bytes.append(varint: UInt64(lockSeconds))
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        self.init(
            failures: try reader.number("guess limit"),
            lockSeconds: try reader.number("lock time")
        )
    }
}

package struct SubjectView: Hashable, Sendable {
    /// Wrong codes since the last verification or unlock.
    package var failures: UInt32 = 0
    package var isLocked = false
    /// Set if the lock ends by itself.
    package var lockedUntil: LogTime?
    /// The start of the chain of its attempts.
    package var newestAttempt: AttemptID?
}

/// An operator resets a subject's count.
package struct Unlock: Hashable, Sendable {
    package var subject: String
    package var request: RequestID

    package init(subject: String, request: RequestID) {
        self.subject = subject
        self.request = request
    }
}

struct SubjectRecord {
    var newestAttempt: AttemptID
    /// That of the newest open.
    var limit: GuessLimit
    var failures: UInt32 = 0
    var lastFailureAt = LogTime(milliseconds: 0)
    /// An unlock that is proposed twice must not erase the failures in between.
    var lastUnlock: RequestID?

    init(newestAttempt: AttemptID, limit: GuessLimit) {
        self.newestAttempt = newestAttempt
        self.limit = limit
    }

    func view(at time: LogTime) -> SubjectView {
        var view = SubjectView(failures: failures, newestAttempt: newestAttempt)
        guard limit.failures > 0, failures >= limit.failures else { return view }
        if limit.lockSeconds > 0 {
            let end = lastFailureAt.advanced(bySeconds: limit.lockSeconds)
            guard time < end else { return SubjectView(newestAttempt: newestAttempt) }
            view.lockedUntil = end
        }
        view.isLocked = true
        return view
    }

    func encode(into bytes: inout [UInt8]) {
        bytes.append(text: newestAttempt.text)
        limit.encode(into: &bytes)
        bytes.append(varint: UInt64(failures))
        bytes.append(varint: lastFailureAt.milliseconds)
        bytes.append(lastUnlock == nil ? 0 : 1)
        if let lastUnlock { bytes.append(lastUnlock) }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        newestAttempt = try reader.attempt()
        limit = try GuessLimit(from: &reader)
        failures = try reader.number("failures")
        lastFailureAt = LogTime(milliseconds: try reader.varint())
        lastUnlock = try reader.flag("unlock") ? try reader.request() : nil
    }
}

extension StateMachine {
    /// A subject's count as of a time, which may be ahead of the log's; its record must be loaded.
    package func subject(_ subject: String, at time: LogTime) -> SubjectView {
        subjectRecord(subject)?.view(at: max(time, self.time)) ?? SubjectView()
    }

    private func subjectRecord(_ subject: String) -> SubjectRecord? {
        guard !subject.isEmpty else { return nil }
        return indexValue(.subject(subject)).map { decodeChecked($0, SubjectRecord.init(from:)) }
    }

    /// Makes a new attempt its subject's newest, unless the subject is locked.
    ///
    /// - Returns: false if it is locked.
    mutating func link(_ attempt: inout AttemptRecord, under limit: GuessLimit) -> Bool {
        guard attempt.level > .one, !attempt.subject.isEmpty else { return true }
        let known = subjectRecord(attempt.subject)
        var record = known ?? SubjectRecord(newestAttempt: attempt.id, limit: limit)
        // A lock that has ended stays ended, whatever the new limit says.
        record.failures = record.view(at: time).failures
        record.limit = limit
        let view = record.view(at: time)
        if !view.isLocked {
            attempt.previousOfSubject = known?.newestAttempt
            record.newestAttempt = attempt.id
            record.failures = view.failures
        }
        // A refused open writes too, so that a changed limit applies to reads and open attempts as well.
        putIndex(.subject(attempt.subject), time: attempt.expiresAt, record.encode)
        return !view.isLocked
    }

    /// Whether a callback's digits must not be judged.
    func isLockedOut(_ callback: Callback, at position: Int) -> Bool {
        callback.event == .digits && attempts[position].state == .open
            && attempts[position].level > .one
            && subject(attempts[position].subject, at: time).isLocked
    }

    /// Counts a wrong code, or resets the count after a verification; only an operator or time ends a lock.
    mutating func countGuess(of position: Int, isWrong: Bool) {
        // A key of an `approve` flow neither guesses a secret nor proves one.
        guard attempts[position].fraudKey == nil else { return }
        let subject = attempts[position].subject
        guard attempts[position].level > .one, var record = subjectRecord(subject) else { return }
        let view = record.view(at: time)
        guard !view.isLocked, isWrong || record.failures > 0 else { return }
        record.failures = isWrong ? min(view.failures, .max - 1) + 1 : 0
        if isWrong { record.lastFailureAt = time }
        putIndex(.subject(subject), time: time, record.encode)
    }

    mutating func apply(_ unlock: Unlock) {
        guard var record = subjectRecord(unlock.subject), record.lastUnlock != unlock.request else {
            return
        }
        record.failures = 0
        record.lastUnlock = unlock.request
        putIndex(.subject(unlock.subject), time: time, record.encode)
    }
}
