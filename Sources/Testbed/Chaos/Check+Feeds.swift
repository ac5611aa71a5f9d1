/// The feed of one node of a user's cluster.
package struct NodeFeed: Sendable {
    package var node: Int
    package var items: [ObservedItem] = []
    /// Why it could not be read to its end.
    package var problem: String?

    package init(node: Int) { self.node = node }
}

extension Check {
    /// The user's programs go on while the feeds are read, so a feed may be longer than the one before it, but not shorter.
    static func equalFeeds(_ feeds: [NodeFeed]) -> Check {
        var check = Check("equal feeds", "all nodes have the same outcomes in the same order")
        for feed in feeds {
            if let problem = feed.problem { check.object("node \(feed.node): \(problem)") }
        }
        let whole = feeds.filter { $0.problem == nil }
        for (earlier, feed) in zip(whole, whole.dropFirst()) {
            // Retention may have removed the oldest items meanwhile.
            let start = feed.items.first?.sequence ?? 0
            let expected = earlier.items.drop { $0.sequence < start }
            for (item, own) in zip(expected, feed.items) {
                check.note(
                    item == own
                        ? nil
                        : "node \(earlier.node) has \(item.summary), node \(feed.node) \(own.summary)"
                )
            }
            if let missing = expected.dropFirst(feed.items.count).first {
                check.object("node \(feed.node) lacks \(missing.summary)")
            }
        }
        return check
    }

    static func eachAttemptOnce(_ feeds: [NodeFeed]) -> Check {
        var check = Check("each attempt once", "no attempt has two items in the feed")
        var first: [String: ObservedItem] = [:]
        for item in feeds.max(by: { $0.items.count < $1.items.count })?.items ?? [] {
            let earlier = first.updateValue(item, forKey: item.attempt)
            check.note(earlier.map { "\(item.summary) repeats \($0.summary)" })
        }
        return check
    }
}
