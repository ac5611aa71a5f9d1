internal import Verification

/// The rules for digits that a checker judges.
extension DomainModel {
    /// Allows one request to the checker.
    struct Reservation {
        let key: CallbackKey
        let call: String?
        let request: RequestID
        let index: UInt64
        let time: UInt64

        var endsAt: UInt64 { time + 15_000 }
    }

    /// Reserves a try for an entry, or releases the one that it holds.
    ///
    /// - Returns: `nil` if the callback is to be recorded.
    mutating func reserve(
        for callback: inout Callback,
        in attempt: inout Attempt,
        _ index: UInt64,
        _ time: UInt64
    ) -> Expectation? {
        guard attempt.isChecked(callback), attempt.first(callback.key) == nil else { return nil }
        let held = attempt.reservation(of: callback.key, at: time)
        var subject = current(attempt.open.subject)?.settled(at: time)
        let flow = attempt.flow.name
        let isLocked = subject?.lock(of: flow) != nil
        var new: Reservation?
        switch callback.entry {
        case .complete, .completeAgain:
            guard attempt.state == .open, !isLocked else { break }
            if attempt.reservations.contains(where: { $0.request == callback.origin.request })
                || held != nil && callback.entry == .complete
            {
                return .beingChecked
            }
            guard attempt.mayCheck(callback.key, at: time),
                held != nil || subject?.hasFreeGuess(in: flow) != false,
                subject?.entriesLeft(in: flow) ?? .max > 0
            else { break }
            new = Reservation(
                key: callback.key,
                call: callback.call,
                request: callback.origin.request,
                index: index,
                time: time
            )
        case .right, .wrong:
            let wasDismissed = attempt.lines.contains {
                $0.callback.call == callback.call && $0.answer.prompt == .error
            }
            if held == nil || isLocked || callback.call != nil && wasDismissed {
                callback.entry = .failed
            }
        default: break
        }
        if let held {
            subject?.release(
                held,
                in: flow,
                isJudged: callback.entry == .right || callback.entry == .wrong
            )
        }
        if let new {
            attempt.reservations.append(new)
            subject?.hold(new, in: flow)
        }
        if let subject, held != nil || new != nil {
            store(subject, as: attempt.open.subject, index, time)
            if !isLocked, subject.settled(at: time).lock(of: flow) != nil {
                raise(.subjectLocked, attempt, index, time)
            }
        }
        return new == nil ? nil : .reserved
    }
}

/// The workload uses such a subject in one flow only; it must be settled.
extension DomainModel.Subject {
    fileprivate func hasFreeGuess(in flow: String) -> Bool {
        let count = counts[flow] ?? Count()
        let allowed = (count.ownLimit ?? limit).failures
        return allowed == 0 || Int(count.failures) + count.heldUntil.count < allowed
    }

    /// How many more entries the checker may see.
    func entriesLeft(in flow: String) -> Int {
        let count = counts[flow] ?? Count()
        let allowed = Int((count.ownLimit ?? limit).failures)
        return allowed == 0 ? .max : 4 * allowed - count.guesses
    }

    fileprivate mutating func hold(_ new: DomainModel.Reservation, in flow: String) {
        counts[flow, default: .init()].heldUntil.append(new.endsAt)
        counts[flow]?.unjudged += 1
        noteGuess(in: flow, at: new.time)
    }

    fileprivate mutating func release(
        _ held: DomainModel.Reservation,
        in flow: String,
        isJudged: Bool
    ) {
        guard var count = counts[flow] else { return }
        if let at = count.heldUntil.firstIndex(of: held.endsAt) { count.heldUntil.remove(at: at) }
        if isJudged, count.unjudged > 0 { count.unjudged -= 1 }
        counts[flow] = count
    }
}

extension DomainModel.Attempt {
    func isChecked(_ callback: Callback) -> Bool {
        flow.checker != nil && callback.event == .digits
    }

    fileprivate func reservation(of key: CallbackKey, at time: UInt64) -> DomainModel.Reservation? {
        first(key) == nil ? reservations.last { $0.key == key && time < $0.endsAt } : nil
    }

    private var hasUsedUpChecks: Bool {
        failedChecks > 3 || reservations.count >= Int(open.maxTries) + 3
            || dismissedAt != nil
    }

    /// When a caller was first told to try again later.
    private var dismissedAt: UInt64? {
        lines.first { $0.answer.isUnchecked && $0.answer.next == .hangup }?.time
    }

    /// When it ends because no entry will be checked any more.
    var checksDeadline: UInt64? {
        guard flow.checker != nil, hasUsedUpChecks else { return nil }
        return max(dismissedAt ?? 0, reservations.last?.endsAt ?? 0) + UInt64(flow.graceSeconds)
            * 1000
    }

    /// A gather leaves out one step for each other entry of its call whose result may still come.
    func skipOpenSteps(after callback: Callback, in answer: inout Answer) {
        guard case .gather(let digits, let left, let step) = answer.next else {
            return
        }
        let keys = Set(reservations.filter { $0.call == callback.call }.map(\.key))
        let skipped = keys.count { $0 != callback.key && first($0) == nil }
        answer.next = .gather(digits: digits, triesLeft: left, step: step + UInt32(skipped))
    }

    fileprivate func mayCheck(_ key: CallbackKey, at time: UInt64) -> Bool {
        let keys = Set(reservations.map(\.key))
        let spareUsed = reservations.count - keys.count + failedChecks
        let others = keys.count { $0 != key && reservation(of: $0, at: time) != nil }
        return !hasUsedUpChecks && others < triesLeft && (!keys.contains(key) || spareUsed < 3)
    }

    /// What follows an entry that does not verify.
    ///
    /// - Returns: `nil` if it costs a try.
    mutating func stepAfterFreeEntry(_ callback: Callback) -> NextStep? {
        switch callback.entry {
        case .wrong: return nil
        case .incomplete:
            guard callback.isFromPlatform, incomplete < 3 else { return nil }
            incomplete += 1
            return step
        default:
            failedChecks += 1
            return hasUsedUpChecks ? .hangup : step
        }
    }
}
