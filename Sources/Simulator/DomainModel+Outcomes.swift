internal import Verification

/// The sequence of decisions and the guess limit, as `docs/internals/state-machine.md` has them.
extension DomainModel {
    struct Decided: Hashable {
        var attempt: AttemptID
        var state: AttemptState
        var index: UInt64
        var time: UInt64
    }

    struct Subject {
        /// The entry that made this version.
        var index: UInt64 = 0
        var limit: GuessLimit
        var failures: UInt32 = 0
        var failedAt: UInt64 = 0
        var lastUnlock: RequestID?
        /// It is kept as long as the details of an attempt that was decided then.
        var time: UInt64 = 0

        /// A lock that has run out leaves no count.
        func status(at time: UInt64) -> (failures: UInt32, isLocked: Bool) {
            guard limit.failures > 0, failures >= limit.failures else { return (failures, false) }
            let hasEnded =
                limit.lockSeconds > 0 && time >= failedAt + UInt64(limit.lockSeconds) * 1000
            return hasEnded ? (0, false) : (failures, true)
        }
    }

    /// A subject after an entry.
    func subject(_ name: String, at index: UInt64) -> Subject? {
        subjects[name]?.last { $0.index <= index }.flatMap {
            $0.time >= kept.marks(at: index).details ? $0 : nil
        }
    }

    /// A subject during the entry that is being applied.
    private func current(_ name: String) -> Subject? {
        subjects[name]?.last.flatMap { $0.time >= kept.marks.details ? $0 : nil }
    }

    private mutating func store(
        _ subject: Subject,
        as name: String,
        _ index: UInt64,
        _ time: UInt64
    ) {
        var subject = subject
        (subject.index, subject.time) = (index, max(subject.time, time))
        subjects[name, default: []].append(subject)
    }

    /// Whether a new attempt's subject is not locked, under the limit that its open carries.
    mutating func admits(_ attempt: Attempt) -> Bool {
        let open = attempt.open
        guard open.level > .one else { return true }
        var subject = current(open.subject) ?? Subject(limit: open.guessLimit)
        subject.failures = subject.status(at: attempt.openedAt).failures
        subject.limit = open.guessLimit
        let status = subject.status(at: attempt.openedAt)
        subject.failures = status.failures
        store(subject, as: open.subject, attempt.openIndex, attempt.expiresAt)
        return !status.isLocked
    }

    func isLockedOut(_ attempt: Attempt, at time: UInt64) -> Bool {
        attempt.state == .open && attempt.open.level > .one
            && current(attempt.open.subject)?.status(at: time).isLocked == true
    }

    /// Notes what a callback has made of an attempt that was open.
    mutating func noteChange(from before: Attempt, _ index: UInt64, _ time: UInt64) {
        guard before.state == .open, let after = attempts[before.open.attempt] else { return }
        if after.state != .open { noteDecision(of: after.open.attempt) }
        guard after.open.level > .one, var subject = current(after.open.subject) else { return }
        let status = subject.status(at: time)
        guard after.flow.kind != .approve else { return }
        if after.tries > before.tries {
            (subject.failures, subject.failedAt) = (status.failures + 1, time)
        } else if after.state == .verified, !status.isLocked, subject.failures > 0 {
            subject.failures = 0
        } else {
            return
        }
        store(subject, as: after.open.subject, index, time)
    }

    mutating func apply(_ unlock: Unlock, _ index: UInt64, _ time: UInt64) {
        guard var subject = current(unlock.subject), subject.lastUnlock != unlock.request else {
            return
        }
        (subject.failures, subject.lastUnlock) = (0, unlock.request)
        store(subject, as: unlock.subject, index, time)
    }

    mutating func noteDecision(of id: AttemptID) {
        guard let attempt = attempts[id], attempt.decidedIndex > activatedAt else { return }
        decisions.append(
            Decided(
                attempt: id,
                state: attempt.state,
                index: attempt.decidedIndex,
                time: attempt.decidedAt
            )
        )
    }

    /// The length of the feed after an entry.
    func decisionCount(at index: UInt64) -> Int {
        (decisions.lastIndex { $0.index <= index } ?? -1) + 1
    }
}
