internal import Verification

/// Finds a subject's attempts that still have their details, but that its chain no longer reaches.
///
/// Such an attempt was open when the retention period began, so it is among the period's first outcomes.
struct UnlinkedScan {
    /// Outcomes to read after a broken chain; each costs a load, so a whole day's would outlast the request.
    private static let readsAfterBreak = 1000

    private(set) var hits: [SearchHit] = []
    private let subject: String
    private let start: LogTime
    private var search: FeedSearch
    private var nextSequence: UInt64?
    private var items: ArraySlice<FeedItem> = []
    private var firstEntry: EntryIndex?
    private var readsLeft: Int

    /// A chain is broken if it leads to an attempt past retention, since an older one may have been decided later.
    init(_ subject: String, isChainBroken: Bool, in machine: borrowing StateMachine) {
        (self.subject, start) = (subject, machine.retention.detailsMark)
        search = FeedSearch(.outcomes, for: start, in: machine)
        readsLeft = isChainBroken ? Self.readsAfterBreak : 0
    }

    /// - Returns: the record to load before it is run again; nil once `hits` is final.
    mutating func run(_ machine: borrowing StateMachine) -> RecordKey? {
        if nextSequence == nil, let key = search.run(machine) { return key }
        while true {
            while let item = items.first {
                if machine.isUnloaded(.attempt(item.attempt)) { return .attempt(item.attempt) }
                items.removeFirst()
                if !mayHaveOutlivedSubject(item, machine) {
                    guard readsLeft > 0 else { return nil }
                    readsLeft -= 1
                }
                if let hit = machine.hit(item.attempt, subject: subject), !hit.view.isCompact {
                    hits.append(hit)
                }
            }
            let sequence = nextSequence ?? search.result
            guard sequence < machine.feed.count else { return nil }
            let page = machine.feed.page(of: sequence)
            if let key = machine.unloadedFeedPage(page) { return key }
            items = machine.feedItems(page: page, in: sequence..<machine.feed.count)[...]
            nextSequence = machine.feed.sequences(ofPage: page).upperBound
        }
    }

    /// A subject's record is dated by the expiry, and after an outage the decision is later.
    ///
    /// The period's first entry has decided all that had expired before the period, in order of deadline.
    private mutating func mayHaveOutlivedSubject(
        _ item: FeedItem,
        _ machine: borrowing StateMachine
    ) -> Bool {
        firstEntry = firstEntry ?? item.index
        return item.index == firstEntry
            && machine.attempt(item.attempt).map { $0.isCompact || $0.openedAt < start } ?? true
    }
}
