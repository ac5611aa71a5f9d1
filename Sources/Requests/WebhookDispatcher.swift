package import Raft
package import Replica
package import Verification

/// Decides what the leader sends to one webhook endpoint, and commits its progress; it performs no I/O.
///
/// Delivery is at least once: the cursor never passes an item whose try has not ended. A new leader starts from the
/// committed state, so it repeats at most `window` items.
///
/// Retries are due in log time, so that one leader's wrong clock cannot put them off under the next.
package struct WebhookDispatcher {
    package struct Delivery: Sendable {
        /// Names it to `finish`.
        package var id: UInt64
        package var item: FeedItem
    }

    package enum Outcome: Sendable {
        case delivered
        case failed(reason: String, retryAfterSeconds: UInt64?)
    }

    /// Seconds before each retry; about three days in all.
    package static let defaultSchedule: [UInt32] = [
        5, 300, 1800, 7200, 18_000, 36_000, 50_400, 72_000, 86_400,
    ]
    package static let maxInFlight = 32
    /// With so many retries pending, only one new item a minute is sent, to notice a recovery.
    package static let maxRetries = 1000
    private static let probeMilliseconds: UInt64 = 60_000
    /// Items that may be sent beyond the committed cursor.
    private static let window: UInt64 = 4096
    private static let maxRetryAfterSeconds: UInt64 = 86_400
    /// If the clock advances more than this between a turn and the end of a try, it has jumped.
    private static let maxTurnMilliseconds: UInt64 = 10_000

    /// That of its state, which says what stream it sends.
    package let name: String
    private let stream: FeedStream
    private let states: Set<AttemptState>
    private let schedule: [UInt32]
    private let context: UInt64
    private var lastID: UInt64 = 0
    /// Nil unless this node leads.
    private var session: Session?

    /// The leader's view, which is ahead of the committed state.
    private struct Session {
        let term: Term
        var state: WebhookState
        /// The next item that has not been tried.
        var next: UInt64
        var inFlight: [(id: UInt64, sequence: UInt64, isRetry: Bool)] = []
        /// No retry that is not in flight is due before this.
        var nextRetryAt = WallTime(milliseconds: 0)
        /// The receiver has asked for a pause.
        var quietUntil = WallTime(milliseconds: 0)
        var proposed: (at: Instant, cursor: UInt64)
        var loadAskedAt: Instant?
        /// In log time.
        var lastTryAt: UInt64 = 0
        /// The log's time and this node's at the last turn, in milliseconds.
        var clocks: (log: UInt64, own: UInt64) = (0, 0)
    }

    /// Record loads are reported under `context`; their completions need no handling.
    package init(name: String, states: Set<AttemptState>, schedule: [UInt32], context: UInt64) {
        (self.name, self.states, self.schedule, self.context) = (name, states, schedule, context)
        stream = FeedStream(ofWebhookState: name)
    }

    /// Call it before each turn of the replica, and a few times a second at least.
    ///
    /// - Returns: the requests to send; each needs one `finish`.
    package mutating func turn(_ replica: inout ReplicaNode, at now: Instant, wall: WallTime)
        -> [Delivery]
    {
        guard replica.isCurrentLeader, replica.machine.feed.origin != nil,
            let committed = replica.machine.webhook(name)
        else {
            session = nil
            return []
        }
        guard let logTime = replica.logTime(at: now, wall: wall) else { return [] }
        let term = replica.raft.currentTerm
        var current =
            session.take().flatMap {
                $0.term == term && $0.state.revision == committed.revision ? $0 : nil
            }
            ?? Session(
                term: term,
                state: committed,
                next: committed.cursor,
                proposed: (now, committed.cursor)
            )
        current.clocks = (logTime.milliseconds, wall.milliseconds)
        let time = WallTime(milliseconds: logTime.milliseconds)
        var deliveries: [Delivery] = []
        if !committed.isPaused, time.milliseconds >= current.quietUntil.milliseconds {
            sendRetries(&current, &replica, now, time, into: &deliveries)
            sendNew(
                &current,
                &replica,
                now,
                upTo: committed.cursor + Self.window,
                into: &deliveries
            )
        }
        commit(&current, over: committed, &replica, now)
        session = current
        return deliveries
    }

    /// Records how a try ended; one from before a change of leader or an operator's action is ignored.
    package mutating func finish(_ id: UInt64, _ outcome: Outcome, wall: WallTime) {
        guard var current = session.take() else { return }
        defer { session = current }
        guard let place = current.inFlight.firstIndex(where: { $0.id == id }) else { return }
        let sequence = current.inFlight.remove(at: place).sequence
        let retry = current.state.retries.firstIndex { $0.sequence == sequence }
        let wasFull = current.state.retries.count >= Self.maxRetries
        let tries = Int(retry.map { current.state.retries.remove(at: $0).tries } ?? 0)
        guard case .failed(let reason, let retryAfter) = outcome else {
            // The receiver is back, and new outcomes would wait behind retries that are hours away.
            guard wasFull else { return }
            current.nextRetryAt = WallTime(milliseconds: 0)
            for at in current.state.retries.indices {
                current.state.retries[at].dueAt = current.nextRetryAt
            }
            return
        }
        let elapsed = wall.milliseconds - min(wall.milliseconds, current.clocks.own)
        let time = WallTime(
            milliseconds: current.clocks.log + min(elapsed, Self.maxTurnMilliseconds)
        )
        current.state.lastFailure = WebhookState.Failure(reason: reason, at: time)
        let asked = time.milliseconds + min(retryAfter ?? 0, Self.maxRetryAfterSeconds) * 1000
        if retryAfter != nil {
            current.quietUntil.milliseconds = max(current.quietUntil.milliseconds, asked)
        }
        guard tries < schedule.count else { return current.state.deadLetters.append(sequence) }
        // Up to a tenth of jitter, so that items that failed together do not return together.
        let delay = UInt64(schedule[tries]) * (1000 + sequence &* 37 % 100)
        let due = WallTime(milliseconds: max(asked, time.milliseconds + delay))
        current.state.retries.append(
            .init(sequence: sequence, tries: UInt32(tries + 1), dueAt: due)
        )
        current.nextRetryAt.milliseconds = min(current.nextRetryAt.milliseconds, due.milliseconds)
    }

    private mutating func sendRetries(
        _ session: inout Session,
        _ replica: inout ReplicaNode,
        _ now: Instant,
        _ time: WallTime,
        into deliveries: inout [Delivery]
    ) {
        guard session.nextRetryAt.milliseconds <= time.milliseconds else { return }
        var next = UInt64.max
        for retry in session.state.retries {
            guard retry.dueAt.milliseconds <= time.milliseconds else {
                next = min(next, retry.dueAt.milliseconds)
                continue
            }
            guard session.inFlight.count < Self.maxInFlight else { return }
            if session.inFlight.contains(where: { $0.sequence == retry.sequence }) { continue }
            guard let items = read(retry.sequence..<retry.sequence + 1, &session, &replica, now)
            else { return }
            if let item = items.first {
                deliveries.append(begin(item, isRetry: true, &session))
            } else {
                session.state.retries.removeAll { $0.sequence == retry.sequence }
                session.state.skipped += 1
            }
        }
        session.nextRetryAt = WallTime(milliseconds: next)
    }

    private mutating func sendNew(
        _ session: inout Session,
        _ replica: inout ReplicaNode,
        _ now: Instant,
        upTo limit: UInt64,
        into deliveries: inout [Delivery]
    ) {
        let feed = replica.machine.feed(stream)
        let end = min(limit, feed.count)
        var capacity = Self.maxInFlight
        if session.state.retries.count >= Self.maxRetries {
            capacity = session.clocks.log >= session.lastTryAt + Self.probeMilliseconds ? 1 : 0
        }
        while session.next < end, session.inFlight.count < capacity {
            let page = feed.sequences(ofPage: feed.page(of: session.next))
            let range = page.clamped(to: session.next..<end).prefix(
                capacity - session.inFlight.count
            )
            guard let items = read(range, &session, &replica, now) else { return }
            session.state.skipped += UInt64(range.count - items.count)
            session.next = range.upperBound
            for item in items where stream == .alerts || states.contains(item.state) {
                // An earlier leader may have committed its failure ahead of the cursor.
                if session.state.retries.contains(where: { $0.sequence == item.sequence }) {
                    continue
                }
                deliveries.append(begin(item, isRetry: false, &session))
            }
        }
    }

    private mutating func begin(_ item: FeedItem, isRetry: Bool, _ session: inout Session)
        -> Delivery
    {
        lastID += 1
        session.lastTryAt = session.clocks.log
        session.inFlight.append((lastID, item.sequence, isRetry))
        return Delivery(id: lastID, item: item)
    }

    /// The items of a range within one page that are not forgotten; nil while the page is being loaded.
    private func read(
        _ range: Range<UInt64>,
        _ session: inout Session,
        _ replica: inout ReplicaNode,
        _ now: Instant
    )
        -> [FeedItem]?
    {
        let page = replica.machine.feed(stream).page(of: range.lowerBound)
        guard let key = replica.machine.unloadedFeedPage(page, of: stream) else {
            session.loadAskedAt = nil
            return replica.machine.feedItems(page: page, in: range, of: stream)
        }
        if session.loadAskedAt.map({ $0.advanced(by: .milliseconds(200)) <= now }) ?? true {
            session.loadAskedAt = now
            _ = replica.makeAvailable(key, context: context, at: now)
        }
        return nil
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
                || cursor >= session.proposed.cursor + Self.window / 4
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
            replica.propose(progress, of: name)
        }
    }
}
