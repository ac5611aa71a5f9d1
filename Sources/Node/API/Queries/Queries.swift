import Configuration
import HTTP
import Providers
import Raft
import Replica
import Requests
import Telemetry
import Verification

/// Runs searches, feeds, summaries, evidence, unlocks and erasures through their reads and commits.
struct Queries {
    var readers: Readers
    /// A subject's record has its opens, but only the settings say how many are allowed.
    var flows: [FlowSettings]
    /// The same for the calls to one number; `nil` if this node places none.
    var callsPerNumber: FlowLimits.Window?
    private var erasures: Erasures
    private let keys: AttemptKeys
    private let audit: AuditLog
    private let connections: any Connections
    private let requestID: RequestID
    private let longestWait: Duration

    init(
        _ configuration: NodeConfiguration,
        _ secrets: Secrets,
        _ connections: any Connections,
        _ metrics: RequestMetrics,
        _ log: Log
    ) {
        (keys, audit) = (AttemptKeys(secrets.digestKey), AuditLog(log))
        (requestID, longestWait) = (
            configuration.unnumberedRequest, configuration.timers.requestHold
        )
        self.connections = connections
        flows = configuration.flows
        callsPerNumber = configuration.dialing?.maxCalls
        readers = Readers(configuration, connections, metrics)
        erasures = Erasures(requestID: requestID, audit: audit)
    }

    func firstStep(
        of request: Request,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        at clocks: Clocks
    ) throws(Problem)
        -> QueryStep
    {
        func evidence(_ query: EvidenceQuery) -> QueryStep {
            // The route without a token must not let anybody hold connections for long.
            .read(
                .evidence(query),
                for: .evidence,
                maxWait: exchange.client == nil ? .seconds(1) : nil
            )
        }
        let route = exchange.route
        if let stream = route.kind.stream {
            return readers.firstStep(try FeedRequest(request, for: stream), exchange)
        }
        switch route.kind {
        case .evidence: return evidence(.file(route.attempt, flows: exchange.flows))
        case .checkpoint: return evidence(.checkpoint)
        case .checkpointKeys: return evidence(.keys)
        case .consistency: return evidence(try EvidenceQuery(consistency: request))
        case .summary:
            let summary = try SummaryBody.read(request, in: exchange.flows, at: clocks.cluster)
            return .read(.summary(summary), for: .summary)
        case .findAttempts:
            let search = try AttemptSearch(query: request.query)
            return .read(
                search.query(in: exchange.flows, replica.machine, at: clocks.cluster),
                for: .search(search)
            )
        default: try exchange.requireAllFlows()
        }
        switch route.kind {
        case .showSubject:
            let subject = try Subject.text(inPath: route.name)
            let query = Query.subject(subject, at: clocks.log, callsPerNumber: callsPerNumber)
            return .read(query, for: .subject(subject))
        case .unlockSubject:
            let subject = try Subject.text(inPath: route.name)
            return .read(.subject(subject, at: clocks.log), for: .unlock(subject))
        case .eraseSubject: return erasures.firstStep(subject: try Subject.text(inPath: route.name))
        case .confirmClock:
            let date = try ClockBody.read(request, at: clocks.cluster)
            try ClockBody.checkLeap(to: date, request, replica.machine)
            return .commit(.clock(.confirm(date, request: requestID)), for: .clock(date))
        case .eraseAttempt: return erasures.firstStep(attempt: route.attempt)
        default: fatalError("invariant broken: \(route.kind) is no query")
        }
    }

    static func firstStep(atFixedURL platform: PlatformCallback, shouldMove: Bool, hasQuorum: Bool)
        -> QueryStep
    {
        if platform.received.isIgnored, let acknowledgement = platform.acknowledgement {
            return .respond(acknowledgement)
        }
        if let attempt = platform.received.failedAttempt { return .foundAttempt(attempt) }
        // Without a quorum, the call may belong to an attempt that this node does not know yet.
        return shouldMove ? .holdCall(.undecided) : findAttempt(of: platform, hasQuorum: hasQuorum)
    }

    /// A status callback can be queued without a quorum, so it may then use the attempt that this node knows.
    private static func findAttempt(of platform: PlatformCallback, hasQuorum: Bool) -> QueryStep {
        let mayBeStale = !platform.received.wantsDocument && !hasQuorum
        return .read(
            .attemptOfCall(platform.received.call, mayBeStale: mayBeStale),
            for: .attemptOfCall(mayBeStale: mayBeStale),
            // The request may wait once more, and all waits must fit the platform's timeout.
            maxWait: platform.provider.traits.maxHold / 4
        )
    }

    /// Starts reads and commits, and returns the first step that is neither.
    mutating func run(
        _ step: QueryStep,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) throws(Problem) -> QueryStep {
        switch step {
        case .read(let query, let purpose, let isCurrent, let maxWait):
            var handler = QueryHandler(
                query,
                context: exchange.context,
                isCurrent: isCurrent,
                maxHold: maxWait,
                deadline: exchange.deadline(within: longestWait)
            )
            if let reply = handler.start(&replica, at: clocks.now) {
                return try run(
                    next(after: reply, purpose, exchange, replica, clocks),
                    exchange,
                    &replica,
                    at: clocks
                )
            }
            exchange.wait = .query(handler, purpose)
        case .commit(let command, let purpose):
            try exchange.submit(command, to: &replica, at: clocks.now)
            exchange.wait = .commit(purpose)
        default: return step
        }
        return .wait
    }

    mutating func resume(
        _ exchange: Exchange,
        _ event: RequestHandler.Event,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) throws(Problem) -> QueryStep {
        switch (exchange.wait, event) {
        case (.query(var handler, let purpose), _):
            exchange.wait = .nothing
            if let reply = handler.resume(event, &replica, at: clocks.now) {
                return try next(after: reply, purpose, exchange, replica, clocks)
            }
            exchange.wait = .query(handler, purpose)
            return .wait
        case (.commit(.subject(let subject, _, let liftsFraudLock)), .completed(.applied)):
            return .read(
                .subject(subject, at: clocks.log),
                for: .subject(subject, isUnlocked: true, liftsFraudLock: liftsFraudLock),
                isCurrent: true
            )
        case (.commit(.erasure(let phase)), .completed(.applied(let applied))):
            exchange.wait = .nothing
            return try erasures.next(after: applied, phase, exchange, replica, at: clocks.now)
        case (.commit(.clock(let date)), .completed(.applied)):
            return .respond(.json(ClockBody.bytes(confirmed: date)))
        case (.commit, .completed): throw Problem(.undecided, replica)
        default: return .wait
        }
    }

    mutating func takeFinishedErasures(_ replica: borrowing ReplicaNode, at time: Instant) -> [(
        Exchange, Response
    )] {
        erasures.takeFinished(replica, at: time)
    }

    private mutating func next(
        after reply: QueryReply,
        _ purpose: QueryPurpose,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        _ clocks: Clocks
    ) throws(Problem) -> QueryStep {
        let calendar = replica.machine.calendar
        switch (purpose, reply) {
        case (.page(let feed), _):
            return try readers.page(reply, for: feed, exchange, replica, at: clocks.now)
        case (.stream(let stream), _):
            return readers.events(reply, of: stream, exchange, replica, at: clocks.now)
        case (.erasure(let phase), _):
            return try erasures.next(after: reply, phase, exchange, replica)
        case (.search(let search), .attempts(let views, let next)):
            return .respond(
                .json(
                    AttemptBody.page(
                        views.map { calendar.dated($0) },
                        next: next.map(search.encode),
                        keys: keys
                    )
                )
            )
        case (.unlock(let subject), .subject(let view)):
            // A client that gave up may have unlocked at another node, and this one would then end a newer lock.
            guard !connections.hasClientLeft(exchange.context) else { throw .unlockWithoutClient }
            var unlock = Unlock(subject: subject, request: requestID)
            if replica.machine.takesUnlockKeys, let headers = exchange.request?.headers {
                unlock.key = BodyReader.unlockKey(headers)
            }
            guard unlock.key.map(view.unlockKeys.contains) != true else {
                return try next(after: reply, .subject(subject), exchange, replica, clocks)
            }
            return .commit(
                .unlock(unlock),
                for: .subject(subject, liftsFraudLock: view.locks.contains { $0.cause == .fraud })
            )
        case (.subject(let subject, let isUnlocked, let liftsFraudLock), .subject(var view)):
            view.locks = view.locks.map(calendar.dated)
            view.dialLimitUntil = view.dialLimitUntil.map(calendar.date(of:))
            if isUnlocked {
                audit.subjectUnlocked(
                    newestAttempt: view.newestAttempt,
                    liftsFraudLock: liftsFraudLock,
                    by: exchange.client?.name
                )
            }
            let limits = flows.compactMap { flow in
                flow.protections.limits.maxAttempts.flatMap {
                    view.refusedUntil(in: flow.name, by: $0, at: clocks.log)
                }
                .map { (flow: flow.name, until: calendar.date(of: $0)) }
            }
            return .respond(
                .json(
                    Subject.body(
                        subject,
                        view,
                        attemptLimits: limits,
                        liftsFraudLock: liftsFraudLock
                    )
                )
            )
        case (.summary, .summary(let summary)):
            return .respond(.json(try SummaryBody.bytes(summary)))
        case (.evidence, .evidence(let reply)): return .respond(try EvidenceBody.response(reply))
        case (.evidence, .beyondEnd(let count)):
            throw .invalid(field: "to", "is beyond the end of the feed, which has \(count) items")
        case (.attemptOfCall, .attemptOfCall(let attempt)): return .foundAttempt(attempt)
        // Only an operator ends a quarantine, so the platform's next URL serves the call sooner.
        case (.attemptOfCall, .unavailable(.notServing))
        where replica.quarantine != nil && !replica.isRebuilding:
            throw Problem(.notServing, replica)
        case (.attemptOfCall, .needsUpgrade): return .holdCall(.belowFloor)
        case (.attemptOfCall(let mayBeStale), .unavailable(let reason)):
            guard let platform = exchange.platform, !platform.received.wantsDocument, !mayBeStale
            else { return .holdCall(reason) }
            return Self.findAttempt(of: platform, hasQuorum: false)
        default: throw Problem(failed: reply, replica)
        }
    }
}

extension Exchange {
    /// Proposes an operator's command; its result comes under this exchange's context.
    func submit(_ command: Command, to replica: inout ReplicaNode, at now: Instant)
        throws(Problem)
    {
        guard replica.isServing else { throw Problem(.notServing, replica) }
        guard replica.machine.level >= command.level else {
            throw .upgradeNotFinished(max(command.level, .floor))
        }
        guard case .taken = replica.submit(command, context: context, heldSince: startedAt, at: now)
        else { throw .overloaded(retryAfter: 1) }
    }
}
