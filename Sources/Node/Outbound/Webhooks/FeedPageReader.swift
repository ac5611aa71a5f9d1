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
        guard let key = replica.machine.unloadedFeedPage(page, of: stream) else {
            loadAskedAt = nil
            return replica.machine.feedItems(page: page, in: range, of: stream)
        }
        if loadAskedAt.map({ $0.advanced(by: Self.loadInterval) <= now }) ?? true {
            loadAskedAt = now
            _ = replica.makeAvailable(key, context: context, at: now)
        }
        return nil
    }
}
