import Configuration
import HTTP
import Providers
import Raft
import Reactor
import Replica
import Requests
import Verification

/// Live calls: polls that wait for the outcome, and calls that this node cannot serve.
extension NodeLoop {
    /// A call that is held for so long goes to its fallback URL, if others may be able to decide.
    private static let fallbackAfterMilliseconds: UInt64 = 8000
    /// About a minute, after which no node is taken to have the checker.
    private static let maxHoldsForChecker: UInt32 = 30

    // MARK: Polls

    /// Answers a poll with the attempt's current step, or holds it if the call could only wait.
    func answerPoll(_ step: Answer, _ exchange: Exchange) {
        // A held caller is asked for the PIN again only where it can be checked.
        if case .gather = step.next, exchange.platform?.received.hold != nil,
            let checker = replica.machine.flow(step.flow)?.checker,
            !checkers.names.contains(checker)
        {
            return holdOn(exchange, else: .noChecker)
        }
        guard case .wait = step.next, let platform = exchange.platform,
            platform.received.event == .poll,
            replica.machine.flow(step.flow)?.rules.holdsPolls != false
        else {
            metrics.polls += 1
            return answer(exchange, response(step, exchange))
        }
        let deadline = exchange.startedAt.advanced(
            by: min(platform.provider.traits.maxHold, configuration.timers.requestHold)
        )
        heldPolls.hold(exchange.context, for: step.attempt, until: deadline)
        if replica.newlyDecided == nil { replica.newlyDecided = [] }
        exchange.step = .awaitingOutcome(step)
    }

    /// Answers the held polls of attempts that were decided in this iteration, and wakes their waiting readers.
    func releaseDecidedPolls() {
        guard let decided = replica.newlyDecided, !decided.isEmpty else { return }
        let released = replica.isServing ? heldPolls.take(decided: decided) : []
        readers.wake(decided: decided)
        replica.newlyDecided = heldPolls.isEmpty && !readers.awaitsAttempts ? nil : []
        for context in released {
            guard let exchange = exchanges[context], case .awaitingOutcome = exchange.step.take()
            else { continue }
            perform(exchange.handler?.pollAgain(&replica, at: now), exchange)
        }
    }

    /// Tells the calls whose polls are due by `time` to go on waiting.
    func releasePolls(dueBy time: Instant) {
        for context in heldPolls.take(dueBy: time) {
            guard let exchange = exchanges[context], case .awaitingOutcome(let step) = exchange.step
            else { continue }
            if case .node = failover.destination {
                holdOn(exchange)
                continue
            }
            metrics.polls += 1
            let wasHeld = exchange.startedAt.advanced(by: .seconds(1)) <= now
            answer(exchange, response(step, exchange, wasHeld: wasHeld))
        }
    }

    // MARK: Holds

    /// The call is told to hold on and ask again, here or at a node that is ready; nothing is guessed.
    ///
    /// A client that cannot be held gets the problem for `reason`.
    func holdOn(_ exchange: Exchange, else reason: Unavailability = .undecided) {
        guard let platform = exchange.platform else {
            return answer(exchange, problem(reason).response)
        }
        if reason == .noChecker, platform.received.hold?.count ?? 0 >= Self.maxHoldsForChecker {
            return answer(exchange, dialogue(platform, of: exchange.platformAttempt).apology())
        }
        var destination: PublicOrigin?
        switch reason == .noChecker ? wayToChecker(for: platform) : failover.destination {
        case .node(let origin): destination = origin
        case .fallbackURL where isDueForFallback(platform):
            metrics.movedCalls += 1
            return answer(exchange, problem(reason).response)
        case .here, .fallbackURL: break
        }
        let attempt = exchange.platformAttempt
        let incoming =
            exchange.handler?.incoming ?? attempt.map { self.incoming(platform, for: $0) }
        let flow = knownFlow(of: attempt)
        let callback = incoming?.forHold(in: replica.machine, flow: flow)
        guard
            var document = dialogue(platform, of: attempt).hold(
                as: callback,
                at: wall,
                movingTo: destination
            )
        else { return answer(exchange, problem(reason).response) }
        metrics.holds += 1
        if destination != nil { metrics.movedCalls += 1 }
        document.headers.append(NodeLoop.pendingHeader, "hold")
        answer(exchange, document)
    }

    /// Nodes do not know each other's checkers, so the call tries them in turn, with a pause after each two moves.
    private func wayToChecker(for platform: PlatformCallback) -> CallFailover.Destination {
        let next = failover.standby(
            after: configuration.node,
            besides: configuration.publicOrigins.first,
            isUp: isReachable
        )
        guard let next, (platform.received.hold?.count ?? 0) % 3 != 2 else { return .here }
        return .node(next)
    }

    func isReachable(_ node: NodeID) -> Bool {
        replica.peerStates.contains { $0.node == node && replica.isReachable($0, at: now) }
    }

    /// Whether a live call should leave at once, instead of waiting here for a quorum or for missing entries.
    func shouldMove(_ exchange: Exchange) -> Bool {
        guard let platform = exchange.platform, platform.received.wantsDocument,
            replica.isWithoutQuorum(at: now) || replica.lag(at: now) == .behind
        else { return false }
        return switch failover.destination {
        case .here: false
        // A shared load balancer may send the call straight back, and a node that is only behind can serve it.
        case .node(let origin):
            replica.isWithoutQuorum(at: now) || origin != configuration.publicOrigins.first
        case .fallbackURL: isDueForFallback(platform)
        }
    }

    /// Only a request that was held before may fail: its URL has the digits' digest, and the platform passes that URL on.
    private func isDueForFallback(_ platform: PlatformCallback) -> Bool {
        let (provider, received) = (platform.provider, platform.received)
        guard provider.traits.hasFallbackURL, let hold = received.hold, !hold.hasUsedFallback,
            !received.isLastResort
        else {
            return false
        }
        let waited = wall.milliseconds - min(wall.milliseconds, hold.since.milliseconds)
        return waited >= NodeLoop.fallbackAfterMilliseconds
    }

    /// Speaks with the prompts of the call's attempt, if this node can tell, else with the default flow's.
    func dialogue(_ platform: PlatformCallback, of attempt: AttemptID?) -> Dialogue {
        if let attempt, let flow = knownFlow(of: attempt) {
            return platform.dialogue(in: flow, variables: replica.machine.variables(of: attempt))
        }
        guard let standard = flows[FlowSettings.unnamed] else {
            fatalError("invariant broken: there is no default flow")
        }
        return platform.dialogue(in: standard.definition, variables: [])
    }

    private func knownFlow(of attempt: AttemptID?) -> FlowDefinition? {
        attempt.flatMap { RequestHandler.knownFlow(of: $0, in: &replica) }
    }

    /// Part of the periodic tasks.
    func sweepCalls() {
        // A node that is behind probes before its first call, so that this call need not wait either.
        let isNeeded =
            replica.lag(at: now) == .behind
            || failover.hasCalls(at: now) && readiness().status != 200
        for peer in failover.takeDueProbes(isNeeded: isNeeded, at: now) {
            let request = "GET /readyz HTTP/1.1\r\nHost: \(peer.http)\r\nConnection: close\r\n\r\n"
            do throws(SystemError) {
                try Probe.start(
                    HostPort(peer.http),
                    tls: tls.probeContext,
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
            shutdown.deadline.map { $0 <= now.advanced(by: configuration.timers.shutdown / 2) }
            ?? false
        if case .node = failover.destination { isLeaving = true }
        releasePolls(dueBy: isLeaving ? .distantFuture : now)
    }
}
