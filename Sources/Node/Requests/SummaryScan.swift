import Verification

/// Counts one page of the feed in each run, so that live calls are served in between.
///
/// It is a class, because a waiting query is copied, and its groups must not be.
final class SummaryScan {
    private var summary: Summary
    private var search: FeedSearch?
    private var pages: Range<UInt64>?

    init(_ summary: Summary) { self.summary = summary }

    func run(_ machine: borrowing StateMachine) -> Scan {
        if pages == nil {
            var search =
                self.search
                ?? FeedSearch(
                    .outcomes,
                    for: summary.times(machine.calendar).lowerBound,
                    in: machine
                )
            defer { self.search = search }
            if let key = search.run(machine) { return .needs(key) }
            pages = machine.feed.page(of: search.result)..<machine.feed.fullPages + 1
        }
        guard let page = pages?.first else { return .done(.summary(summary)) }
        if let key = machine.unloadedFeedPage(page) { return .needs(key) }
        pages = pages?.dropFirst()
        guard summary.count(page: page, of: machine), !summary.isTooLarge, let next = pages?.first
        else {
            return .done(.summary(summary))
        }
        return machine.unloadedFeedPage(next).map { .needs($0) } ?? .needsTurn
    }
}
