internal import Verification

/// The sequences of decisions and alerts, and the limits of subjects, as `docs/internals/state-machine.md` has them.
extension DomainModel {
    struct Decided: Hashable {
        var attempt: AttemptID
        var state: AttemptState
        var index: UInt64
        var time: UInt64
        var isFraud = false
        var dialFailure: DialFailure?
        var alert: AlertType?
    }

    struct Subject {
        struct Count: Equatable {
            var failures: UInt32 = 0
            var failedAt: UInt64 = 0
            var ownLimit: GuessLimit?
            var opens: [UInt64] = []
            /// When the reservations end that hold one of its guesses each.
            var heldUntil: [UInt64] = []
            /// Requests to the checker without a verdict.
            var unjudged = 0
            /// The number of the last timed lock that it had a part in, under a ceiling.
            var lastLock: UInt32 = 0

            var guesses: Int { Int(failures) + unjudged }
            var isEmpty: Bool {
                guesses == 0 && lastLock == 0 && opens.isEmpty && heldUntil.isEmpty
            }

            mutating func reset() {
                failures = 0
                unjudged = 0
                lastLock = 0
            }
        }

        /// The entry that made this version.
        var index: UInt64 = 0
        var limit: GuessLimit
        /// By flow; their order never matters.
        var counts: [String: Count] = [:]
        /// Of the failures that count towards `limit`.
        var failedAt: UInt64 = 0
        var fraudEnds: UInt64 = 0
        var fraudBegan: UInt64?
        var lastUnlock: RequestID?
        var unlockKeys: [UnlockKey] = []
        /// It is kept as long as the details of an attempt that was decided then.
        var time: UInt64 = 0
        var newest: AttemptID?
        var isErased = false

        /// Counted from 1; `nil` without a ceiling.
        private func numberOfNextLock(of flow: String) -> UInt32? {
            let own = counts[flow]?.ownLimit
            guard (own ?? limit).maxLocks > 0 else { return nil }
            let together = counts.filter { own == nil ? $1.ownLimit == nil : $0 == flow }
            return 1 + (together.values.map(\.lastLock).max() ?? 0)
        }

        private func guessLock(of flow: String) -> SubjectLock? {
            let own = counts[flow].flatMap { $0.ownLimit == nil ? nil : $0 }
            let counted = own.map { [$0] } ?? counts.values.filter { $0.ownLimit == nil }
            let failures = counted.reduce(0) { $0 + $1.failures }
            let finished = counted.reduce(0) { $0 + $1.guesses - $1.heldUntil.count }
            let limit = own?.ownLimit ?? limit
            guard limit.failures > 0,
                failures >= limit.failures || finished >= 4 * Int(limit.failures)
            else { return nil }
            let isTimed =
                limit.lockSeconds > 0
                && numberOfNextLock(of: flow).map { $0 < limit.maxLocks } != false
            let end = (own?.failedAt ?? failedAt) + UInt64(limit.lockSeconds) * 1000
            return SubjectLock(
                own == nil ? .sharedFailures : .failures(flow: flow),
                endsAt: isTimed ? LogTime(milliseconds: end) : nil
            )
        }

        /// The longer of a flow's locks; the subject must be settled.
        func lock(of flow: String) -> SubjectLock? {
            let guesses = guessLock(of: flow)
            guard fraudEnds > 0,
                guesses.map({ $0.endsAt?.milliseconds ?? .max <= fraudEnds }) ?? true
            else { return guesses }
            return SubjectLock(.fraud, endsAt: LogTime(milliseconds: fraudEnds))
        }

        /// A lock that has run out leaves no count.
        func settled(at time: UInt64) -> Subject {
            var settled = self
            if fraudEnds <= time { settled.fraudEnds = 0 }
            for flow in counts.keys { settled.counts[flow]?.heldUntil.removeAll { $0 <= time } }
            let ended = counts.keys.filter {
                settled.guessLock(of: $0)?.endsAt?.milliseconds ?? .max <= time
            }
            for (flow, count) in counts where ended.contains(flow) {
                let number = count.guesses > 0 ? numberOfNextLock(of: flow) : nil
                settled.counts[flow]?.reset()
                settled.counts[flow]?.lastLock = number ?? count.lastLock
            }
            return settled
        }

        /// A lock runs from the newest guess.
        mutating func noteGuess(in flow: String, at time: UInt64) {
            counts[flow]?.failedAt = time
            if counts[flow]?.ownLimit == nil { failedAt = time }
        }

        /// An open changes no limit that holds a lock, and removes none that has guesses.
        fileprivate mutating func takeLimits(
            of open: OpenAttempt,
            in flow: String
        ) {
            let own = open.flowLimits.guessLimit
            let keepsShared = guessLock(of: "") != nil
            let old = counts[flow]?.ownLimit?.failures ?? 0
            let shared = (keepsShared ? limit : open.guessLimit).failures
            let keepsOwn =
                counts[flow]?.guesses ?? 0 > 0
                && (own == nil && old > 0 && (shared == 0 || old < shared)
                    || guessLock(of: flow) != nil)
            if !keepsShared { limit = open.guessLimit }
            if !keepsOwn { counts[flow, default: .init()].ownLimit = own }
        }

        func status(at time: UInt64) -> (failures: UInt32, isLocked: Bool) {
            let now = settled(at: time)
            return (
                now.counts.values.reduce(0) { $0 + $1.failures },
                ([""] + now.counts.keys).contains { now.lock(of: $0) != nil }
            )
        }

        /// Whether the replicas' record is the same as the other's.
        func hasState(of other: Subject?) -> Bool {
            func used(_ subject: Subject?) -> [String: Count]? {
                subject?.counts.filter { !$1.isEmpty || $1.ownLimit != nil }
            }
            return limit == other?.limit && fraudEnds == other?.fraudEnds
                && used(self) == used(other)
        }
    }

    /// A subject after an entry.
    func subject(_ name: String, at index: UInt64) -> Subject? {
        subjects[name]?.last { $0.index <= index }.flatMap {
            !$0.isErased && $0.time >= kept.marks(at: index).details
                ? dates.correcting($0, through: index) : nil
        }
    }

    /// A subject during the entry that is being applied.
    func current(_ name: String) -> Subject? {
        subjects[name]?.last.flatMap {
            !$0.isErased && $0.time >= kept.marks.details ? dates.correcting($0) : nil
        }
    }

    mutating func store(
        _ subject: Subject,
        as name: String,
        _ index: UInt64,
        _ time: UInt64
    ) {
        var subject = subject
        (subject.index, subject.time) = (index, max(subject.time, time))
        subjects[name, default: []].append(subject)
    }

    /// Why the limits that an open carries refuse its attempt, if they do.
    mutating func admit(_ attempt: Attempt) -> Refusal? {
        let (open, flow, now) = (attempt.open, attempt.flow.name, attempt.openedAt)
        let known = current(open.subject)?.settled(at: now)
        var subject = known ?? Subject(limit: open.guessLimit)
        subject.takeLimits(of: open, in: flow)
        subject = subject.settled(at: now)
        var refusal = subject.lock(of: flow).map(Refusal.subjectLocked)
        let span = UInt64(open.flowLimits.maxAttempts?.seconds ?? 0) * 1000
        if refusal == nil, span > 0 {
            let recent = (subject.counts[flow]?.opens ?? []).filter { $0 + span > now }
            if let window = open.flowLimits.maxAttempts, recent.count >= window.count {
                let end = recent[recent.count - Int(window.count)] + span
                refusal = .attemptLimit(window, until: LogTime(milliseconds: end))
            } else {
                subject.counts[flow]?.opens = recent + [now]
            }
        }
        if refusal == nil { subject.newest = open.attempt }
        if refusal == nil || !subject.hasState(of: known) {
            store(subject, as: open.subject, attempt.openIndex, max(attempt.expiresAt, now + span))
        }
        return refusal
    }

    /// The settled subject, if its locks apply to the attempt.
    func limitingSubject(of attempt: Attempt, at time: UInt64) -> Subject? {
        attempt.state == .open
            ? current(attempt.open.subject)?.settled(at: time) : nil
    }

    /// Notes what a callback has made of an attempt.
    mutating func noteChange(
        from before: Attempt,
        hasGuessed: Bool = false,
        _ index: UInt64,
        _ time: UInt64
    ) {
        guard let after = attempts[before.open.attempt] else { return }
        if before.state != after.state { noteDecision(of: after.open.attempt) }
        if hasGuessed || before.state == .open && after.state == .verified {
            countGuess(in: after, isWrong: hasGuessed, index, time)
        }
        guard before.reporters.isEmpty, !before.isReportedByClient,
            !after.reporters.isEmpty || after.isReportedByClient
        else { return }
        raise(.fraudReported, after, index, time)
        guard case let seconds = after.open.flowLimits.fraudLockSeconds, seconds > 0 else { return }
        var subject = current(after.open.subject)?.settled(at: time) ?? Subject(limit: .unlimited)
        if subject.fraudEnds == 0 { raise(.subjectLocked, isFraud: true, after, index, time) }
        let end = time + UInt64(seconds) * 1000
        if end >= subject.fraudEnds {
            (subject.fraudBegan, subject.fraudEnds) = (time, end)
        }
        store(subject, as: after.open.subject, index, time + UInt64(seconds) * 1000)
    }

    mutating func countGuess(
        in attempt: Attempt,
        isWrong: Bool,
        _ index: UInt64,
        _ time: UInt64
    ) {
        guard attempt.flow.kind != .approve || attempt.open.level > .floor,
            let stored = current(attempt.open.subject)
        else { return }
        var subject = stored.settled(at: time)
        let flow = attempt.flow.name
        guard subject.lock(of: flow) == nil else { return }
        if isWrong {
            subject.counts[flow, default: .init()].failures += 1
            subject.noteGuess(in: flow, at: time)
        } else {
            subject.counts[flow]?.reset()
        }
        guard !subject.hasState(of: stored) else { return }
        store(subject, as: attempt.open.subject, index, time)
        if subject.lock(of: flow) != nil { raise(.subjectLocked, attempt, index, time) }
    }

    mutating func apply(_ unlock: Unlock, _ index: UInt64, _ time: UInt64) {
        guard var subject = current(unlock.subject), subject.lastUnlock != unlock.request else {
            return
        }
        if let key = unlock.key {
            guard !subject.unlockKeys.suffix(8).contains(key) else { return }
            subject.unlockKeys.append(key)
        }
        for flow in subject.counts.keys { subject.counts[flow]?.reset() }
        (subject.fraudEnds, subject.lastUnlock) = (0, unlock.request)
        store(subject, as: unlock.subject, index, time)
    }

    mutating func noteDecision(of id: AttemptID) {
        guard let attempt = attempts[id] else {
            return
        }
        decisions.append(
            Decided(
                attempt: id,
                state: attempt.state,
                index: attempt.decidedIndex,
                time: attempt.decidedAt,
                isFraud: attempt.isFraud,
                dialFailure: attempt.dialFailure
            )
        )
    }

    mutating func raise(
        _ alert: AlertType,
        isFraud: Bool = false,
        _ attempt: Attempt,
        _ index: UInt64,
        _ time: UInt64
    ) {
        alerts.append(
            Decided(
                attempt: attempt.open.attempt,
                state: attempt.state,
                index: index,
                time: time,
                isFraud: isFraud,
                alert: alert
            )
        )
    }

    func items(of stream: FeedStream) -> [Decided] { stream == .outcomes ? decisions : alerts }
}
