package import Verification

/// A read of the feed, of a subject, or of attempts that are not named by their ID.
package enum Query: Sendable {
    case feed(FeedRange)
    /// Newest first; `cursor` is the `next` of the page before.
    case attempts(AttemptFilter, cursor: SearchCursor?, limit: Int, flows: FlowFilter = .all)
    /// The disputed attempts that were decided since that log time, newest decision first.
    case disputes(since: LogTime, cursor: SearchCursor?, limit: Int, flows: FlowFilter)
    /// The time is this node's, for a lock that ends by itself; `callsPerNumber` asks for the limit on its dials too.
    case subject(String, at: LogTime, callsPerNumber: FlowLimits.Window? = nil)
    /// The attempt that the fixed URL serves; a newer open can take the call over, so a local hit may be stale.
    case attemptOfCall(String, mayBeStale: Bool = false)
    case evidence(EvidenceQuery)
    /// Fills an empty summary.
    case summary(Summary)

    /// Whether the state's feature level has what it reads: chains came with alerts, and the other indexes with the feed.
    func isAnswerable(in machine: borrowing StateMachine) -> Bool {
        switch self {
        case .feed(let range): machine.has(range.stream)
        case .attempts(.chain, _, _, _): machine.has(.alerts)
        case .attemptOfCall: machine.level.isServed
        default: machine.has(.outcomes)
        }
    }
}

package struct FeedRange: Hashable, Sendable {
    package var stream: FeedStream
    /// Both exclusive.
    package var after: UInt64?
    package var before: UInt64?
    /// Inclusive.
    package var since: LogTime?
    /// Exclusive.
    package var until: LogTime?
    package var filter = FeedFilter()
    package var isDescending = false
    package var limit: Int
    package var flows = FlowFilter.all
    /// The read ends after so many items, also if they were of other flows.
    package var scanLimit = FeedStream.scanLimit

    /// Whether it may pass over items.
    package var isSelective: Bool { flows.isLimited || !filter.values.isEmpty }

    /// Whether the log has reached `until`; log time never goes back, so the period then gets no more items.
    func hasEnded(in machine: borrowing StateMachine) -> Bool {
        until.map { machine.calendar.time(of: $0) <= machine.time } ?? false
    }

    /// Whether the log has reached `since`.
    ///
    /// Until then, items from before `since` can still follow the end of the feed, so that end is no cursor to go on from.
    package func hasBegun(in machine: borrowing StateMachine) -> Bool {
        since.map { machine.calendar.time(of: $0) <= machine.time } ?? true
    }

    package init(_ stream: FeedStream = .outcomes, after: UInt64? = nil, limit: Int) {
        self.stream = stream
        self.after = after
        self.limit = limit
    }
}

package enum AttemptFilter: Sendable {
    case subject(String)
    /// The same with the erased attempts that link them, and those that have lost their link.
    case chain(String)
    case call(String)
    case open
}

/// Where a search continues: with the attempts opened before the last one that was returned.
///
/// For disputes it holds the last one's time of decision and its ID instead.
package struct SearchCursor: Hashable, Sendable {
    package var ordinal: UInt64
    /// For a subject, the next attempt in its chain.
    package var next: AttemptID?

    package init(ordinal: UInt64, next: AttemptID?) {
        self.ordinal = ordinal
        self.next = next
    }
}

package enum QueryReply: Sendable {
    /// An ascending reader continues at the sequence `next`, and a descending one before it, also if there are no items.
    case feed([FeedItem], next: UInt64)
    /// The cursor names an item that does not exist; the feed has `count` items.
    case beyondEnd(count: UInt64)
    /// The items after the cursor are forgotten; `oldest` is the first one that remains, or the end of the feed.
    case forgotten(oldest: UInt64)
    case attempts([AttemptView], next: SearchCursor?)
    case subject(SubjectView)
    case attemptOfCall(AttemptID?)
    case evidence(EvidenceReply)
    case summary(Summary)
    /// The cluster is below the floor, and its state cannot answer the query.
    case needsUpgrade
    case unavailable(Unavailability)
}

/// Reads that may need several records; each keeps its place, so that it can go on after a load.
enum Scan {
    case done(QueryReply)
    case needs(RecordKey)
    /// It has done its share of this loop iteration.
    case needsTurn
    /// It has started a read of a data file.
    case needsChunk
    /// It waits for a signed checkpoint of at least this many outcomes.
    case needsCheckpoint(UInt64)
}
