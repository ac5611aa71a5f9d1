package import Raft
package import Replica
internal import Verification

/// The state machine of one query, run by both the server and the simulator.
///
/// A query sees everything that was decided before it began (ReadIndex). Feed items never change, so
/// those are served from the local state where that is enough, and also without a quorum.
package struct QueryHandler {
    private enum Work {
        case feed(FeedScan)
        case attempts(AttemptScan)
        case evidence(EvidenceScan)
        case summary(SummaryScan)
        case disputes(DisputeScan)
        case subject(SubjectScan)
        case single
    }

    private let query: Query
    private let context: UInt64
    private let maxHold: Duration?
    /// Ends all of the query's waits, if its client has set a limit.
    private let deadline: Instant?
    private var work = Work.single
    /// Whether the state is known to be up to date.
    private var isCurrent = false
    private var hasTriedRead = false
    private var awaitsSignatures = false
    /// Whether a feed's period had ended when the query began; the log may pass its end while a scan waits.
    private var hadPeriodEnded: Bool?

    /// With `isCurrent` no ReadIndex is made: for a reader that was up to date and has waited at this node since.
    package init(
        _ query: Query,
        context: UInt64,
        isCurrent: Bool = false,
        maxHold: Duration? = nil,
        deadline: Instant? = nil
    ) {
        self.deadline = deadline
        (self.query, self.context, self.maxHold, self.isCurrent) = (
            query, context, maxHold, isCurrent
        )
        restart()
    }

    /// - Returns: nil if it waits for a load or a read with its context; then call `resume`.
    package mutating func start(_ replica: inout ReplicaNode, at now: Instant) -> QueryReply? {
        guard replica.isServing else { return .unavailable(.notServing) }
        let mayRead = !isCurrent && !hasTriedRead
        guard query.isAnswerable(in: replica.machine) else {
            return mayRead
                ? read(&replica, now)
                : isCurrent ? .needsUpgrade : .unavailable(.undecided)
        }
        switch query {
        // Log time never goes back, so a period that has ended needs no quorum.
        case .summary(let summary)
        where summary.times(replica.machine.calendar).upperBound <= replica.machine.time: break
        case .attempts, .disputes, .subject, .summary:
            guard isCurrent else { return mayRead ? read(&replica, now) : .unavailable(.undecided) }
        case .evidence(.checkpoint) where mayRead && !replica.isWithoutQuorum(at: now):
            return read(&replica, now)
        case .feed, .evidence:
            guard replica.feedOrigin != nil else {
                return mayRead ? read(&replica, now) : .unavailable(.undecided)
            }
        case .attemptOfCall: break
        }
        if hadPeriodEnded == nil, case .feed(let range) = query {
            hadPeriodEnded = range.hasEnded(in: replica.machine)
        }
        awaitsSignatures = false
        switch scan(&replica) {
        case .needsChunk: return nil
        case .needsCheckpoint(let size):
            awaitsSignatures = true
            let maxHold = deadline?.timeLeft(at: now)
            return replica.awaitCheckpoint(
                covering: size,
                context: context,
                maxHold: maxHold,
                at: now
            )
                ? nil : .unavailable(.overloaded)
        case .needsTurn:
            replica.resumeInNextTurn(context)
            return nil
        case .needs(let key):
            return replica.makeAvailable(
                key,
                context: context,
                maxHold: deadline?.timeLeft(at: now),
                at: now
            ) == .refused
                ? .unavailable(.overloaded) : nil
        case .done(let reply) where isCurrent || isFinal(reply): return reply
        case .done(let reply):
            // Such a reply need not wait for a quorum that is known to be lost.
            if mayBeOutdated(reply, in: replica.machine),
                !mayRead || replica.isWithoutQuorum(at: now)
            {
                return reply
            }
            return mayRead ? read(&replica, now) : .unavailable(.undecided)
        }
    }

    package mutating func resume(
        _ event: RequestHandler.Event,
        _ replica: inout ReplicaNode,
        at now: Instant
    )
        -> QueryReply?
    {
        switch event {
        case .loaded(isReady: false):
            if awaitsSignatures { return .unavailable(.undecided) }
            return .unavailable(
                deadline?.timeLeft(at: now) == .zero ? .stillReading : .recordUnread
            )
        case .loaded: break
        case .chunkRead(let chunk):
            guard case .disputes(let scan) = work else { return nil }
            guard scan.take(chunk, &replica) else { return .unavailable(.recordUnread) }
            if deadline?.timeLeft(at: now) == .zero { return .unavailable(.stillReading) }
        case .read(let isReady):
            isCurrent = isReady
            restart()
        case .completed, .checked, .timePassed: return nil
        }
        return start(&replica, at: now)
    }

    private mutating func restart() {
        switch query {
        case .feed(let range): work = .feed(FeedScan(range))
        case .attempts(let filter, let cursor, let limit, let flows):
            work = .attempts(AttemptScan(filter, cursor: cursor, limit: limit, flows: flows))
        case .evidence(let query): work = .evidence(EvidenceScan(query))
        case .summary(let summary): work = .summary(SummaryScan(summary))
        case .disputes(let since, let cursor, let limit, let flows):
            work = .disputes(DisputeScan(since: since, cursor: cursor, limit: limit, flows: flows))
        case .subject(let subject, let time, let callsPerNumber):
            work = .subject(SubjectScan(subject, at: time, callsPerNumber: callsPerNumber))
        case .attemptOfCall: break
        }
    }

    private mutating func read(_ replica: inout ReplicaNode, _ now: Instant) -> QueryReply? {
        hasTriedRead = true
        guard !replica.isCutOffByDisk else {
            return resume(.read(isReady: false), &replica, at: now)
        }
        let limit = [maxHold, deadline?.timeLeft(at: now)].compactMap { $0 }.min()
        replica.beginRead(context: context, maxHold: limit, at: now)
        return nil
    }

    private mutating func scan(_ replica: inout ReplicaNode) -> Scan {
        if case .disputes(let scan) = work { return scan.run(context: context, &replica) }
        guard case .evidence(var scan) = work else { return self.scan(replica.machine) }
        defer { work = .evidence(scan) }
        return scan.run(replica, isCurrent: isCurrent)
    }

    private mutating func scan(_ machine: borrowing StateMachine) -> Scan {
        switch (work, query) {
        case (.feed(var scan), _):
            defer { work = .feed(scan) }
            return scan.run(machine)
        case (.attempts(let scan), _): return scan.run(machine)
        case (.summary(let scan), _): return scan.run(machine)
        case (.subject(var scan), _):
            defer { work = .subject(scan) }
            return scan.run(machine)
        case (_, .attemptOfCall(let call, _)):
            if machine.isUnloaded(.call(call)) { return .needs(.call(call)) }
            return .done(.attemptOfCall(machine.attemptIDs(ofCall: call).first))
        case (_, .feed), (_, .attempts), (_, .disputes), (_, .evidence), (_, .summary),
            (_, .subject):
            fatalError("invariant broken: a query without its scan")
        }
    }

    /// Whether a reply misleads nobody if it comes from an outdated state.
    ///
    /// A reader of the feed gets the missing items with its next request. A period's reader would take the page for the whole.
    private func mayBeOutdated(_ reply: QueryReply, in machine: borrowing StateMachine) -> Bool {
        switch (reply, query) {
        case (.feed, .feed(let range)): range.until == nil && range.hasBegun(in: machine)
        case (.evidence(.checkpoint), _), (.evidence(.keys), _): true
        default: false
        }
    }

    /// Whether later entries cannot change a reply.
    private func isFinal(_ reply: QueryReply) -> Bool {
        switch (reply, query) {
        case (.feed(let items, _), .feed(let range)):
            range.before != nil || !range.isDescending && items.count == range.limit
                || hadPeriodEnded == true
        case (.evidence(.file), _), (.evidence(.consistency), _),
            (.evidence(.obstacle(.noOwnKeys)), _):
            true
        case (.attemptOfCall(.some), .attemptOfCall(_, let mayBeStale)): mayBeStale
        case (.forgotten, _), (.unavailable, _), (.summary, _): true
        default: false
        }
    }
}
