import Raft
import Verification

/// The only path by which a command reaches the log, or the leader.
struct Proposer: ~Copyable {
    /// Own commands per proposal, so that a backlog does not become one huge batch.
    private static var maxBatch: Int { 4096 }
    /// Their cost, though one request always fits; overload is checked only between proposals, so
    /// one proposal must be a small part of that limit.
    private static var maxBatchBytes: Int { 1024 * 1024 }
    /// Cost per forward, though one request always fits: far below a frame's limit, and a small
    /// part of what a leader accepts from its peers.
    private static var maxForwardBytes: Int { 256 * 1024 }

    private let node: NodeID
    private let incarnation: UInt64
    private let forwardRetry: Duration
    private let reportInterval: Duration
    private(set) var requests: RequestTable
    /// Commands of peers and of the leader itself, for the next proposal.
    private(set) var forwarded = ForwardQueue()
    private var lastForward: UInt64 = 0
    /// The next request does not fit on the disk, or the time is unknown.
    private var isQueueHeld = false
    /// The last tick and settings proposed here; each is in flight until it is applied.
    private var tickIndex = LogIndex.zero
    private var settingsIndex = LogIndex.zero
    private var retentionIndex = LogIndex.zero
    private var ledger: RepeatLedger
    /// The repeat report in flight, and its place in `requests`.
    private var report: (id: RequestID, sequence: UInt64)?
    private var nextReportNumber: UInt64 = 1
    private var nextReportAt: Instant
    /// As in `RaftNode`: avoids a copy for each call of a nonmutating method.
    private let place: (any Sendable)? = nil

    init(_ configuration: ReplicaConfiguration, at now: Instant) {
        node = configuration.raft.node
        incarnation = configuration.incarnation
        forwardRetry = configuration.forwardRetry
        reportInterval = configuration.repeatReportInterval
        requests = RequestTable(limit: configuration.maxPendingRequests)
        ledger = RepeatLedger(maxItems: configuration.maxRepeatItems)
        nextReportAt = now.advanced(by: configuration.repeatReportInterval)
    }

    // MARK: Requests

    mutating func makeRequestID() -> RequestID {
        RequestID(node: node.number, incarnation: incarnation, sequence: requests.takeSequence())
    }

    /// Queues a client's command; see `ReplicaNode.submit`.
    mutating func submit(
        _ command: Command,
        definition: FlowDefinition?,
        as known: RequestID?,
        context: UInt64,
        deadline: Instant,
        at now: Instant
    ) -> Submission {
        // Unawaited requests have their own bounds: a draining intake must not shut clients out.
        guard requests.awaitedCount < requests.limit else {
            return .refused(.tooManyPending(limit: requests.limit))
        }
        let next = makeRequestID()
        let bytes = command.encoded(as: known ?? next)
        let definition = definition.map { Command.defineFlow($0).encoded() }
        guard max(bytes.count, definition?.count ?? 0) <= PeerFrame.maxPayloadLength else {
            return .refused(.tooLarge(limit: PeerFrame.maxPayloadLength))
        }
        requests.append(
            RequestTable.Request(
                sequence: next.sequence,
                command: bytes,
                definition: definition,
                context: context,
                submittedAt: now,
                deadline: deadline,
                isKnownAs: known?.sequence
            )
        )
        return .taken(known ?? next)
    }

    /// Queues a command that no client awaits; it is sent until `finish` gets the returned number.
    mutating func enqueue(_ command: Command, at now: Instant) -> UInt64 {
        enqueue(encoded: command.encoded(), at: now)
    }

    mutating func enqueue(encoded command: [UInt8], at now: Instant) -> UInt64 {
        let sequence = requests.takeSequence()
        requests.append(
            RequestTable.Request(
                sequence: sequence,
                command: command,
                definition: nil,
                context: nil,
                submittedAt: now,
                deadline: .distantFuture
            )
        )
        return sequence
    }

    mutating func finish(_ sequence: UInt64) { _ = requests.finish(sequence) }

    /// Completes the request of an applied entry, if this process submitted it.
    mutating func complete(_ id: RequestID, with result: Applied) -> Completion? {
        guard id.node == node.number, id.incarnation == incarnation else { return nil }
        // The definition was lost with a leader: the open is sent again, after its definition.
        if case .refused(.unknownFlow) = result, requests.requeueForMissingFlow(id.sequence) {
            return nil
        }
        return requests.complete(id.sequence, .applied(result))
    }

    mutating func applied(through index: LogIndex) { forwarded.applied(through: index) }

    /// Times out overdue requests and requeues lost forwards; see `RequestTable.expire`.
    mutating func expire(at now: Instant, learnedThrough: Instant) -> [Completion] {
        requests.expire(at: now, retryAfter: forwardRetry, learnedThrough: learnedThrough)
    }

    mutating func endHolds(by end: Instant, of isChosen: (UInt64) -> Bool) {
        requests.endHolds(by: end, of: isChosen)
    }

    mutating func failAll() -> [Completion] { requests.giveUpAll() }

    /// Sends all waiting requests again, since those of another term may be lost.
    ///
    /// A command that was not lost is recognised by its request ID.
    mutating func roleChanged(_ counters: inout ReplicaCounters, into output: inout ReplicaOutput) {
        requests.requeueAll()
        Proposer.refuse(forwarded.removeAll(), &counters, into: &output)
        tickIndex = .zero
        (settingsIndex, retentionIndex) = (.zero, .zero)
    }

    // MARK: Leading

    var isIdle: Bool { forwarded.isEmpty && !requests.hasQueued }

    /// Requests are left that did not fit into this turn's proposal.
    @inline(__always)
    func canProposeMore(_ raft: borrowing RaftNode) -> Bool {
        raft.role == .leader && requests.hasQueued && raft.proposalRefusal == nil && !isQueueHeld
    }

    /// Takes the commands that the leader must propose now.
    mutating func takeBatch(
        _ raft: borrowing RaftNode,
        isTimeKnown: Bool,
        _ counters: inout ReplicaCounters,
        into output: inout ReplicaOutput
    ) -> [[UInt8]] {
        isQueueHeld = false
        guard !isIdle else { return [] }
        switch raft.proposalRefusal {
        case nil: break
        // Forwarded commands stay queued, up to their bound, until there is space.
        case .overloaded, .noRoom: return []
        case .notLeader, .transferring:
            Proposer.refuse(forwarded.refuse(), &counters, into: &output)
            return []
        }
        guard isTimeKnown else {
            isQueueHeld = true
            return []
        }
        let room = raft.room
        var (payloads, stored) = forwarded.propose(after: raft.lastIndex, room: room)
        // However much the peers forward, this node's clients get their share.
        let limit = payloads.count + Proposer.maxBatch
        var bytes = 0
        requests.sendQueued(as: .proposed) { request in
            let (cost, size) = (request.cost, request.storedBytes)
            guard payloads.count < limit, bytes == 0 || bytes + cost <= Proposer.maxBatchBytes
            else { return false }
            guard stored + size <= room else {
                isQueueHeld = true
                return false
            }
            bytes += cost
            stored += size
            if let definition = request.definition { payloads.append(definition) }
            payloads.append(request.command)
            return true
        }
        counters.proposed += UInt64(payloads.count)
        return payloads
    }

    /// Adds a command of the leader's own to the next proposal; it is not retried.
    mutating func propose(_ command: Command) { forwarded.append(command.encoded()) }

    @inline(__always)
    func canTick(_ raft: borrowing RaftNode, applied: LogIndex) -> Bool {
        raft.role == .leader && tickIndex <= applied && raft.proposalRefusal == nil
    }

    mutating func proposeTick(after last: LogIndex) {
        propose(.tick)
        tickIndex = last.next
    }

    /// Whether the leader may append its retention settings now, ahead of all that waits here.
    mutating func takeRetentionTurn(_ raft: borrowing RaftNode, applied: LogIndex) -> Bool {
        guard retentionIndex <= applied, raft.proposalRefusal == nil else { return false }
        retentionIndex = raft.lastIndex.next
        return true
    }

    /// Proposes settings once this leader has applied a commit of its term and all others.
    mutating func propose(
        settings commands: [Command],
        _ raft: borrowing RaftNode,
        applied: LogIndex
    ) {
        guard settingsIndex <= applied, raft.proposalRefusal == nil, applied == raft.commitIndex,
            raft.term(at: applied) == raft.currentTerm
        else { return }
        for command in commands { propose(command) }
        settingsIndex = raft.lastIndex.next
    }

    /// Queues a peer's commands up to `limit` bytes, or refuses them; `limit` is `nil` on a follower.
    mutating func receive(
        _ forward: Forward,
        from peer: NodeID,
        limit: Int?,
        _ counters: inout ReplicaCounters,
        into output: inout ReplicaOutput
    ) {
        guard let limit, let taken = forwarded.take(forward, from: peer, limit: limit) else {
            let origin = ForwardQueue.Origin(peer: peer, number: forward.number)
            return Proposer.refuse([origin], &counters, into: &output)
        }
        counters.forwardedIn += UInt64(taken)
    }

    private static func refuse(
        _ forwards: [ForwardQueue.Origin],
        _ counters: inout ReplicaCounters,
        into output: inout ReplicaOutput
    ) {
        counters.forwardsRefused += UInt64(forwards.count)
        for origin in forwards {
            output.send(.forwardRefused(number: origin.number), to: origin.peer)
        }
    }

    // MARK: Following

    /// Refuses the peers' commands and forwards this node's, if a leader is connected.
    mutating func forward(
        to leader: NodeID?,
        at now: Instant,
        _ counters: inout ReplicaCounters,
        into output: inout ReplicaOutput
    ) {
        Proposer.refuse(forwarded.refuse(), &counters, into: &output)
        while let leader, requests.hasQueued {
            lastForward += 1
            var forward = Forward(number: lastForward, incarnation: incarnation, requests: [])
            var bytes = 0
            requests.sendQueued(as: .forwarded(at: now, number: lastForward)) { request in
                bytes += request.cost
                guard forward.requests.isEmpty || bytes <= Proposer.maxForwardBytes else {
                    return false
                }
                counters.forwardedOut += request.definition == nil ? 1 : 2
                forward.requests.append(
                    ForwardedRequest(
                        sequence: request.sequence,
                        definition: request.definition,
                        command: request.command
                    )
                )
                return true
            }
            output.send(.forward(forward), to: leader)
        }
    }

    mutating func forwardRefused(_ number: UInt64) { requests.refused(forward: number) }

    /// Forwards on the previous link may be lost.
    mutating func leaderReconnected() { requests.requeueAll() }

    // MARK: Repeats

    var hasUnreportedRepeats: Bool { report != nil || !ledger.isEmpty }

    mutating func noteRepeat(_ callback: Callback, as key: CallbackKey) {
        ledger.note(callback, as: key)
    }

    mutating func noteRepeats(of callback: Callback, count: UInt32, lastAt: WallTime) {
        ledger.note(callback, count: count, lastAt: lastAt)
    }

    mutating func dropRepeats(of attempts: Set<AttemptID>) { ledger.drop(attempts) }

    mutating func reportRepeatsIfDue(
        maxEvicted: Int,
        _ machine: borrowing StateMachine,
        at now: Instant
    ) {
        guard nextReportAt <= now else { return }
        reportRepeats(maxEvicted: maxEvicted, machine, at: now)
        // With a backlog, the next report follows as soon as this one is applied.
        nextReportAt = ledger.isEmpty ? now.advanced(by: reportInterval) : now
    }

    /// Starts the next report unless one is in flight.
    mutating func reportRepeats(maxEvicted: Int, _ machine: borrowing StateMachine, at now: Instant)
    {
        guard report == nil, !ledger.isEmpty else { return }
        let items = ledger.takeReport(maxEvicted: maxEvicted) { machine.mayBeEvicted($0) }
        guard !items.isEmpty else { return }
        let id = RequestID(node: node.number, incarnation: incarnation, sequence: nextReportNumber)
        nextReportNumber += 1
        report = (id, enqueue(.repeats(RepeatBatch(request: id, items: items)), at: now))
    }

    mutating func reportApplied(_ id: RequestID) {
        guard let report, id == report.id else { return }
        self.report = nil
        finish(report.sequence)
    }
}

extension RequestTable.Request {
    fileprivate var cost: Int {
        ForwardQueue.cost(of: command) + (definition.map(ForwardQueue.cost) ?? 0)
    }

    /// Bytes on disk of its entries, at most.
    fileprivate var storedBytes: Int {
        Entry.storedBytes(of: command.count)
            + (definition.map { Entry.storedBytes(of: $0.count) } ?? 0)
    }
}

extension Command {
    fileprivate func encoded() -> [UInt8] {
        var bytes: [UInt8] = []
        encode(into: &bytes)
        return bytes
    }

    fileprivate func encoded(as request: RequestID) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(256)
        switch self {
        case .open, .callback: encode(into: &bytes, as: request)
        default:
            var numbered = self
            numbered.request = request
            numbered.encode(into: &bytes)
        }
        return bytes
    }
}
