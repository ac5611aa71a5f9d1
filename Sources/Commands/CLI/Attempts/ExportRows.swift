import Client
import HTTP
import Text

/// The rows that `verdict attempt export` makes of one decided attempt.
struct ExportRows {
    enum Value {
        case text(String?)
        case count(Int?)
    }

    static let attemptColumns = [
        "attempt", "flow", "subject", "state", "cause", "opened_at", "decided_at", "language",
        "country", "carrier",
        "wrong_codes", "repeated", "stale", "late", "contradicted", "region",
    ]
    static let callColumns = [
        "call", "attempt", "flow", "carrier", "country", "state", "direction", "dial_status",
        "started_at",
    ]

    let item: FeedPage.Item
    /// `nil` if the attempt's details are erased or past their retention.
    let details: (attempt: Attempt, entries: [Timeline.Entry])?

    /// In the order of `attemptColumns`.
    var attempt: [Value] {
        let (attempt, entries) = (details?.attempt, details?.entries)
        let counts = attempt?.counts
        return [
            .text(item.attempt), .text(item.flow), .text(attempt?.subject), .text(item.state),
            .text(item.cause),
            .text(attempt?.opened_at), .text(item.decided_at), .text(attempt?.language),
            .text(item.country),
            .text(item.carrier),
            .count(entries?.count { $0.code == "wrong" && $0.disposition == "accepted" }),
            .count(counts.map { Int(clamping: $0.repeated) }),
            .count(counts.map { Int(clamping: $0.stale) }),
            .count(entries?.count { $0.disposition == "late" && !$0.isRoutine }),
            .count(counts.map { Int(clamping: $0.contradicted) }),
            .text(item.region),
        ]
    }

    /// In the order of `callColumns`; a dial that may have rung has a row even without a call ID.
    var calls: [[Value]] {
        guard let entries = details?.entries else {
            // The carrier's invoice still has the call.
            return item.carrier == nil || item.cause == "not_placed"
                ? [] : [call(nil, carrier: item.carrier, isPlaced: true, nil)]
        }
        var seen = Set(entries.filter { $0.dial != nil }.compactMap(\.call))
        return entries.compactMap { entry in
            if entry.dial != nil {
                return entry.status == "refused"
                    ? nil : call(entry.call, carrier: entry.carrier, isPlaced: true, entry)
            }
            guard entry.disposition != nil, let id = entry.call, seen.insert(id).inserted else {
                return nil
            }
            return call(id, carrier: nil, isPlaced: false, entry)
        }
    }

    private func call(_ id: String?, carrier: String?, isPlaced: Bool, _ first: Timeline.Entry?)
        -> [Value]
    {
        [
            .text(id), .text(item.attempt), .text(item.flow), .text(carrier),
            .text(isPlaced ? item.country : nil),
            .text(item.state), .text(isPlaced ? "outbound" : "inbound"),
            .text(isPlaced ? first?.status : nil),
            .text(first?.at),
        ]
    }
}

extension Timeline.Entry {
    /// Most calls end after the decision, and many backends cancel whatever the state.
    fileprivate var isRoutine: Bool { (event == "ended" || event == "cancel") && code == nil }
}
