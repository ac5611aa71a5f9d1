package import Raft
package import Replica
import Requests
package import Verification

/// Decides what the leader sends to one webhook endpoint, and commits its progress; it performs no I/O.
///
/// Delivery is at least once: the cursor never passes an item whose try has not ended. A new leader starts from the
/// committed state, so it repeats at most `window` items.
///
/// An item's retries follow its own schedule, and `DeliveryPace` adapts the endpoint's rate to the receiver.
/// Retries are due in log time, so that one leader's wrong clock cannot put them off under the next.
package struct WebhookDispatcher {
    package struct Delivery: Sendable {
        /// Names it to `finish`.
        package var id: UInt64
        package var item: FeedItem
    }

    package enum Outcome: Sendable {
        case delivered
        case failed(Cause, reason: String, retryAfterSeconds: UInt64? = nil)
    }

    /// What a failed try says about the endpoint.
    package enum Cause: Sendable {
        /// Nothing: the receiver may accept other items.
        case refused
        /// It says that it gets too many requests.
        case overloaded
        /// No response, or a gateway's error; that may or may not depend on the rate.
        case unavailable
        case timedOut
        /// It wants no more requests.
        case gone
    }

    /// Items that were passed over, although they may be meant for this webhook.
    struct UnkeptItems {
        private(set) var firstSequence = UInt64.max
        private(set) var items: UInt64 = 0
        /// It may list their flow; `nil` if no member lists it.
        var silentMember: NodeID?

        mutating func add(_ sequence: UInt64) {
            firstSequence = min(firstSequence, sequence)
            items += 1
        }
    }

    /// Bounds the replicated state: with so many retries pending, a new item that fails holds the next for a minute.
    package static let maxRetries = 10_000
    private static let probeInterval = Duration.seconds(60)
    /// Tries of one item that are not counted, because the search for the receiver's rate made them fail.
    private static let maxFreeTries = 3
    /// Progress is committed every second, and after so many items.
    private static let commitItems: UInt64 = 1024
    private static let maxRetryAfterSeconds: UInt64 = 86_400
    /// With so many retries, including those that await a reload, the cursor stops.
    static let maxKeptItems = 3 * maxRetries
    /// With so many waiting items, a silent member makes no further one wait, so another team's flow never stops the cursor.
    private static let maxItemsForSilentMember = 10_000
    /// Bounds a turn in which thousands of retries are due, but none is sent.
    private static let maxRetriesPerTurn = 256

    /// That of its state, which says what stream it sends.
    package let name: String
    private let stream: FeedStream
    let filter: WebhookFilter
    private let schedule: [UInt32]
    private var pages: FeedPageReader
    private let initialRequests: RequestWindow
    /// Items that may be sent beyond the committed cursor, which one hanging request holds up until its timeout.
    private let window: UInt64
    private var lastID: UInt64 = 0
    /// Nil unless this node leads.
    private var session: Session?
    private var unkept = UnkeptItems()
    /// The last committed state with the highest cursor, which a replay takes back.
    private var furthest: WebhookState?

    /// The leader's view, which is ahead of the committed state.
    private struct Session {
        let term: Term
        var state: WebhookState
        /// The next item that has not been tried.
        var next: UInt64
        var pace = DeliveryPace()
        var requests: RequestWindow
        var proposed: (at: Instant, cursor: UInt64)
        /// The last turn, and the log's time then in milliseconds.
        var clock: (now: Instant, log: UInt64)
        /// No item from here on was a retry when the session began.
        let inheritedEnd: UInt64
        /// As they were when the session began.
        let settled: SettledItems
        var inFlight: [(id: UInt64, sequence: UInt64, isRetry: Bool, sentAt: Instant)] = []
        /// No retry that is not in flight is due before this.
        var nextRetryAt = WallTime(milliseconds: 0)
        /// Retries and new items take turns, so that neither starves the other at a low rate.
        var lastWasRetry = false
        /// The last turn in which an item had to wait for the pace.
        var heldAt: Instant?
        /// By sequence, for pending retries.
        var freeTries: [UInt64: Int] = [:]
        /// Set while the last first try has failed.
        var probeAt: Instant?
        var isGone = false
        var replay = ReplayPace()
        /// Set from an unwanted item on, until a search of the headers has found a wanted one.
        var isPassingOver = false
        /// By which the waiting items were last judged.
        var routing: WebhookRouting?

        var allowance: Int {
            max(0, min(pace.allowance(at: clock.now), requests.size - inFlight.count))
        }

        mutating func answered(sentAt: Instant, at now: Instant) {
            pace.answered(at: now)
            requests.answered(sentAt: sentAt, inFlight: inFlight.count + 1, at: now)
        }

        /// Makes the waiting items due if they may be judged differently now.
        mutating func follow(_ current: WebhookRouting) {
            guard exchange(&routing, with: current) != current else { return }
            for at in state.retries.indices where state.retries[at].awaitsReload {
                state.retries[at].dueAt.milliseconds = 0
                nextRetryAt.milliseconds = 0
            }
        }

        /// Beyond half the limit, items are passed over instead, because the limit pauses the webhook's other flows too.
        var hasRoomForDeadLetter: Bool { state.deadLetters.count < WebhookState.maxDeadLetters / 2 }

        mutating func giveUp(onUnknownFlowOf sequence: UInt64) {
            state.deadLetters.append(sequence)
            state.lastFailure = WebhookState.Failure(
                reason:
                    "the leader's settings lack the flow of item \(sequence); add the flow and replay, or discard",
                at: WallTime(milliseconds: clock.log)
            )
        }

        mutating func schedule(_ sequence: UInt64, tries: UInt32 = 0, at due: UInt64) {
            state.retries.append(
                .init(sequence: sequence, tries: tries, dueAt: WallTime(milliseconds: due))
            )
            nextRetryAt.milliseconds = min(nextRetryAt.milliseconds, due)
        }
    }

    /// Record loads are reported under `context`; their completions need no handling.
    package init(
        name: String,
        states: Set<AttemptState>,
        flows: FlowFilter = .all,
        schedule: [UInt32],
        maxInFlight: Int = WebhookDefaults.maxInFlight,
        timeoutSeconds: Int = 15,
        context: UInt64
    ) {
        self.name = name
        self.schedule = schedule
        stream = FeedStream(ofWebhookState: name)
        pages = FeedPageReader(stream, context: context)
        filter = WebhookFilter(states: states, flows: flows)
        window = UInt64(max(4096, 64 * maxInFlight))
        initialRequests = RequestWindow(maxSize: maxInFlight, timeout: .seconds(timeoutSeconds))
    }

    /// Continues the uncommitted progress of the endpoint's older settings, and repeats their tries in flight.
    package mutating func takeOver(from older: WebhookDispatcher) {
        furthest = older.furthest
        guard var current = older.session else { return }
        for request in exchange(&current.inFlight, with: []) where !request.isRetry {
            current.schedule(request.sequence, at: 0)
        }
        current.nextRetryAt.milliseconds = 0
        let pausedUntil = current.pace.pausedUntil
        current.requests = initialRequests
        current.pace = DeliveryPace()
        current.pace.pause(seconds: 0, at: pausedUntil)
        session = current
    }

    /// When the rate lets a waiting item go; a turn is due then.
    package private(set) var deadline = Instant.distantFuture
    /// Whether it is more than one step behind the feed.
    private(set) var isReplaying = false

    /// Call it before each turn of the replica, and a few times a second at least.
    ///
    /// `definedFlows` are all flows of this node's settings, and `listedFlows` this webhook's part of `ListedFlows`.
    /// If the receiver `isUnreachable` and another voter is about to take over, the items keep their tries for that one.
    /// `replays` counts the dispatchers that share the rate of replays.
    ///
    /// - Returns: the requests to send; each needs one `finish`.
    package mutating func turn(
        _ replica: inout ReplicaNode,
        at now: Instant,
        wall: WallTime,
        definedFlows: Set<String> = [],
        listedFlows: [String: EntryIndex] = [:],
        isUnreachable: Bool = false,
        replays: Int = 1
    )
        -> [Delivery]
    {
        (deadline, isReplaying) = (.distantFuture, false)
        let committed = replica.machine.webhook(name)
        if let committed, committed.cursor >= furthest?.cursor ?? 0 { furthest = committed }
        guard replica.isCurrentLeader, !replica.isBelowFloor, replica.machine.feed.origin != nil,
            let committed
        else {
            session = nil
            return []
        }
        guard let logTime = replica.logTime(at: now, wall: wall) else { return [] }
        let time = WallTime(milliseconds: logTime.milliseconds)
        var current = takeSession(in: replica.raft.currentTerm, over: committed, now, time)
        current.clock = (now, time.milliseconds)
        if isUnreachable { current.pace.noteOutage() }
        var deliveries: [Delivery] = []
        if !committed.isPaused, !current.isGone, !(isUnreachable && replica.isOutranked) {
            let end = min(committed.cursor + window, replica.machine.feed(stream).count)
            if current.next < end || !current.state.retries.isEmpty {
                current.follow(
                    WebhookRouting(
                        name,
                        filter,
                        definedFlows: definedFlows,
                        listedFlows: listedFlows,
                        replica,
                        at: now
                    )
                )
            }
            let pacedEnd = current.replay.beginStep(
                from: current.next,
                items: replica.machine.feed(stream).count,
                requests: replica.machine.openedCount
                    + replica.machine.counters.callbacks(.accepted),
                at: now
            )
            let stepEnd = min(end, pacedEnd)
            isReplaying = current.replay.isReplaying
            if current.lastWasRetry {
                sendNew(&current, &replica, now, upTo: stepEnd, into: &deliveries)
            }
            sendRetries(&current, &replica, now, time, into: &deliveries)
            sendNew(&current, &replica, now, upTo: stepEnd, into: &deliveries)
            deadline = current.replay.endStep(before: current.next, replays: replays, at: now)
            let hasWork =
                current.next < end || current.nextRetryAt.milliseconds <= time.milliseconds
            if hasWork, current.allowance == 0 {
                current.heldAt = now
                if now < current.pace.nextSendAt { deadline = current.pace.nextSendAt }
            }
        }
        commit(&current, over: committed, &replica, now)
        session = current
        return deliveries
    }

    /// Those since the last call.
    mutating func takeUnkeptItems() -> UnkeptItems {
        defer { unkept = UnkeptItems() }
        return unkept
    }

    var hasUnkeptItems: Bool { unkept.items > 0 }

    /// Records how a try ended; one from before a change of leader or an operator's action is ignored.
    package mutating func finish(_ id: UInt64, _ outcome: Outcome, at now: Instant) {
        guard var current = session.take() else { return }
        defer { session = current }
        guard let place = current.inFlight.firstIndex(where: { $0.id == id }) else { return }
        let (_, sequence, isRetry, sentAt) = current.inFlight.remove(at: place)
        let retry = isRetry ? current.state.retries.firstIndex { $0.sequence == sequence } : nil
        var tries = Int(retry.map { current.state.retries.remove(at: $0).tries } ?? 0)
        var freeTries = current.freeTries.removeValue(forKey: sequence) ?? 0
        guard case .failed(let cause, let reason, let retryAfter) = outcome else {
            current.probeAt = nil
            return current.answered(sentAt: sentAt, at: now)
        }
        if !isRetry { current.probeAt = now.advanced(by: Self.probeInterval) }
        let asked = retryAfter.map { min($0, Self.maxRetryAfterSeconds) }
        switch cause {
        case .refused: current.answered(sentAt: sentAt, at: now)
        case .overloaded, .unavailable:
            let isStated = cause == .overloaded || asked != nil
            current.pace.failed(isStated: isStated, pauseSeconds: asked, at: now)
        case .timedOut: current.requests.timedOut(sentAt: sentAt)
        case .gone: current.isGone = true
        }
        let time = current.clock.log + now.nanoseconds(since: current.clock.now) / 1_000_000
        let pause = current.pace.pausedUntil.nanoseconds(since: now)
        current.state.lastFailure = WebhookState.Failure(
            reason: reason,
            at: WallTime(milliseconds: time)
        ).pausing(seconds: (pause + 999_999_999) / 1_000_000_000)

        let wasTooFast =
            (cause == .overloaded || cause == .unavailable) && current.pace.isAccepting
            && current.heldAt.map { sentAt < $0.advanced(by: .seconds(1)) } == true
        var delay: UInt64 = 1
        if cause == .gone || wasTooFast && freeTries < Self.maxFreeTries {
            freeTries += 1
        } else if tries < schedule.count {
            delay = UInt64(schedule[tries])
            tries += 1
        } else {
            return current.state.deadLetters.append(sequence)
        }
        if freeTries > 0 { current.freeTries[sequence] = freeTries }
        // Up to a tenth of jitter, so that items that failed together do not return together.
        let due = time + max((asked ?? 0) * 1000, delay * (1000 + sequence &* 37 % 100))
        current.schedule(sequence, tries: UInt32(tries), at: due)
    }

    /// The running session, or a new one after a change of leader or an operator's action.
    private mutating func takeSession(
        in term: Term,
        over committed: WebhookState,
        _ now: Instant,
        _ time: WallTime
    ) -> Session {
        let last = session.take()
        if let last, last.term == term, last.state.revision == committed.revision { return last }
        var fresh = Session(
            term: term,
            state: committed,
            next: committed.cursor,
            requests: initialRequests,
            proposed: (now, committed.cursor),
            clock: (now, time.milliseconds),
            inheritedEnd: committed.retries.last.map { $0.sequence + 1 } ?? 0,
            settled: SettledItems(by: furthest ?? committed)
        )
        guard let until = committed.lastFailure?.pausedUntil, time.milliseconds < until.milliseconds
        else { return fresh }
        if last?.term == term {
            // An operator's action ends the receiver's pause.
            fresh.state.lastFailure = committed.lastFailure?.pausing(seconds: 0)
            fresh.proposed.at = Instant(nanoseconds: 0)
        } else {
            fresh.pace.pause(
                seconds: (until.milliseconds - time.milliseconds + 999) / 1000,
                at: now
            )
        }
        return fresh
    }

    private mutating func sendRetries(
        _ session: inout Session,
        _ replica: inout ReplicaNode,
        _ now: Instant,
        _ time: WallTime,
        into deliveries: inout [Delivery]
    ) {
        guard session.nextRetryAt.milliseconds <= time.milliseconds, session.allowance > 0,
            let routing = session.routing
        else { return }
        var next = UInt64.max
        var examined = 0
        var dropped: Set<UInt64> = []
        defer { session.state.retries.removeAll { dropped.contains($0.sequence) } }
        for (place, retry) in session.state.retries.enumerated() {
            guard retry.dueAt.milliseconds <= time.milliseconds else {
                next = min(next, retry.dueAt.milliseconds)
                continue
            }
            if session.inFlight.contains(where: { $0.sequence == retry.sequence }) { continue }
            guard session.allowance > 0 else { return }
            examined += 1
            guard examined <= Self.maxRetriesPerTurn else { return deadline = now }
            guard
                let items = pages.items(in: retry.sequence..<retry.sequence + 1, &replica, at: now)
            else { return }
            // The endpoint may have lost the item's flow since its first try.
            switch items.first.map({ routing.choice(for: $0.header, settled: session.settled) }) {
            case .send: deliveries.append(begin(items[0], isRetry: true, &session))
            case .deadLetter where session.hasRoomForDeadLetter:
                dropped.insert(retry.sequence)
                session.giveUp(onUnknownFlowOf: retry.sequence)
            case .awaitReload, .awaitAnnouncement:
                session.state.retries[place].dueAt = WebhookState.Retry.never
            case .passOver, .deadLetter, nil:
                dropped.insert(retry.sequence)
                session.freeTries[retry.sequence] = nil
                if items.isEmpty { session.state.skipped += 1 } else { unkept.add(retry.sequence) }
            }
        }
        session.nextRetryAt = WallTime(milliseconds: next)
    }

    private mutating func sendNew(
        _ session: inout Session,
        _ replica: inout ReplicaNode,
        _ now: Instant,
        upTo end: UInt64,
        into deliveries: inout [Delivery]
    ) {
        guard session.next < end, let routing = session.routing else { return }
        let feed = replica.machine.feed(stream)
        var waiting = session.state.waitingCount
        while session.next < end, !session.state.isCursorStopped {
            var capacity = session.allowance
            if let probeAt = session.probeAt,
                session.state.retries.count - waiting >= Self.maxRetries
            {
                let isProbing = session.inFlight.contains { !$0.isRetry }
                capacity = probeAt <= now && !isProbing ? min(capacity, 1) : 0
            }
            guard capacity > 0 else { return }
            let page = feed.sequences(ofPage: feed.page(of: session.next))
            let rest = page.clamped(to: session.next..<end)
            if session.isPassingOver {
                let wanted = pages.firstSequence(in: rest, &replica, at: now) {
                    routing.choice(for: $0, settled: session.settled) != .passOver
                }
                guard let wanted else { return }
                session.next = wanted
                session.isPassingOver = wanted == rest.upperBound
                continue
            }
            let range = rest.prefix(capacity)
            guard let items = pages.items(in: range, &replica, at: now) else { return }
            for item in items {
                guard capacity > 0, !session.state.isCursorStopped else { return }
                session.state.skipped += item.sequence - session.next
                session.next = item.sequence + 1
                // An earlier leader may have committed its failure ahead of the cursor.
                if item.sequence < session.inheritedEnd,
                    session.state.retries.contains(where: { $0.sequence == item.sequence })
                {
                    continue
                }
                switch routing.choice(for: item.header, settled: session.settled) {
                case .send:
                    deliveries.append(begin(item, isRetry: false, &session))
                    capacity -= 1
                case .awaitAnnouncement(let member) where waiting >= Self.maxItemsForSilentMember:
                    unkept.add(item.sequence)
                    unkept.silentMember = member
                case .deadLetter where session.hasRoomForDeadLetter:
                    session.giveUp(onUnknownFlowOf: item.sequence)
                case .deadLetter: unkept.add(item.sequence)
                case .awaitReload, .awaitAnnouncement:
                    session.schedule(item.sequence, at: WebhookState.Retry.never.milliseconds)
                    waiting += 1
                case .passOver: session.isPassingOver = true
                }
            }
            session.state.skipped += range.upperBound - session.next
            session.next = range.upperBound
        }
    }

    private mutating func begin(_ item: FeedItem, isRetry: Bool, _ session: inout Session)
        -> Delivery
    {
        lastID += 1
        session.lastWasRetry = isRetry
        session.pace.sent(at: session.clock.now)
        session.inFlight.append((lastID, item.sequence, isRetry, session.clock.now))
        return Delivery(id: lastID, item: item)
    }

    /// Proposes the difference to the committed state, so a proposal that is lost is made good by the next one.
    private func commit(
        _ session: inout Session,
        over committed: WebhookState,
        _ replica: inout ReplicaNode,
        _ now: Instant
    ) {
        let cursor = session.inFlight.reduce(session.next) {
            $1.isRetry ? $0 : min($0, $1.sequence)
        }
        guard
            session.proposed.at.advanced(by: .seconds(1)) <= now
                || cursor >= session.proposed.cursor + Self.commitItems
        else { return }
        session.proposed = (now, cursor)
        var progress = WebhookState.Progress(from: session.state)
        progress.cursor = cursor
        let (known, pending) = (Set(committed.retries), Set(session.state.retries.map(\.sequence)))
        progress.retries = session.state.retries.filter { !known.contains($0) }
        progress.finished = committed.retries.map(\.sequence).filter { !pending.contains($0) }
        progress.deadLetters = Set(session.state.deadLetters).subtracting(committed.deadLetters)
            .sorted()
        if progress != WebhookState.Progress(from: committed) {
            replica.propose(.progress(progress), of: name)
        }
        if session.isGone { replica.propose(.pause, of: name) }
    }
}
