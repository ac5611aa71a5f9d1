internal import Raft
internal import Replica
internal import Requests
internal import Verification

/// A query that waits in a node.
struct PendingQuery {
    var query: Query
    var handler: QueryHandler
    /// Its node's applied index when it began, and what was acknowledged anywhere by then.
    var applied: UInt64
    var acknowledged: UInt64
    /// It is the next request of the node's consumer.
    var isConsumer = false
    /// From the earlier pages of a search.
    var found: [AttemptID] = []
}

/// The clients that read the feed and search: one consumer for each node, and random queries.
struct QueryClients {
    /// Apart from the contexts of posts, so that queries do not shift those.
    static let firstContext: UInt64 = 1 << 62

    var random: SeededRandom
    var nextContext = firstContext
    /// The next item that each node's consumer needs.
    var cursors: [UInt64]
    /// Items that were decided long enough before the end to have been read and delivered.
    var due = 0
    var dueAlerts = 0

    init(seed: UInt64, nodes: Int) {
        random = SeededRandom(seed: seed, stream: "queries")
        cursors = [UInt64](repeating: 0, count: nodes)
    }
}

/// Runs queries through the server's `QueryHandler`.
extension World {
    /// What is decided this long before the end of a healed run has reached every consumer and receiver.
    private static let deliveryTime = 25 * WorldPlan.second

    func query(_ node: Int) {
        let pause = clients.random.between(2, isHealing ? 8 : 20) * WorldPlan.second
        queue.schedule(.query(node: node), at: now + pause)
        if now + World.deliveryTime <= plan.endsAt {
            (clients.due, clients.dueAlerts) = (
                checker.model.decisions.count, checker.model.alerts.count
            )
        }
        let host = hosts[node]
        guard let process = host.process, !host.isPaused, !host.isCorrupt, host.standing == .member,
            checker.model.level >= .floor
        else { return }
        checkWebhookCursors(host, process)
        consume(host, process)
        begin(randomQuery(), host, process)
        if plan.outcomes.hasEvidence, let decided = checker.model.decisions.last {
            let earlier = clients.random.pick(checker.model.decisions)
            let attempt = clients.random.pick([decided, earlier]).attempt
            begin(.evidence(.file(attempt, flows: .all)), host, process)
        }
    }

    private func consume(_ host: Host, _ process: Process) {
        let cursor = clients.cursors[host.number]
        let range = FeedRange(after: cursor > 0 ? cursor - 1 : nil, limit: 20)
        begin(.feed(range), host, process) { $0.isConsumer = true }
    }

    private func randomQuery() -> Query {
        let attempt = clients.random.pick(plan.attempts)
        let call = attempt.call ?? "CA\(clients.random.below(plan.attempts.count))-0"
        let limit = clients.random.between(1, 9)
        switch clients.random.below(10) {
        case 0, 1: return .attempts(.subject(attempt.subject), cursor: nil, limit: limit)
        case 2: return .attempts(.call(call), cursor: nil, limit: limit)
        case 3: return .attempts(.open, cursor: nil, limit: limit)
        case 4: return .attemptOfCall(call, mayBeStale: limit > 6)
        case 5, 6: return .subject(attempt.subject, at: LogTime(milliseconds: 0))
        default: break
        }
        let stream: FeedStream = limit % 3 == 0 ? .alerts : .outcomes
        let decisions = checker.model.items(of: stream)
        var range = FeedRange(stream, limit: limit)
        range.isDescending = clients.random.chance(percent: 40)
        let bound = UInt64(decisions.count + 2)
        if clients.random.chance(percent: 40) { range.after = clients.random.below(bound) }
        if clients.random.chance(percent: 30) { range.before = clients.random.below(bound) }
        if clients.random.chance(percent: 40), !decisions.isEmpty {
            let time = clients.random.pick(decisions).time + clients.random.between(0, 1)
            range.since = LogTime(milliseconds: checker.model.dates.date(of: time))
        }
        return .feed(range)
    }

    private func begin(
        _ query: Query,
        _ host: Host,
        _ process: Process,
        adjust: (inout PendingQuery) -> Void = { _ in }
    ) {
        let context = clients.nextContext
        clients.nextContext += 1
        var pending = PendingQuery(
            query: query,
            handler: QueryHandler(query, context: context),
            applied: process.replica.appliedIndex.number,
            acknowledged: UInt64(oracle.acknowledgedIndex)
        )
        adjust(&pending)
        let reply = pending.handler.start(&process.replica, at: instant(of: process))
        advance(pending, reply, context, host, process)
    }

    /// The replica reports on a query that waits.
    func resumeQuery(_ context: UInt64, _ event: RequestHandler.Event, _ process: Process) {
        guard var pending = process.queries.removeValue(forKey: context) else {
            return checker.fail("one answer a request", "a query is resumed again", at: now)
        }
        let reply = pending.handler.resume(event, &process.replica, at: instant(of: process))
        advance(pending, reply, context, host(of: process), process)
    }

    func host(of process: Process) -> Host { hosts[Int(process.replica.node.number) - 1] }

    private func advance(
        _ pending: PendingQuery,
        _ reply: QueryReply?,
        _ context: UInt64,
        _ host: Host,
        _ process: Process
    ) {
        guard let reply else {
            process.queries[context] = pending
            return wake(host.number, after: plan.turnDelay)
        }
        guard !host.isCorrupt else { return }
        statistics.queries += 1
        if let wrong = check(reply, pending, process.replica.appliedIndex.number) {
            checker.fail("outcomes", "n\(host.number + 1), \(pending.query): \(wrong)", at: now)
        }
        switch (reply, pending.query) {
        case (.feed(let items, let next), .feed(let range)) where pending.isConsumer:
            clients.cursors[host.number] = max(clients.cursors[host.number], next)
            if items.count == range.limit { consume(host, process) }
        case (.forgotten(let oldest), _) where pending.isConsumer:
            clients.cursors[host.number] = max(clients.cursors[host.number], oldest)
        case (.attempts(let views, let next?), .attempts(let filter, _, let limit, _)):
            begin(.attempts(filter, cursor: next, limit: limit), host, process) {
                ($0.applied, $0.acknowledged) = (pending.applied, pending.acknowledged)
                $0.found = pending.found + views.map(\.attempt)
            }
        default: break
        }
    }

    private func check(_ reply: QueryReply, _ pending: PendingQuery, _ applied: UInt64) -> String? {
        var stream = FeedStream.outcomes
        if case .feed(let range) = pending.query { stream = range.stream }
        let local = QueryOracle(
            model: checker.model,
            first: pending.applied,
            last: applied,
            stream: stream
        )
        let first = max(pending.applied, pending.acknowledged)
        let current = QueryOracle(model: checker.model, first: first, last: applied, stream: stream)
        switch (reply, pending.query) {
        case (.unavailable, _): return nil
        case (.evidence(.file(let file)), _):
            return local.check(file, nodes: hosts.map(\.id), quorum: plan.members == nil ? nil : 1)
        case (.evidence, _): return nil
        case (.feed(let items, let next), .feed(let range)):
            return local.check(items, next: next, for: range)
        case (.forgotten(let oldest), .feed(let range)):
            return local.checkForgotten(oldest: oldest, for: range)
        case (.attemptOfCall(let found?), .attemptOfCall(let call, mayBeStale: true)):
            return local.check(found, ofCall: call)
        case _ where applied < first: return "it misses entry \(first), acknowledged before"
        case (.needsUpgrade, _):
            return applied < checker.model.activation(of: .floor)
                ? nil : "it asks for an upgrade"
        case (.beyondEnd(let count), .feed(let range)):
            return current.checkBeyondEnd(count: count, for: range)
        case (.attemptOfCall(let found), .attemptOfCall(let call, _)):
            return current.check(found, ofCall: call)
        case (.attempts(_, .some), .attempts): return nil
        case (.attempts(let views, nil), .attempts(let filter, _, _, _)):
            return current.check(pending.found + views.map(\.attempt), for: filter)
        case (.subject(let view), .subject(let name, _, _)):
            return current.check(view, of: name, at: checker.committed[Int(applied) - 1].time)
        default: return "it is answered \(reply)"
        }
    }

    /// In the end every node has given the whole feed to its consumer, and the webhooks have caught up.
    func checkOutcomesArrived() {
        guard let healedAt, healedAt + World.deliveryTime <= now, clients.due > 0 else { return }
        for host in members {
            if clients.cursors[host.number] < clients.due {
                checker.fail(
                    "outcomes",
                    "n\(host.number + 1)'s feed ends at \(clients.cursors[host.number]) of \(clients.due)",
                    at: now
                )
            }
            if let process = host.process {
                checkWebhookCursors(host, process, areDone: true)
            }
        }
    }

    // MARK: Operators

    /// An operator has a node commit a command, and does not wait for it.
    func operate(_ command: Command, at host: Host) {
        guard let process = host.process, !host.isPaused, process.replica.isServing,
            process.replica.machine.level >= command.level
        else { return }
        let context = clients.nextContext
        clients.nextContext += 1
        guard
            case .taken(let id) = process.replica.submit(
                command,
                context: context,
                at: instant(of: process)
            )
        else { return }
        checker.submitted(command, as: id)
        process.frontEnd.operations.insert(context)
        wake(host.number, after: plan.turnDelay)
    }

    /// An open was refused; unless the lock runs out first, an operator ends it.
    func askForUnlock(of attempt: Int) {
        statistics.lockedOpens += 1
        guard isHealing || clients.random.chance(percent: 50) else { return }
        queue.schedule(.unlock(attempt: attempt), at: now + clients.random.below(WorldPlan.second))
    }

    func unlock(_ attempt: Int) {
        let request = RequestID(node: 0, incarnation: 0, sequence: 0)
        var unlock = Unlock(subject: plan.attempts[attempt].subject, request: request)
        // Unlocks within a few seconds share a key, as the tries of one operator do.
        if checker.model.level > .floor {
            unlock.key = UnlockKey("\(now / (4 * WorldPlan.second))")
        }
        operate(.unlock(unlock), at: clients.random.pick(members))
    }
}
