/// What the cluster knows of its dials across attempts; it names no attempt and no number.
package struct DialLedger: Sendable {
    package struct Result: Hashable, Sendable {
        package let time: LogTime
        package let carrier: String
        package let status: Dial.Status
        package let detail: String
    }

    /// The detail of a second result for a placed call, whose attempt has ended without hearing of it.
    package static let noCallback = "placed, but no callback followed"
    private static let maxResults = 100
    /// One more than an hour, because a call counts from the start of its second.
    private static let windowSeconds: UInt64 = 3601

    /// The carriers' latest results, oldest first.
    package private(set) var results: [Result] = []
    /// Calls by the second in which they were asked for, oldest first.
    private var calls: [(second: UInt64, count: UInt32)] = []
    private var total: UInt64 = 0

    init() {}

    /// When the next call may be asked for; `nil` if it may be now.
    mutating func endOfLimit(_ limit: UInt32, at time: LogTime) -> LogTime? {
        let old = calls.prefix { $0.second + Self.windowSeconds <= time.milliseconds / 1000 }
        total -= old.reduce(0) { $0 + UInt64($1.count) }
        calls.removeFirst(old.count)
        guard total >= limit else { return nil }
        var left = total
        let freeing = calls.first {
            left -= UInt64($0.count)
            return left < limit
        }
        return LogTime(
            milliseconds: ((freeing?.second ?? time.milliseconds / 1000) + Self.windowSeconds)
                * 1000
        )
    }

    mutating func countCall(at time: LogTime) {
        let second = time.milliseconds / 1000
        if calls.last?.second != second { calls.append((second, 0)) }
        calls[calls.count - 1].count += 1
        total += 1
    }

    mutating func record(_ dial: Dial, at time: LogTime) {
        guard let carrier = dial.claim?.carrier else { return }
        if results.count == Self.maxResults { results.removeFirst() }
        results.append(
            Result(time: time, carrier: carrier, status: dial.status, detail: dial.detail)
        )
    }

    func encode(into bytes: inout [UInt8]) {
        bytes.append(varint: UInt64(calls.count))
        for (second, count) in calls {
            bytes.append(varint: second)
            bytes.append(varint: UInt64(count))
        }
        bytes.append(varint: UInt64(results.count))
        for result in results {
            bytes.append(fixed: result.time.milliseconds)
            bytes.append(text: result.carrier)
            bytes.append(result.status.rawValue)
            bytes.append(text: result.detail)
        }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        for _ in 0..<(try reader.count(ofAtLeast: 2)) {
            calls.append((try reader.varint(), try reader.number("calls")))
        }
        total = calls.reduce(0) { $0 + UInt64($1.count) }
        for _ in 0..<(try reader.count(ofAtLeast: 11)) {
            results.append(
                Result(
                    time: LogTime(milliseconds: try reader.fixed()),
                    carrier: try reader.text("carrier"),
                    status: try reader.raw("status"),
                    detail: try reader.text("detail")
                )
            )
        }
    }
}

/// When one number was lately asked to be called, oldest first; an index record.
struct NumberRecord {
    var times: [LogTime] = []

    init() {}

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        while reader.remaining > 0 { times.append(LogTime(milliseconds: try reader.fixed())) }
    }

    func encode(into bytes: inout [UInt8]) {
        for time in times { bytes.append(fixed: time.milliseconds) }
    }
}
