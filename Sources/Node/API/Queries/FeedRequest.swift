internal import HTTP
internal import Requests
internal import Text
internal import Verification

/// The parameters of `GET /v1/feed`, `GET /v1/alerts` and `GET /v1/disputes`.
struct FeedRequest {
    static let eventStreamType = "text/event-stream"
    private static let names = [
        "after", "before", "since", "until", "hour", "day", "order", "limit", "wait", "origin",
        HoldLimit.parameter,
    ]
    /// Items that a stream reads at a time; this bounds its buffer.
    static let streamBatch = 256

    var range: FeedRange
    let wait: Duration?
    let isStream: Bool
    /// The origin that the client's cursor belongs to, if it says so.
    let origin: String?
    /// The parameter or header that holds the cursor.
    private(set) var cursorField: String

    init(_ request: Request, for stream: FeedStream) throws(Problem) {
        let dimensions = stream == .outcomes ? FeedFilter.dimensions : [.flow]
        let query = try QueryParameters(
            request,
            of: "the feed",
            names: Self.names + dimensions.map(\.rawValue)
        )
        func number(_ name: String, _ range: ClosedRange<UInt64> = 0...UInt64.max)
            throws(Problem) -> UInt64?
        {
            guard let text = query[name] else { return nil }
            return try wholeNumber(text, in: range, field: name)
        }
        range = FeedRange(
            stream,
            after: try number("after"),
            limit: Int(try number("limit", 1...1000) ?? 100)
        )
        range.before = try number("before")
        range.since = try query.time("since").map(LogTime.init(milliseconds:))
        range.until = try query.time("until").map(LogTime.init(milliseconds:))
        for dimension in dimensions {
            range.filter.values[dimension] = try query[dimension.rawValue].map {
                text throws(Problem) in
                try dimension.checked(text)
            }
        }
        switch query["order"] ?? "asc" {
        case "asc": break
        case "desc": range.isDescending = true
        default: throw .invalid(field: "order", "must be asc or desc")
        }
        wait = try Duration.wait(query["wait"])
        origin = query["origin"]
        isStream = FeedRequest.acceptsEvents(request.headers)
        cursorField = range.isDescending ? "before" : "after"
        try refuseConflicts()
        try narrow(to: query.time("hour"), milliseconds: 3_600_000)
        try narrow(to: query.day("day"), milliseconds: 86_400_000)
        guard range.until == nil || wait == nil && !isStream else {
            throw .invalid(
                field: "until",
                "cannot be combined with wait or an event stream, and neither can hour or day"
            )
        }
        guard isStream else { return }
        (range.limit, range.scanLimit) = (FeedRequest.streamBatch, FeedRequest.streamBatch)
        // A client reconnects with its first URL, so the header overrides the query.
        if let last = request.headers.first("last-event-id"), !last.isEmpty {
            cursorField = "Last-Event-ID"
            range.after = try wholeNumber(last, in: 0...UInt64.max, field: cursorField)
            range.since = nil
        }
    }

    private mutating func narrow(to time: UInt64?, milliseconds: UInt64) {
        guard let time else { return }
        let start = LogTime(milliseconds: time - time % milliseconds)
        let end = start.advanced(byMilliseconds: milliseconds)
        range.since = max(range.since ?? start, start)
        range.until = min(range.until ?? end, end)
    }

    private func refuseConflicts() throws(Problem) {
        if range.isDescending {
            guard range.after == nil, wait == nil, !isStream else {
                throw .invalid(
                    field: "order",
                    "desc cannot be combined with after, wait or an event stream"
                )
            }
        } else if range.before != nil {
            throw .invalid(field: "before", "needs order=desc")
        } else if range.after != nil, range.since != nil {
            throw .invalid(field: "since", "cannot be combined with after")
        }
    }

    static func acceptsEvents(_ headers: Headers) -> Bool {
        let accepted = (headers.first("accept") ?? "").lowercased().utf8
            .filter { $0 > UInt8(ascii: " ") }
        return accepted.split(separator: UInt8(ascii: ",")).contains { choice in
            let parts = choice.split(separator: UInt8(ascii: ";")).map(String.init(asciiOnly:))
            return parts.first == eventStreamType
                && !parts.contains { $0.hasPrefix("q=") && Double($0.dropFirst(2)) == 0 }
        }
    }
}

extension Summary.Dimension {
    /// Refuses a value that no item can have, since an empty page would hide the mistake.
    fileprivate func checked(_ text: String) throws(Problem) -> String {
        let names: [String]
        switch self {
        case _ where text.isEmpty: return text
        case .state: names = AttemptState.allCases.filter(\.isTerminal).map(\.name)
        case .cause: names = OutcomeCause.allCases.map(\.name)
        case .country:
            // A query turns a plus sign that is not escaped into a space.
            guard let code = UInt16(text.drop { $0 == " " }) else {
                throw .invalid(field: rawValue, "must be a calling code, such as %2B33")
            }
            return "+\(code)"
        default: return text
        }
        guard names.contains(text) else {
            throw .invalid(field: rawValue, "must be one of \(names.joined(separator: ", "))")
        }
        return text
    }
}

extension Duration {
    /// The value of a `wait` parameter; nil if it is absent or 0.
    fileprivate static func wait(_ text: String?) throws(Problem) -> Duration? {
        guard let text else { return nil }
        let count = try wholeNumber(text, in: 0...60, field: "wait")
        return count == 0 ? nil : Duration.seconds(count)
    }

    /// The `wait` in the query of an attempt, where other parameters pass.
    static func wait(inQuery query: Substring?) throws(Problem) -> Duration? {
        guard let query else { return nil }
        let given = query.split(separator: "&").filter { $0.hasPrefix("wait=") }
        guard given.count < 2 else { throw .invalid(field: "wait", "must appear only once") }
        return try wait(given.first.map { String($0.dropFirst("wait=".count)) })
    }
}

private func wholeNumber(_ text: String, in range: ClosedRange<UInt64>, field: String)
    throws(Problem) -> UInt64
{
    guard text.first?.isNumber == true, let number = UInt64(text), range.contains(number) else {
        throw .invalid(
            field: field,
            range.upperBound == UInt64.max
                ? "must be the sequence number of a feed item"
                : "must be a whole number from \(range.lowerBound) to \(range.upperBound)"
        )
    }
    return number
}
