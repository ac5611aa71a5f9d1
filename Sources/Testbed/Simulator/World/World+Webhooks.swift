internal import Outbound
internal import Raft
internal import Replica
internal import Verification

/// The webhook endpoints of a run.
struct Receivers {
    /// Under which dispatchers load pages of the feed.
    static let context = UInt64.max

    var random: SeededRandom
    /// The sequences that each endpoint has accepted.
    var accepted: [Set<UInt64>]

    init(seed: UInt64, endpoints: Int) {
        random = SeededRandom(seed: seed, stream: "receivers")
        accepted = [Set<UInt64>](repeating: [], count: endpoints)
    }
}

/// How a try has ended, on its way to the process that made it.
struct WebhookResult {
    var endpoint: Int
    var id: UInt64
    var outcome: WebhookDispatcher.Outcome
}

/// Runs the server's `WebhookDispatcher` against receivers that fail, hang and delay.
extension World {
    private static let timeout = 8 * WorldPlan.second

    func makeDispatchers() -> [WebhookDispatcher] {
        plan.outcomes.endpoints.map {
            WebhookDispatcher(
                name: $0.name,
                states: $0.states,
                schedule: $0.schedule,
                timeoutSeconds: Int(World.timeout / WorldPlan.second),
                context: Receivers.context
            )
        }
    }

    /// Gives a process's dispatchers a turn.
    func dispatch(_ host: Host, _ process: Process) {
        process.dispatchedAt = now
        // Until a wrong state is found its feed is wrong too, and nobody could tell.
        guard !host.isCorrupt else { return }
        let wall = host.wall(at: now)
        for endpoint in process.dispatchers.indices {
            let deliveries = process.dispatchers[endpoint].turn(
                &process.replica,
                at: instant(of: process),
                wall: wall,
                isUnreachable: process.receivers[endpoint].isUnreachable
            )
            for delivery in deliveries { receive(delivery, at: endpoint, host, process) }
        }
    }

    private func receive(
        _ delivery: WebhookDispatcher.Delivery,
        at endpoint: Int,
        _ host: Host,
        _ process: Process
    ) {
        let (item, planned) = (delivery.item, plan.outcomes.endpoints[endpoint])
        statistics.webhookTries += 1
        trace.fold(item.sequence)
        if let wrong = QueryOracle(model: checker.model, first: 0, last: 0, stream: planned.stream)
            .check(item)
        {
            checker.fail("webhooks", "\(planned.name): \(wrong)", at: now)
        }
        if !planned.states.contains(item.state) {
            checker.fail("webhooks", "\(planned.name) is sent a state that it leaves out", at: now)
        }
        guard !host.lostEgress.contains(.receivers) else {
            return connect(
                .receivers,
                endpoint,
                for: .delivery(delivery.id),
                host,
                timeout: .seconds(15)
            )
        }
        var result = WebhookResult(endpoint: endpoint, id: delivery.id, outcome: .delivered)
        let slowest: UInt64 = receivers.random.pick([20, 200, 2000])
        var delay = receivers.random.between(1, slowest) * WorldPlan.millisecond
        var isAccepted = true
        if !isHealing, receivers.random.chance(percent: planned.failingPercent) {
            let hangs = receivers.random.chance(percent: 30)
            let asksForPause = !hangs && receivers.random.chance(percent: 20)
            result.outcome = .failed(
                hangs ? .timedOut : .overloaded,
                reason: hangs ? "timed out" : "status 503",
                retryAfterSeconds: asksForPause ? receivers.random.between(0, 5) : nil
            )
            if hangs { delay = World.timeout }
            // Only its response may have been lost.
            isAccepted = hangs && receivers.random.chance(percent: 20)
        }
        if isAccepted { receivers.accepted[endpoint].insert(item.sequence) }
        trace.note(
            now,
            "n\(host.number + 1) → \(planned.name)  item \(item.sequence): \(result.outcome)"
        )
        queue.schedule(.webhookEnded(node: host.number, run: process.run, result), at: now + delay)
    }

    func webhookEnded(_ node: Int, run: Int, _ result: WebhookResult) {
        let host = hosts[node]
        guard let process = host.process, process.run == run else { return }
        process.dispatchers[result.endpoint].finish(
            result.id,
            result.outcome,
            at: instant(of: process)
        )
    }

    /// An operator pauses, resumes, replays or rewinds an endpoint; after the healing, only resumes.
    func operateWebhooks() {
        guard plan.regions == nil else { return }
        let pause: UInt64 = receivers.random.between(1, isHealing ? 5 : 12) * WorldPlan.second
        queue.schedule(.operateWebhooks, at: now + pause)
        let host = receivers.random.pick(hosts)
        guard let process = host.process else { return }
        let states = process.replica.machine.webhooks
        for state in states {
            let back = min(state.cursor, receivers.random.below(10))
            let any: WebhookState.Action = receivers.random.pick([
                .pause, .resume, .replayDeadLetters, .rewind(to: state.cursor - back),
            ])
            guard state.isPaused || !isHealing && receivers.random.chance(percent: 20) else {
                continue
            }
            let command = WebhookCommand(state.isPaused ? .resume : any, name: state.name)
            operate(.webhook(command), at: host)
        }
    }

    /// Whatever a committed cursor has passed was accepted, or is still owed, a dead letter or forgotten.
    ///
    /// With `areDone`, no item that is due is owed any more.
    func checkWebhookCursors(_ host: Host, _ process: Process, areDone: Bool = false) {
        let applied = process.replica.appliedIndex.number
        for (number, endpoint) in plan.outcomes.endpoints.enumerated() {
            let oracle = QueryOracle(
                model: checker.model,
                first: applied,
                last: applied,
                stream: endpoint.stream
            )
            let items = checker.model.items(of: endpoint.stream)
            let end =
                areDone ? UInt64(endpoint.stream == .alerts ? clients.dueAlerts : clients.due) : 0
            let name = "n\(host.number + 1), \(endpoint.name)"
            guard let state = process.replica.machine.webhook(endpoint.name),
                let start = checker.model.webhookStarts[endpoint.name]
            else {
                if end > 0 { checker.fail("webhooks", "\(name) is not registered", at: now) }
                continue
            }
            guard state.cursor <= items.count else {
                return checker.fail("webhooks", "\(name): the cursor is beyond the end", at: now)
            }
            if state.cursor < end || state.retries.contains(where: { $0.sequence < end }) {
                checker.fail("webhooks", "\(name) has not caught up with \(end): \(state)", at: now)
            }
            let lost = (min(start, state.cursor)..<state.cursor).first { sequence in
                !receivers.accepted[number].contains(sequence)
                    && endpoint.states.contains(items[Int(sequence)].state)
                    && !oracle.isForgotten(Int(sequence)) && !state.deadLetters.contains(sequence)
                    && !state.retries.contains { $0.sequence == sequence }
            }
            if let lost {
                checker.fail("webhooks", "\(name): the cursor has passed item \(lost)", at: now)
            }
        }
    }
}
