package import Configuration
import HTTP
import Providers
import Raft
import Replica
import Requests
import Telemetry
package import Verification

/// Decides which operation an authenticated request asks for on its attempt.
struct OperationReader {
    private let configuration: NodeConfiguration
    private let bodies: BodyReader
    var usableCheckers: [String]
    private let signingKey: String?
    /// In the order of preference, each with the flows that its calls can serve.
    private let carriers: [(settings: CarrierSettings, flows: FlowFilter)]
    private let metrics: RequestMetrics
    private let log: Log
    private var salts: SaltSource
    private let flows: ConfiguredFlows

    init(
        _ configuration: NodeConfiguration,
        _ secrets: Secrets,
        _ metrics: RequestMetrics,
        _ log: Log,
        random: @escaping (Int) -> [UInt8]
    ) {
        (self.configuration, self.metrics, self.log, salts) = (
            configuration, metrics, log, SaltSource(random)
        )
        usableCheckers = configuration.checkers.map(\.name)
        carriers = (configuration.dialing?.carriers ?? []).map { ($0, secrets.flows(of: $0)) }
        signingKey =
            ProofSigner(issuer: configuration.cluster, seeds: secrets.signingKeys).currentKey
        let (flows, allowed) = (ConfiguredFlows(configuration), configuration.allowedTargets)
        self.flows = flows
        bodies = BodyReader(
            flow: { flows[$0 ?? FlowSettings.unnamed] },
            allowsTarget: { allowed.refusal(of: $0) == nil },
            keys: AttemptKeys(secrets.digestKey)
        )
    }

    /// The attempt's record must be loaded; the result is `nil` for a callback that is only acknowledged.
    mutating func read(
        _ request: Request,
        about attempt: AttemptID,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) throws(Problem) -> RequestHandler.Operation? {
        if let platform = exchange.platform {
            return callback(platform, attempt, &replica, clocks)
        }
        return switch exchange.route.kind {
        case .openAttempt: try opening(attempt, request, exchange, replica, clocks)
        case .callback: try reporting(attempt, request, exchange, replica, clocks)
        case .dial: try redial(attempt, request, exchange, replica, clocks)
        case .timeline: .timeline(isLocal: try ReadConsistency(query: request.query) == .local)
        case .showAttempt: .attempt(isLocal: try ReadConsistency(query: request.query) == .local)
        default: fatalError("invariant broken: \(exchange.route.kind) has no operation")
        }
    }

    /// Whether a platform's request is a repeat, which gets its first response and changes nothing.
    func isRecorded(
        _ platform: PlatformCallback,
        in attempt: AttemptID,
        _ machine: borrowing StateMachine,
        at wall: WallTime
    ) -> Bool {
        var callback = incoming(platform, for: attempt, at: wall)
        callback.prepare(in: machine, flow: machine.flow(of: attempt))
        return machine.knownAnswer(to: callback.command) != nil
    }

    /// The callback that a hold's URL repeats; `nil` while the call's attempt is unknown.
    func heldCallback(_ exchange: Exchange, at wall: WallTime) -> IncomingCallback? {
        guard let platform = exchange.platform, let attempt = exchange.attempt else { return nil }
        return exchange.attemptRequest?.handler.incoming
            ?? incoming(platform, for: attempt, at: wall)
    }

    private func incoming(_ platform: PlatformCallback, for attempt: AttemptID, at wall: WallTime)
        -> IncomingCallback
    {
        platform.incoming(
            for: attempt,
            origin: configuration.origin(at: wall),
            hasChecker: !configuration.checkers.isEmpty,
            checkers: usableCheckers
        )
    }

    private func callback(
        _ platform: PlatformCallback,
        _ attempt: AttemptID,
        _ replica: inout ReplicaNode,
        _ clocks: Clocks
    ) -> RequestHandler.Operation? {
        if platform.received.isIgnored, platform.acknowledgement != nil { return nil }
        if let field = platform.received.unreadableField {
            let call = replica.isErased(attempt) ? "-" : platform.received.call
            metrics.malformed += 1
            log.warning(
                "http",
                "a live call's request could not be read and was not recorded; the call is told its current step",
                [
                    "attempt": .text(attempt.text), "call": .text(call),
                    "field": .text(field),
                ]
            )
        }
        return .callback(incoming(platform, for: attempt, at: clocks.wall))
    }

    private func mustCatchUp(
        _ doubt: RequestHandler.Doubt,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode
    ) -> Bool {
        exchange.attemptRequest?.handler.mustCatchUp(doubt, replica) == true
    }

    private mutating func opening(
        _ attempt: AttemptID,
        _ request: Request,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        _ clocks: Clocks
    ) throws(Problem)
        -> RequestHandler.Operation
    {
        var origin = configuration.origin(at: clocks.wall)
        origin.client = exchange.client?.name
        if let repeated = try repeatedOpen(attempt, request, origin, exchange, replica) {
            return repeated
        }
        do throws(Problem) {
            var opening = try bodies.open(
                attempt,
                request,
                origin: origin,
                signingKey: signingKey,
                salt: salts.next()
            )
            if !opening.namesFlow {
                guard exchange.flows.allows(FlowSettings.unnamed) else {
                    throw Problem.forbiddenDefaultFlow.audited(as: .otherFlow)
                }
                if configuration.hasOnlyNamedFlows { opening.open.stated.insert(.missingFlow) }
            }
            opening.open.guessLimit = configuration.guessLimit
            opening.open.isClientLimited = exchange.flows.isLimited
            if let callee = opening.dial {
                try exchange.client?.require(.dial)
                try callee.checkNumberingPlan()
                guard
                    let terms = try dialTerms(
                        for: callee,
                        in: opening.flow.name,
                        exchange,
                        replica
                    )
                else {
                    return .catchUp
                }
                opening.open.dial = FirstDial(
                    to: bodies.keys.destination(
                        callee,
                        of: attempt,
                        opening.open.salt,
                        in: opening.flow
                    ),
                    terms
                )
            }
            let isUpgraded = opening.flow.level <= replica.machine.level
            let flow =
                (isUpgraded ? nil : flows[opening.flow.name]?.atFloor(opening.flow)) ?? opening.flow
            return .open(IncomingOpen(opening.open, of: flow))
        } catch {
            guard let doubt = error.doubt, mustCatchUp(doubt, exchange, replica) else {
                throw error
            }
            return .catchUp
        }
    }

    /// Reads a callback of the JSON API.
    private func reporting(
        _ attempt: AttemptID,
        _ request: Request,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        _ clocks: Clocks
    ) throws(Problem)
        -> RequestHandler.Operation
    {
        var (callback, digits, isEmptyEntry) = try bodies.callback(
            attempt,
            request,
            origin: configuration.origin(at: clocks.wall)
        )
        let opener = try exchange.client?.authorize(callback.event)
        if callback.reason != nil {
            // Only the attempt's own level tells whether the reason can be recorded.
            guard let flow = replica.machine.flow(of: attempt) else { return .awaitAttempt }
            guard flow.takesReasons else { throw .reasonNeedsUpgrade }
        }
        callback.origin.client = exchange.client?.name
        let unterminated = bodies.withoutTerminator(callback, digits: digits)
        let hint: IncomingCallback.PINHint = configuration.checkers.isEmpty ? .none : .hasChecker
        var incoming = IncomingCallback(
            callback,
            digits: digits?.bytes,
            hint: hint,
            checkers: usableCheckers
        )
        incoming.requiredOpener = opener
        incoming.isEmptyEntry = isEmptyEntry
        if let unterminated { incoming.offer(unterminated: unterminated) }
        if exchange.client?.mayReadOutCodes != true { incoming.withholdShape() }
        return .callback(incoming)
    }

    /// Reads a request for another call.
    private func redial(
        _ attempt: AttemptID,
        _ request: Request,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode,
        _ clocks: Clocks
    ) throws(Problem)
        -> RequestHandler.Operation
    {
        guard let key = try BodyReader.idempotencyKey(request.headers) else {
            throw .invalid(
                field: "Idempotency-Key",
                "is required, so that a repeat does not ring again; a placeholder, such as undefined, counts as none"
            )
        }
        _ = try StrictObject(FormBody.parse(request), members: [])
        var origin = configuration.origin(at: clocks.wall)
        origin.client = exchange.client?.name
        // A repeat is answered from the local state, whatever the configuration says by now.
        if replica.machine.dial(of: attempt, key: key.text) != nil {
            return .dial(key: key.text, DialSettings().terms(feedOrigin: 0), origin)
        }
        let view = replica.machine.attempt(attempt)
        let callee = view?.callee(keys: bodies.keys)
        guard
            let terms = try dialTerms(for: callee, in: view?.flow ?? "", exchange, replica)
        else {
            return .catchUp
        }
        return .dial(key: key.text, terms, origin)
    }

    /// - Returns: `nil` if this node has to catch up first.
    private func dialTerms(
        for callee: Callee?,
        in flow: String,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode
    ) throws(Problem) -> DialTerms? {
        guard let settings = configuration.dialing else {
            throw .destinationNotAllowed(
                field: "dial",
                "this node's configuration has no dialing section"
            )
        }
        if let problem = callee.flatMap(settings.problem) { throw problem }
        let serving = carriers.filter { callee.map($0.settings.serves) == true }
        let carrier = serving.first { $0.flows.allows(flow) }?.settings
        if carrier == nil, let platform = serving.first?.settings.provider {
            throw .destinationNotAllowed(
                field: "dial",
                "the call's callbacks would be refused, because the flows of providers.\(platform) lack this one"
            )
        }
        if let origin = replica.feedOrigin {
            return settings.terms(feedOrigin: origin, carrier: carrier)
        }
        if mustCatchUp(.noFeedOrigin, exchange, replica) { return nil }
        throw Problem(.undecided, replica)
    }

    /// The open, if it repeats a known one: its flow, targets or signing key may have left the configuration since.
    ///
    /// The handler answers it from the local state, so these unchecked values never reach the log.
    private mutating func repeatedOpen(
        _ attempt: AttemptID,
        _ request: Request,
        _ origin: Origin,
        _ exchange: Exchange,
        _ replica: borrowing ReplicaNode
    ) throws(Problem) -> RequestHandler.Operation? {
        guard let flow = replica.machine.flow(of: attempt) else { return nil }
        let reader = BodyReader(
            flow: {
                ($0 ?? FlowSettings.unnamed).utf8.elementsEqual(flow.name.utf8)
                    ? ConfiguredFlow(definition: flow, targets: []) : nil
            },
            allowsTarget: { _ in true },
            keys: bodies.keys
        )
        let read = try? reader.open(
            attempt,
            request,
            origin: origin,
            signingKey: "",
            isRepeat: true
        )
        guard var opening = read else { return nil }
        if let callee = opening.dial {
            try exchange.client?.require(.dial)
            opening.open.dial = FirstDial(
                to: bodies.keys.destination(callee, of: attempt, salts.next(), in: flow),
                DialSettings().terms(feedOrigin: 0)
            )
        }
        let open = IncomingOpen(opening.open, of: flow)
        return replica.machine.knownAnswer(to: open.command) == nil ? nil : .open(open)
    }
}

extension NodeConfiguration {
    /// Where and when a request came; the replica numbers it when it takes it.
    package func origin(at wall: WallTime) -> Origin {
        Origin(node: node.number, region: region, receivedAt: wall, request: unnumberedRequest)
    }

    package var unnumberedRequest: RequestID {
        RequestID(node: node.number, incarnation: 0, sequence: 0)
    }
}
