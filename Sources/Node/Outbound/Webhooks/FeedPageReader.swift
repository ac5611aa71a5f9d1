import Raft
import Replica
import Verification

/// Reads a stream's items for a sender, and has their page loaded if it is not in memory.
struct FeedPageReader {
    private static let loadInterval = Duration.milliseconds(200)

    let stream: FeedStream
    private let context: UInt64
    private var loadAskedAt: Instant?

    /// Loads are reported under `context`; their completions need no handling.
    init(_ stream: FeedStream, context: UInt64) {
        self.stream = stream
        self.context = context
    }

    /// The items of a range within one page that are not forgotten; nil while the page is being loaded.
    mutating func items(in range: Range<UInt64>, _ replica: inout ReplicaNode, at now: Instant)
        -> [FeedItem]?
    {
        let page = replica.machine.feed(stream).page(of: range.lowerBound)
        guard load(page, &replica, at: now) else { return nil }
        return replica.machine.feedItems(page: page, in: range, of: stream)
    }

    /// As `StateMachine.firstFeedSequence`; nil while the page is being loaded.
    mutating func firstSequence(
        in range: Range<UInt64>,
        _ replica: inout ReplicaNode,
        at now: Instant,
        where matches: (FeedItemHeader) -> Bool
    ) -> UInt64? {
        let page = replica.machine.feed(stream).page(of: range.lowerBound)
        guard load(page, &replica, at: now) else { return nil }
        return replica.machine.firstFeedSequence(in: range, of: stream, where: matches)
    }

    /// - Returns: whether the page is in memory.
    private mutating func load(_ page: UInt64, _ replica: inout ReplicaNode, at now: Instant)
        -> Bool
    {
        guard let key = replica.machine.unloadedFeedPage(page, of: stream) else {
            loadAskedAt = nil
            return true
        }
        if loadAskedAt.map({ $0.advanced(by: Self.loadInterval) <= now }) ?? true {
            loadAskedAt = now
            _ = replica.makeAvailable(key, context: context, at: now)
        }
        return false
    }
}
