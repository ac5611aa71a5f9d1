import HTTP
import Journal
import Providers
import Raft
import Reactor
import Replica
import Verification

/// What callbacks are answered that could not be decided within the time they may be held.
extension NodeLoop {
    /// Says of an answer with 2xx that it is no decision: `hold` for a document that has the call ask
    /// again, `intake` for a callback that is taken and decided later.
    static let pendingHeader = "Verdict-Pending"

    /// The hold is over for a callback, which may have been submitted as the request `id`, or it cannot be submitted
    /// here for now.
    ///
    /// `problem` is for those whose platform has no words for waiting.
    func undecided(
        _ callback: Callback,
        as id: RequestID?,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection,
        else problem: Problem? = nil
    ) {
        if replica.isServing, replica.isAtHand(callback.attempt),
            let known = replica.machine.knownAnswer(to: callback)
        {
            answer(connection, response(known, form))
            return
        }
        if let decision = replica.lateDecision(on: callback) {
            if takeIn(callback, as: id, decision, form, connection) { return }
        } else if form.acknowledgement != nil {
            if !takeIn(callback, as: id, nil, form, connection) {
                answer(connection, (problem ?? notTakenIn()).response)
            }
            return
        } else if form.isLiveCall || callback.event == .digits && problem == nil {
            // The caller may hang up before anybody sends this again.
            if takeIn(callback, as: id, nil, form, connection) { return }
        }
        holdOn(callback, form, connection, else: problem)
    }

    /// Queues what a call has reported on a connection that ends before its answer.
    func keepCallback(of connection: HTTPConnection) {
        let pending: (callback: Callback, id: RequestID?)
        switch connection.exchange?.step {
        case .committing(let form, let callback?)
        where form.isLiveCall || callback.event == .digits:
            pending = (callback, callback.origin.request)
        case .reading(.callback(let callback, let form))
        where form.isLiveCall || callback.event == .digits:
            pending = (callback, nil)
        default: return
        }
        connection.exchange?.step = nil
        _ = replica.takeIn(pending.callback, as: pending.id, context: connection.context, at: now)
        needsTurn = true
    }

    // MARK: Intake

    /// A callback that is new here, of an attempt that is decided here, is answered as soon as it is durable
    /// here.
    ///
    /// - Returns: false if it has to go another way.
    func takeInIfLate(
        _ callback: Callback,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection
    ) -> Bool {
        guard let decision = replica.lateDecision(on: callback) else { return false }
        return takeIn(callback, as: nil, decision, form, connection, orSubmitting: true)
    }

    /// A callback that needs no next step is taken in at once where no majority could be reached for longer
    /// than an election takes.
    func takeInWithoutQuorum(
        _ callback: Callback,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection
    ) -> Bool {
        guard form.acknowledgement != nil, replica.isWithoutQuorum(at: now) else { return false }
        return takeIn(callback, as: nil, nil, form, connection)
    }

    private func takeIn(
        _ callback: Callback,
        as id: RequestID?,
        _ decision: Decision?,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection,
        orSubmitting maySubmit: Bool = false
    ) -> Bool {
        var decision = decision
        switch replica.takeIn(callback, as: id, context: connection.context, at: now) {
        case .known(let isRepeat):
            if isRepeat { decision?.disposition = .repeated }
            acknowledge(callback, decision, form, connection)
        case .taken(let taken, let isHeld):
            if isHeld { decision?.disposition = .repeated }
            connection.exchange?.step = .takingIn(
                callback,
                as: isHeld ? nil : taken,
                decision,
                form,
                orSubmitting: maySubmit
            )
            needsTurn = true
        case .refused: return false
        }
        return true
    }

    /// Answers a callback that is in the intake; one that needs a next step and has no decision is held.
    private func acknowledge(
        _ callback: Callback,
        _ decision: Decision?,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection
    ) {
        if let decision { return answer(connection, response(decision, form)) }
        guard var response = form.acknowledgement else { return holdOn(callback, form, connection) }
        response.headers.append(NodeLoop.pendingHeader, "intake")
        answer(connection, response)
    }

    /// A callback is durable in the intake, or could not be made so.
    ///
    /// Where only this node's disk is in the way, the others can still take it into the log.
    func takenIn(
        _ result: Completion.Result,
        _ callback: Callback,
        as id: RequestID?,
        _ decision: Decision?,
        _ form: Exchange.ReplyForm,
        orSubmitting maySubmit: Bool,
        _ connection: HTTPConnection
    ) {
        let problem: Problem
        switch result {
        case .takenIn where decision != nil && !replica.isServing:
            // The state that gave this decision has turned out to be wrong since. The callback is kept.
            return answer(connection, Problem.undecidedInTime(retryAfter: 1).response)
        case .takenIn(let isRepeat):
            var decision = decision
            if isRepeat { decision?.disposition = .repeated }
            acknowledge(callback, decision, form, connection)
            return
        case .notTakenIn: problem = notTakenIn()
        case .timedOut: problem = .diskStalled(retryAfter: 2)
        case .applied: fatalError("invariant broken: the intake answered with \(result)")
        }
        if maySubmit, !replica.isCutOffByDisk, !replica.isRetired,
            replica.clusterRoom(at: now) != .none
        {
            submit(.callback(callback), definition: nil, as: id, form, connection)
            needsTurn = true
        } else {
            holdOn(callback, form, connection, else: problem)
        }
    }

    private func notTakenIn() -> Problem {
        // It takes nothing in then, however much room there is.
        if replica.condition == .excluded, let problem = admissionProblem { return problem }
        return .intakeFull(retryAfter: 5, leader: replica.raft.leader?.number)
    }

    func intakeIsDone(_ completion: DiskCompletion) {
        switch completion {
        case .batch(let number, .success, let sync, _):
            metrics.intakeSyncTime.observe(nanoseconds: sync)
            replica.intakeWritten(number, at: now)
        case .batch(_, .failure(let error), _, _):
            log.error(
                "intake",
                "writing the intake failed; the node stops, and a restart goes by what the disk has",
                ["error": .text(describe(error))]
            )
            end(.failed)
        case .noRoom(let number, let error):
            log.error(
                "intake",
                "the disk is full: callbacks are not taken in",
                ["error": .text(describe(error))]
            )
            replica.intakeFoundNoRoom(number, error, at: now)
        case .read: fatalError("invariant broken: nothing is read of the intake")
        }
    }
}
