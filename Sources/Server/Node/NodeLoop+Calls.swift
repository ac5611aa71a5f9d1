import HTTP
import Providers
import Raft
import Reactor
import Replica
import Verification

/// Live calls: polls that wait for the outcome, and calls that this node cannot serve.
extension NodeLoop {
    /// A call that is held for so long goes to its fallback URL, if others may be able to decide.
    private static let fallbackAfterMilliseconds: UInt64 = 8000

    // MARK: Polls

    /// Answers a poll with the attempt's current step, or holds it if the call could only wait.
    func answerPoll(
        _ step: Answer,
        _ callback: Callback,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection
    ) {
        guard case .wait = step.next, callback.event == .poll, let maxHold = form.maxHold,
            replica.machine.flow(step.flow)?.level != .one,
            let start = connection.exchange?.startedAt
        else {
            metrics.polls += 1
            return answer(connection, response(step, form))
        }
        let deadline = start.advanced(by: min(maxHold, configuration.timers.requestHold))
        heldPolls.hold(connection.context, for: callback.attempt, until: deadline)
        if replica.machine.newlyDecided == nil { replica.machine.newlyDecided = [] }
        connection.exchange?.step = .awaitingOutcome(step, callback, form)
    }

    /// Answers the held polls of attempts that were decided in this iteration.
    func releaseDecidedPolls() {
        guard let decided = replica.machine.newlyDecided, !decided.isEmpty else { return }
        let released = replica.isServing ? heldPolls.take(decided: decided) : []
        replica.machine.newlyDecided = heldPolls.isEmpty ? nil : []
        for context in released {
            guard let connection = connections.find(context: context),
                case .awaitingOutcome(_, let callback, let form) = connection.exchange?.step
            else { continue }
            finish(.poll(callback, form), connection)
        }
    }

    /// Tells the calls whose polls are due by `time` to go on waiting.
    func releasePolls(dueBy time: Instant) {
        for context in heldPolls.take(dueBy: time) {
            guard let connection = connections.find(context: context),
                case .awaitingOutcome(let step, let callback, let form) = connection.exchange?.step,
                let start = connection.exchange?.startedAt
            else { continue }
            if case .node = failover.destination {
                holdOn(callback, form, connection)
                continue
            }
            metrics.polls += 1
            let wasHeld = start.advanced(by: .seconds(1)) <= now
            answer(connection, response(step, form, wasHeld: wasHeld))
        }
    }

    // MARK: Holds

    /// The call is told to hold on and ask again, here or at a node that is ready; nothing is guessed.
    ///
    /// `problem` is for those whose platform has no words for waiting.
    func holdOn(
        _ callback: Callback,
        _ form: Exchange.ReplyForm,
        _ connection: HTTPConnection,
        else problem: Problem? = nil
    ) {
        guard case .platform(let provider, let received) = form else {
            return answer(connection, (problem ?? timedOut()).response)
        }
        var destination: PublicOrigin?
        switch failover.destination {
        case .node(let origin): destination = origin
        case .fallbackURL where isDueForFallback(received):
            metrics.movedCalls += 1
            return answer(connection, (problem ?? timedOut()).response)
        case .here, .fallbackURL: break
        }
        let flow = spokenFlow(of: callback.attempt)
        guard
            var document = provider.hold(received, as: callback, flow: flow, movingTo: destination)
        else { return answer(connection, (problem ?? timedOut()).response) }
        metrics.holds += 1
        if destination != nil { metrics.movedCalls += 1 }
        document.headers.append(NodeLoop.pendingHeader, "hold")
        answer(connection, document)
    }

    /// Whether a live call should leave at once, instead of waiting here for a quorum.
    func shouldMove(_ form: Exchange.ReplyForm) -> Bool {
        guard case .platform(_, let received) = form, received.wantsDocument,
            replica.isWithoutQuorum(at: now)
        else { return false }
        return switch failover.destination {
        case .here: false
        case .node: true
        case .fallbackURL: isDueForFallback(received)
        }
    }

    /// Only a request that was held before may fail: its URL has the digits' digest, and the platform passes that URL on.
    private func isDueForFallback(_ received: NormalizedCallback) -> Bool {
        guard let hold = received.hold, !hold.hasUsedFallback, !received.isLastResort else {
            return false
        }
        let waited = wall.milliseconds - min(wall.milliseconds, hold.since.milliseconds)
        return waited >= NodeLoop.fallbackAfterMilliseconds
    }

    /// The flow whose prompts a call hears: its attempt's, if this node can tell, else the default flow.
    func spokenFlow(of attempt: AttemptID) -> FlowDefinition {
        if replica.isServing, replica.isAtHand(attempt),
            let flow = replica.machine.flow(of: attempt)
        {
            return flow
        }
        guard let standard = flows[FlowSettings.unnamed] else {
            fatalError("invariant broken: there is no default flow")
        }
        return standard.definition
    }

    /// Part of the periodic tasks.
    func sweepCalls() {
        let isNeeded = failover.hasCalls(at: now) && readiness().status != 200
        for peer in failover.takeDueProbes(isNeeded: isNeeded, at: now) {
            let request = "GET /readyz HTTP/1.1\r\nHost: \(peer.http)\r\nConnection: close\r\n\r\n"
            do throws(SystemError) {
                try Probe.start(
                    HostPort(peer.http),
                    request: Array(request.utf8),
                    timeout: CallFailover.probeTimeout
                ) { [mailbox] in
                    mailbox.post(.probed(peer.node, $0))
                }
            } catch {
                failover.probed(peer.node, .reached([]), at: now)
            }
        }
        guard !heldPolls.isEmpty else { return }
        // A stopping node waits a moment for its probes, so that its calls can move.
        var isLeaving =
            stopsBy.map { $0 <= now.advanced(by: configuration.timers.shutdown / 2) } ?? false
        if case .node = failover.destination { isLeaving = true }
        releasePolls(dueBy: isLeaving ? .distantFuture : now)
    }
}
