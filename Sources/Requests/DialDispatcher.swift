package import Raft
package import Replica
package import Verification

/// Decides which requests this node sends to carriers, and commits their results; it performs no I/O.
///
/// The leader claims a dial in the log, and sends it once it has applied its own claim. Claims are remembered only in
/// memory, and forgotten as they are used. So nothing sends a dial twice: to a new leader or process it is `unknown`.
package struct DialDispatcher {
    package struct Carrier: Sendable {
        package let name: String
        fileprivate let interval: Duration

        package init(name: String, callsPerSecond: Int) {
            (self.name, interval) = (name, .seconds(1) / callsPerSecond)
        }
    }

    /// A request to send; it needs one `finish`.
    package struct Order: Sendable {
        package let id: UInt64
        /// An index into the dispatcher's carriers.
        package let carrier: Int
        package let pending: PendingDial
        /// No carrier is left after this one, but time is.
        fileprivate let mayRetry: Bool
    }

    package enum Outcome: Hashable, Sendable {
        case placed(call: String?)
        /// The carrier certainly made no call, and another one may.
        case declined
        /// The destination is invalid or blocked; another carrier would only bypass that.
        case blocked
        case unknown
    }

    /// Requests that one carrier may have open, with the claims for them.
    package static let maxInFlight = 64
    package static let requestTimeout = Duration.seconds(10)
    /// A claim older than this is not used, so that its request ends before the dial is taken for unknown.
    private static let claimSeconds: UInt32 = 5
    /// After this time a claim's sender is taken for dead.
    private static let abandonSeconds: UInt32 = 18
    /// How long a dial without a route waits for a reload that its receiving node has had already.
    private static let rolloutSeconds: UInt32 = 10
    /// For commands that the state does not show yet.
    private static let retryInterval = Duration.seconds(3)
    private static let scanInterval = Duration.milliseconds(250)

    private typealias Key = DialBacklog.Key

    /// What this node has done about one pending dial.
    private struct Progress {
        /// The carriers that may take it, in order of preference.
        let route: [Int]
        /// Another leader had claimed it, so it takes none of this node's connections.
        var isInherited = false
        /// The routes have changed while it was claimed.
        var hasOldRoute = false
        /// Submitted and not used.
        var claims: [RequestID] = []
        var result: DialCommand.Action?
        var nextCommandAt = Instant(nanoseconds: 0)
    }

    private var carriers: [Carrier]
    private let context: UInt64
    private var paces: [DialPace]
    /// By name, so that it outlasts a change of the carrier's settings.
    private var health: [String: CarrierHealth] = [:]
    /// Only the leader has one.
    private var backlog: DialBacklog?
    /// The dials that have left the backlog.
    private var progress: [Key: Progress] = [:]
    private var inFlight: [UInt64: (order: Order, route: [Int])] = [:]
    /// The carriers that this node leaves to the next leader.
    private var deferred: [Int] = []
    private var results: [(Key, DialCommand.Action)] = []
    private var needsRouting = false
    private var lastID: UInt64 = 0
    private var seenChanges: UInt64?
    /// A turn is due then.
    package private(set) var deadline = Instant.distantFuture

    /// Commands complete under `context`, and need no handling.
    package init(carriers: [Carrier], context: UInt64) {
        (self.carriers, self.context) = (carriers, context)
        paces = carriers.map { DialPace(interval: $0.interval) }
    }

    /// Call it when `route` has changed; earlier carriers keep their indexes, and finish the dials that they have.
    package mutating func reconfigure(adding more: [Carrier]) {
        carriers += more
        paces += more.map { DialPace(interval: $0.interval) }
        (needsRouting, seenChanges) = (true, nil)
    }

    /// Whether the carrier's circuit breaker is open.
    package func isFailing(_ carrier: String) -> Bool {
        health[carrier]?.status ?? .working != .working
    }

    /// While another voter is about to take over, a dial waits for it if this node reaches none of its carriers.
    package mutating func follow(_ carriers: [Reachability], _ replica: borrowing ReplicaNode) {
        deferred = replica.isOutranked ? carriers.indices.filter { carriers[$0].isUnreachable } : []
    }

    /// Gives back the claim of a request of which no byte was sent, if the next leader should have the dial.
    ///
    /// - Returns: false if the request still needs its `finish`.
    package mutating func release(_ id: UInt64) -> Bool {
        guard let (order, route) = inFlight[id], route.allSatisfy(deferred.contains) else {
            return false
        }
        inFlight[id] = nil
        record(.notSent, of: order, detail: "")
        return true
    }

    /// Whether a claim is still to be used, or a result to come or to be committed.
    package var isBusy: Bool {
        !inFlight.isEmpty || !results.isEmpty
            || progress.values.contains { $0.result != nil || !$0.claims.isEmpty }
    }

    package func isDue(_ replica: borrowing ReplicaNode, at now: Instant) -> Bool {
        now >= deadline || seenChanges != replica.machine.dialChanges.count
    }

    /// Call it before each turn of the replica, if it `isDue`.
    ///
    /// `origin` is this node's, `route` gives the carriers that serve a dial's number, and `mayClaim` is false
    /// while the node is stopping.
    package mutating func turn(
        _ replica: inout ReplicaNode,
        origin: Origin,
        at now: Instant,
        mayClaim: Bool = true,
        route: (PendingDial) -> [Int]
    ) -> [Order] {
        guard replica.isServing else {
            deadline = .distantFuture
            (seenChanges, backlog) = (nil, nil)
            return []
        }
        seenChanges = replica.machine.dialChanges.count
        for (key, result) in results where !replica.isErased(key.attempt) {
            submit(result, for: key, origin, &replica, now)
            progress[key]?.result = result
            progress[key]?.nextCommandAt = now.advanced(by: Self.retryInterval)
        }
        results = []
        deadline =
            replica.machine.hasPendingDials ? now.advanced(by: Self.scanInterval) : .distantFuture
        updateHealth(in: replica.machine, at: now)
        if health.values.contains(where: \.isWatching) {
            deadline = now.advanced(by: Self.scanInterval)
        }
        if needsRouting { forgetRoutes(in: replica.machine) }
        let pending = current(
            in: replica.machine,
            isLeader: replica.isCurrentLeader,
            at: now,
            route
        )
        var load = [Int](repeating: 0, count: carriers.count)
        for (order, _) in inFlight.values { load[order.carrier] += 1 }
        var orders: [Order] = []
        for dial in pending {
            let key = Key(dial)
            guard var own = progress[key] else { continue }
            defer { progress[key] = own }
            let time = replica.logTime(at: now, wall: origin.receivedAt)
            guard let time = time.map({ max($0, replica.machine.time) }) else { continue }
            if let carrier = own.route.first, !own.claims.isEmpty { load[carrier] += 1 }
            if let order = send(dial, &own, at: time, now) { orders.append(order) }
            guard now >= own.nextCommandAt else { continue }
            if own.result != nil,
                dial.dial.claim == nil || own.result?.claim != dial.dial.claim?.request
            {
                (own.result, own.nextCommandAt) = (nil, now.advanced(by: dial.retryDelay(at: time)))
                if own.hasOldRoute { needsRouting = true }
                continue
            }
            let mayLead = replica.isCurrentLeader && mayClaim
            let action =
                own.result
                ?? (mayLead
                    ? nextStep(dial, own, load, replica.machine.feed.origin, at: time, now) : nil)
            guard let action else { continue }
            let request = submit(action, for: key, origin, &replica, now)
            own.nextCommandAt = now.advanced(by: Self.retryInterval)
            if case .claim = action, let request, let carrier = own.route.first {
                own.claims.append(request)
                load[carrier] += 1
            }
        }
        return orders
    }

    private mutating func updateHealth(in machine: borrowing StateMachine, at now: Instant) {
        for (name, before) in health {
            health[name]?.update(at: now) { machine.result(ofDial: $0.dial, of: $0.attempt) }
            if health[name]?.status != before.status { needsRouting = true }
        }
    }

    /// Routes the dials again that still wait for a claim.
    private mutating func forgetRoutes(in machine: borrowing StateMachine) {
        (backlog, needsRouting) = (nil, false)
        for (key, own) in progress {
            if own.claims.isEmpty, machine.pendingDial(of: key.attempt)?.dial.claim == nil {
                progress[key] = nil
            } else {
                progress[key]?.hasOldRoute = true
            }
        }
    }

    /// Returns the dials that need attention, oldest first.
    private mutating func current(
        in machine: borrowing StateMachine,
        isLeader: Bool,
        at now: Instant,
        _ route: (PendingDial) -> [Int]
    ) -> [PendingDial] {
        for key in progress.keys where machine.pendingDial(of: key.attempt).map(Key.init) != key {
            progress[key] = nil
        }
        if isLeader { admit(from: machine, at: now, route) } else { backlog = nil }
        var pending: [PendingDial] = []
        for key in progress.keys {
            if let dial = machine.pendingDial(of: key.attempt) { pending.append(dial) }
        }
        // Retries go last, so that numbers which the carrier keeps refusing hold up no others.
        func order(_ one: PendingDial) -> (Int, EntryIndex) {
            (one.dial.claim == nil && !one.dial.detail.isEmpty ? 1 : 0, one.askedAt)
        }
        return pending.sorted { order($0) < order($1) }
    }

    /// Queues new dials, and takes as many from each carrier's queue as it may have open.
    private mutating func admit(
        from machine: borrowing StateMachine,
        at now: Instant,
        _ route: (PendingDial) -> [Int]
    ) {
        var backlog = self.backlog.take() ?? DialBacklog(carriers: carriers.count)
        for dial in backlog.changes(in: machine) where progress[Key(dial)] == nil {
            let ranks = carriers.map { health[$0.name]?.rank(at: now) ?? .working }
            let ranked = route(dial).sorted { ranks[$0] < ranks[$1] }
            let route = dial.route(among: ranked) { carriers[$0].name }
            if route.isEmpty || dial.dial.claim != nil {
                progress[Key(dial)] = Progress(route: route, isInherited: true)
            } else {
                if backlog.append(Key(dial), route: route) {
                    health[carriers[route[0]].name]?.noteChosen(at: now)
                }
            }
        }
        for carrier in carriers.indices {
            var room =
                Self.maxInFlight
                - progress.values.count { $0.route.first == carrier && !$0.isInherited }
            while room > 0, let (key, route) = backlog.popFirst(of: carrier) {
                guard machine.pendingDial(of: key.attempt).map(Key.init) == key else { continue }
                progress[key] = Progress(route: route)
                room -= 1
            }
        }
        self.backlog = backlog
    }

    /// Uses this node's claim, if the log has it.
    private mutating func send(
        _ pending: PendingDial,
        _ own: inout Progress,
        at time: LogTime,
        _ now: Instant
    ) -> Order? {
        guard let claim = pending.dial.claim else { return nil }
        guard own.claims.contains(claim.request), let carrier = own.route.first else {
            own.claims = []
            return nil
        }
        guard time < claim.time.advanced(bySeconds: Self.claimSeconds) else {
            own.result = .finish(
                dial: pending.dial.number,
                claim: claim.request,
                .notSent,
                detail: ""
            )
            (own.claims, own.nextCommandAt) = ([], now)
            return nil
        }
        guard now >= paces[carrier].nextSendAt else {
            deadline = min(deadline, paces[carrier].nextSendAt)
            return nil
        }
        paces[carrier].sent(at: now)
        own.claims = []
        lastID += 1
        let mayRetry = own.route.count == 1 && pending.hasTimeToRetry(at: time)
        let order = Order(id: lastID, carrier: carrier, pending: pending, mayRetry: mayRetry)
        inFlight[order.id] = (order, own.route)
        return order
    }

    /// What the leader commits next about a dial, if anything.
    private mutating func nextStep(
        _ pending: PendingDial,
        _ own: Progress,
        _ load: [Int],
        _ feedOrigin: UInt64?,
        at time: LogTime,
        _ now: Instant
    ) -> DialCommand.Action? {
        let dial = pending.dial
        func finish(_ result: DialResult, _ detail: String) -> DialCommand.Action {
            .finish(dial: dial.number, claim: dial.claim?.request, result, detail: detail)
        }
        guard let feedOrigin else { return nil }
        guard dial.terms.feedOrigin == feedOrigin else {
            return finish(.unknown, "asked for before a restore")
        }
        if let claim = dial.claim {
            return time >= claim.time.advanced(bySeconds: Self.abandonSeconds)
                ? finish(.unknown, "its sender has not reported") : nil
        }
        guard let carrier = own.route.first else {
            // While `dialing` is rolled out, the dial waits for a leader that has it.
            return carriers.isEmpty
                || time < pending.askedTime.advanced(bySeconds: Self.rolloutSeconds)
                ? nil
                : finish(.refused(triesNext: false), "the number is blocked, or has no carrier")
        }
        guard load[carrier] < Self.maxInFlight, !own.route.allSatisfy(deferred.contains) else {
            return nil
        }
        let turn = paces[carrier].nextClaimAt(canFailOver: own.route.count > 1)
        guard now >= turn else {
            deadline = min(deadline, turn)
            return nil
        }
        paces[carrier].claimed(canFailOver: own.route.count > 1, at: now)
        return .claim(dial: dial.number, carrier: carriers[carrier].name)
    }

    /// Call it before the `finish` of a request that got 429.
    package mutating func slowDown(after id: UInt64, retryAfterSeconds: UInt64, at now: Instant) {
        guard let (order, _) = inFlight[id] else { return }
        paces[order.carrier].slowDown(retryAfterSeconds: retryAfterSeconds, at: now)
    }

    /// Records how a request has ended; `detail` goes into the log.
    ///
    /// If the last carrier has declined it for a reason that `isTransient`, the dial waits for another try.
    @discardableResult
    package mutating func finish(
        _ id: UInt64,
        _ outcome: Outcome,
        detail: String,
        isTransient: Bool = false
    ) -> DialResult? {
        guard let (order, route) = inFlight.removeValue(forKey: id) else { return nil }
        if case .placed = outcome { paces[order.carrier].placed() }
        let result: DialResult =
            switch outcome {
            case .placed(let call): .placed(call: call)
            case .declined where isTransient && order.mayRetry: .notSent
            case .declined: .refused(triesNext: route.count > 1)
            case .blocked: .refused(triesNext: false)
            case .unknown: .unknown
            }
        let dial = order.pending.dial
        health[carriers[order.carrier].name, default: CarrierHealth()].record(
            outcome,
            of: .init(
                attempt: order.pending.attempt,
                dial: dial.number,
                number: order.pending.destination.digest
            )
        )
        record(result, of: order, detail: detail)
        return result
    }

    private mutating func record(_ result: DialResult, of order: Order, detail: String) {
        let dial = order.pending.dial
        let action = DialCommand.Action.finish(
            dial: dial.number,
            claim: dial.claim?.request,
            result,
            detail: detail
        )
        results.append((Key(order.pending), action))
        seenChanges = nil
    }

    @discardableResult
    private func submit(
        _ action: DialCommand.Action,
        for key: Key,
        _ origin: Origin,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) -> RequestID? {
        let command = Command.dial(DialCommand(action, of: key.attempt, origin: origin))
        guard case .taken(let id) = replica.submit(command, context: context, at: now) else {
            return nil
        }
        return id
    }
}

extension DialCommand.Action {
    fileprivate var claim: RequestID? {
        if case .finish(_, let claim, _, _) = self { claim } else { nil }
    }
}
