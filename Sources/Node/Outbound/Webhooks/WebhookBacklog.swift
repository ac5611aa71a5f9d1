import Raft
import Replica
import Verification

/// Finds the first items beyond a troubled webhook's cursor that it would get; its lag also counts all others.
struct WebhookBacklog {
    /// Findings need no more.
    private static let maxItems = 10

    private let filter: WebhookFilter
    private var pages: FeedPageReader
    private var scanned: Range<UInt64> = 0..<0
    private var found: [FeedItem] = []

    init(_ filter: WebhookFilter, pages: FeedPageReader) {
        self.filter = filter
        self.pages = pages
    }

    /// When each was decided, oldest first.
    var times: [LogTime] { found.prefix(Self.maxItems).map(\.decidedAt) }

    /// Reads at most one page, so call it in every loop iteration.
    mutating func scan(beyond state: WebhookState, _ replica: inout ReplicaNode, at now: Instant) {
        if state.cursor != scanned.lowerBound {
            scanned = state.cursor..<state.cursor
            found = []
        }
        let isTroubled = state.isPaused || !state.retries.isEmpty || !state.deadLetters.isEmpty
        guard isTroubled, found.count < Self.maxItems else { return }
        let feed = replica.machine.feed(pages.stream)
        let next = scanned.upperBound
        guard next < feed.count else { return }
        let end = feed.sequences(ofPage: feed.page(of: next)).upperBound
        guard let items = pages.items(in: next..<end, &replica, at: now) else { return }
        found += items.filter { filter.allows($0.header) }
        scanned = state.cursor..<end
    }
}
