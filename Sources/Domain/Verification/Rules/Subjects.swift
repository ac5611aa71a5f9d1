/// What a subject's record means for a callback of an open attempt.
struct SubjectStanding {
    static let good = SubjectStanding()

    /// A failed check ends the call, so that two calls during a checker's outage never lock the subject.
    var isNearLock = false
    /// Another wrong code locks the subject.
    var isLastGuess = false
    var isLocked = false
    /// If these are wrong drawn digits, they count as a wrong code.
    var countsDraw = false
}

extension StateMachine {
    /// A subject's count as of a time, which may be ahead of the log's; its record must be loaded.
    package func subject(_ subject: String, at time: LogTime) -> SubjectView {
        subjectRecord(subject, at: max(time, self.time))?.view ?? SubjectView()
    }

    /// As it is stored, or as of a time.
    func subjectRecord(_ subject: String, at time: LogTime? = nil) -> SubjectRecord? {
        guard !subject.isEmpty, let value = indexValue(.subject(subject)) else { return nil }
        var record = decodeChecked(value, SubjectRecord.init(from:))
        record.follow(calendar)
        if let time { record.advance(to: time) }
        return record
    }

    /// Makes a new attempt its subject's newest, unless a limit refuses it.
    mutating func link(_ attempt: inout AttemptRecord, as open: OpenAttempt) -> Refusal? {
        guard attempt.attemptRules.tracksSubjects, !attempt.subject.isEmpty else { return nil }
        // A lock that has ended stays ended, whatever the new limit says.
        let known = subjectRecord(attempt.subject, at: time)
        var record =
            known ?? SubjectRecord(newestAttempt: attempt.id, limit: open.guessLimit, calendar)
        let (flow, window) = (attempt.flow.definition.name, open.flowLimits.maxAttempts)
        record.adoptLimits(of: open, flow: flow, at: time, clusterRules)
        var refusal = record.lock(of: flow).map(Refusal.subjectLocked)
        if refusal == nil, open.rules.limitsPerFlow,
            window != nil || !clusterRules.keepsProtections,
            let end = record.countOpen(of: flow, within: window, at: time), let window
        {
            refusal = .attemptLimit(window, until: end)
        }
        if refusal == nil {
            attempt.previousOfSubject = known?.newestAttempt
            record.newestAttempt = attempt.id
        }
        // A refused open writes a changed limit, so that it applies to reads and open attempts as well.
        if refusal == nil || !open.rules.limitsPerFlow || record != known {
            let keptFor = max(attempt.expiresAt, time.advanced(bySeconds: window?.seconds ?? 0))
            putIndex(.subject(attempt.subject), time: keptFor, record.encode)
        }
        return refusal
    }

    func standing(for callback: Callback, at position: Int) -> SubjectStanding {
        guard attempts.read(position, { $0.dependsOnSubject(callback) }),
            var record = subjectRecord(attempts[position].subject, at: time)
        else { return .good }
        let flow = attempts[position].flow.definition.name
        if record.lock(of: flow) != nil { return SubjectStanding(isLocked: true) }
        let isNear =
            attempts[position].attemptRules.limitsFailedChecks && record.entriesLeft(in: flow) <= 2
        var standing = SubjectStanding(isNearLock: isNear)
        standing.countsDraw =
            attempts.read(position) { $0.mayGuessDraw(callback) } && record.hasOwnLimit(in: flow)
        if attempts[position].attemptRules.rejectsLockingGuess,
            attempts[position].flow.definition.kind != .approve || standing.countsDraw
        {
            record.countFailure(in: flow, at: time)
            standing.isLastGuess = record.lock(of: flow) != nil
        }
        return standing
    }

    func lock(ofAttemptAt position: Int) -> SubjectLock? {
        subjectRecord(attempts[position].subject, at: time)?.lock(
            of: attempts[position].flow.definition.name
        )
    }

    /// Counts a wrong code, or resets the flow's count after a verification; only an operator or time ends a lock.
    mutating func countGuess(of position: Int, isWrong: Bool, at moment: Moment) {
        // A key of an `approve` flow proves no secret, so it resets only what that flow has counted itself.
        let isApproval = attempts[position].flow.definition.kind == .approve
        guard !isApproval || attempts[position].attemptRules.countsWrongDraws else { return }
        let (subject, flow) = (attempts[position].subject, attempts[position].flow.definition.name)
        guard attempts[position].attemptRules.tracksSubjects, let stored = subjectRecord(subject)
        else { return }
        var record = stored
        record.advance(to: time)
        guard record.lock(of: flow) == nil else { return }
        if isWrong {
            record.countFailure(in: clusterRules.limitsPerFlow ? flow : nil, at: time)
        } else if isApproval {
            record.resetCounts(of: flow)
        } else {
            record.countSuccess(in: flow)
        }
        guard record != stored else { return }
        putIndex(.subject(subject), time: time, record.encode)
        if record.lock(of: flow) != nil { raise(.subjectLocked, for: position, at: moment) }
    }

    /// Locks the subject in every flow, if the reported attempt's flow says so.
    mutating func lockAfterFraud(of position: Int, at moment: Moment) {
        let (subject, seconds) = (
            attempts[position].subject, attempts[position].keys.fraudLockSeconds
        )
        guard seconds > 0, !subject.isEmpty else { return }
        var record =
            subjectRecord(subject, at: time)
            ?? SubjectRecord(newestAttempt: attempts[position].id, limit: .unlimited, calendar)
        let (end, wasLocked) = (time.advanced(bySeconds: seconds), record.isFraudLocked)
        record.lockForFraud(from: clusterRules.hasCalendar ? time : nil, until: end)
        // The record must outlast the lock, however short the retention time is.
        putIndex(.subject(subject), time: end, record.encode)
        if !wasLocked { raise(.subjectLocked, isFraud: true, for: position, at: moment) }
    }
}

extension AttemptRecord {
    /// Digits of another length cannot be the drawn ones, so a mailbox's tones are no guess.
    fileprivate func mayGuessDraw(_ callback: Callback) -> Bool {
        guard attemptRules.countsWrongDraws, let length = flow.definition.drawnDigits else {
            return false
        }
        return callback.shape?.length == length
    }

    /// Whether the newest callback, which has just been accepted, counts as a wrong code of the subject.
    func isWrongGuess(usingTry usesTry: Bool, _ standing: SubjectStanding) -> Bool {
        let line = callbacks.count - 1
        if callbacks[line].reason == .wrongCode { return true }
        if flow.definition.kind == .approve { return usesTry && standing.countsDraw }
        return usesTry || callbacks[line].check == .wrongDraw && standing.countsDraw
    }
}
