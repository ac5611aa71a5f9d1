import Configuration
import HTTP
import Raft
import Reactor
import Replica
import Requests
import Verification

/// Runs queries and operators' commands for an exchange.
///
/// The exchange keeps the closure, so that must capture the loop `unowned`.
extension NodeLoop {
    /// `finish` gets the reply, at once or later; it is not called if the connection closes first.
    func run(
        _ query: Query,
        isCurrent: Bool = false,
        maxHold: Duration? = nil,
        _ exchange: Exchange,
        then finish: @escaping (QueryReply, Exchange) -> Void
    ) {
        var handler = QueryHandler(
            query,
            context: exchange.context,
            isCurrent: isCurrent,
            maxHold: maxHold,
            deadline: exchange.deadline(within: configuration.timers.requestHold)
        )
        let reply = handler.start(&replica, at: now)
        advance(handler, reply, exchange, then: finish)
    }

    func advance(
        _ handler: QueryHandler,
        _ reply: QueryReply?,
        _ exchange: Exchange,
        then finish: @escaping (QueryReply, Exchange) -> Void
    ) {
        guard let reply else {
            exchange.step = .querying(handler, then: finish)
            needsTurn = true
            return
        }
        exchange.step = nil
        finish(reply, exchange)
    }

    /// Runs a step of a bulk read now if this iteration has time for it, and otherwise queues it.
    func schedule(_ read: BulkRead) {
        // A loaded record may be evicted again while its reader is queued.
        let isUrgent = if case .resume(.loaded) = read.step { true } else { false }
        guard !bulkReads.admitsAtOnce(isUrgent: isUrgent) else { return perform(read) }
        if case .start(let route, let request) = read.step {
            guard !bulkReads.isFull else {
                return answer(read.exchange, Problem.tooManyReads.response)
            }
            if route.kind.takesHoldLimit { read.exchange.holdLimit = try? HoldLimit.read(request) }
        }
        bulkReads.append(read)
        needsTurn = true
    }

    /// Serves queued reads; it runs after an iteration's other output is sent.
    func serveBulkReads(isSweepDue: Bool) {
        while let read = bulkReads.next() {
            perform(read)
            http.flush()
            takeAbandoned()
            needsTurn = true
        }
        bulkReads.endIteration()
        guard isSweepDue || ending != nil, !bulkReads.isEmpty else { return }
        let isStopping = shutdown.deadline != nil || ending != nil
        let (now, longest) = (now, configuration.timers.requestHold)
        let overdue = bulkReads.take {
            isStopping || $0.exchange.deadline(within: longest) ?? .distantFuture <= now
        }
        let problem: Problem = isStopping ? .stopping(retryAfter: 1) : .tooManyReads
        for read in overdue where exchanges[read.exchange.context] === read.exchange {
            answer(read.exchange, problem.response)
        }
        http.flush()
    }

    private func perform(_ read: BulkRead) {
        // The client may have gone meanwhile.
        guard exchanges[read.exchange.context] === read.exchange else { return }
        let start = Clock.monotonic()
        switch read.step {
        case .start(let route, let request): serve(route, request, read.exchange)
        case .resume(let event): resume(read.exchange, event)
        }
        bulkReads.charge(nanoseconds: Clock.monotonic() - start)
    }

    /// The problem for a reply that any query can get.
    func problem(_ reply: QueryReply) -> Problem {
        switch reply {
        case .unavailable(let reason): problem(reason)
        case .needsUpgrade(let level): .upgradeNotFinished(level, field: nil)
        default: fatalError("invariant broken: a query's reply was not handled")
        }
    }

    /// Commits an operator's command; `finish` is called once this node has applied it.
    func commit(
        _ command: Command,
        _ exchange: Exchange,
        then finish: @escaping (Applied, Exchange) -> Void
    )
        throws(Problem)
    {
        guard replica.isServing else { throw problem(.notServing) }
        guard replica.machine.level >= command.level else {
            throw .upgradeNotFinished(command.level, field: nil)
        }
        guard
            case .taken = replica.submit(
                command,
                context: exchange.context,
                heldSince: exchange.startedAt,
                at: now
            )
        else { throw .overloaded(retryAfter: 1) }
        exchange.step = .committing(then: finish)
        needsTurn = true
    }

    /// These routes span all flows, and leaving items out would put gaps into the feed.
    func requireAllFlows(_ exchange: Exchange) throws(Problem) {
        guard exchange.client?.flows != nil else { return }
        throw Problem(.forbidden, "this route covers all flows, but the client is limited to some")
    }
}
