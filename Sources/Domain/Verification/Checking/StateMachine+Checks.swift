/// Reserves tries for checks, in the attempt and in its subject's limit.
extension StateMachine {
    /// Handles digits of a flow with a checker, before they are recorded.
    ///
    /// - Returns: `nil` if the callback, which may have been changed, is to be recorded like any other.
    mutating func applyEntry(_ callback: inout Callback, to position: Int, at moment: Moment)
        -> Applied?
    {
        // A node that knew neither the attempt nor any checker may have queued a digest.
        if callback.entry == nil {
            let isReport =
                callback.digits != nil && callback.digits == attempts[position].keys.fraudKey
            callback.redact(as: isReport ? .fraudKey : .failed)
        }
        callback = attempts[position].identified(callback, limits: limits) ?? callback
        let open = attempts[position].openCheck(of: callback.key, at: time)
        let isLocked = lock(ofAttemptAt: position) != nil
        let isNew = attempts[position].position(of: callback.key) == nil
        if callback.entry?.asksForCheck == true, isNew, attempts[position].state == .open,
            !isLocked,
            !attempts[position].isIgnored(callback),
            let applied = reserve(callback, besides: open, in: position, at: moment)
        {
            return applied
        }
        // A verdict that holds no try would be a guess beyond the limits.
        if callback.entry?.isVerdict == true,
            open == nil || isLocked || attempts[position].wasDismissed(callback.call)
                || attempts[position].isIgnored(callback)
        {
            callback.entry = .failed
        }
        guard let open else { return nil }
        if attempts[position].attemptRules.explainsOutcomes {
            attempts[position].checks.record(error: callback.checkError, of: callback.key)
        }
        updateChecks(
            of: position,
            ending: open.endsAt,
            uncounts: callback.entry?.isVerdict == true || callback.entry == .notSent
        )
        if !isLocked, lock(ofAttemptAt: position) != nil {
            raise(.subjectLocked, for: position, at: moment)
        }
        return nil
    }

    /// - Returns: `nil` if there is no room for another request.
    private mutating func reserve(
        _ callback: Callback,
        besides open: CheckRequest?,
        in position: Int,
        at moment: Moment
    ) -> Applied? {
        let isCopy = attempts[position].checks.requests.contains {
            $0.origin.request == callback.origin.request
        }
        if isCopy || open != nil && callback.entry == .complete { return .beingChecked }
        let (flow, subject) = (attempts[position].flow.definition, attempts[position].subject)
        let record = subjectRecord(subject, at: time)
        guard attempts[position].hasRoomForCheck(of: callback.key, at: time),
            open != nil || record?.hasRoomForCheck(in: flow.name) ?? true,
            record?.entriesLeft(in: flow.name) ?? 1 > 0
        else { return nil }
        var origin = callback.origin
        origin.client = nil
        let request = CheckRequest(
            key: callback.key,
            call: callback.call,
            origin: origin,
            moment: moment
        )
        attempts[position].checks.add(request)
        measure(position)
        updateChecks(of: position, ending: open?.endsAt, starting: request.endsAt)
        if attempts[position].checksDeadline != nil {
            deadlines.set(attempts[position].deadline, of: position)
        }
        foldAttempt(at: position)
        return .reserved(
            CheckPermit(checker: flow.checker ?? "", flow: flow.name, subject: subject)
        )
    }

    private mutating func updateChecks(
        of position: Int,
        ending: LogTime?,
        starting: LogTime? = nil,
        uncounts: Bool = false
    ) {
        let (subject, flow) = (attempts[position].subject, attempts[position].flow.definition.name)
        guard var record = subjectRecord(subject, at: time) else { return }
        record.updateChecks(in: flow, ending: ending, starting: starting)
        if starting != nil, clusterRules.limitsFailedChecks {
            record.countRequest(in: flow, at: time)
        }
        if uncounts { record.uncountRequest(in: flow) }
        putIndex(.subject(subject), time: time, record.encode)
    }
}
