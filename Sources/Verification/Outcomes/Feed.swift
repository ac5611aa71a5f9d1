internal import Digest

/// One terminal outcome; it never changes, and is the same on every node.
package struct FeedItem: Hashable, Sendable {
    /// Counted from 0 without gaps, in the order of the decisions.
    package var sequence: UInt64
    package var attempt: AttemptID
    package var flow: String
    package var state: AttemptState
    package var index: EntryIndex
    package var decidedAt: LogTime
    /// The item as a Merkle leaf; docs/internals/formats.md has its bytes.
    package var leaf: [UInt8]
}

/// The position of the feed, and its unfinished page; full pages are index records.
package struct Feed: Sendable {
    /// The sequence of the next item.
    package fileprivate(set) var count: UInt64 = 0
    /// Tells this history from one that was restored from its backup; nil until a leader has drawn it.
    package internal(set) var origin: UInt64?
    /// Items in a page; fixed at activation.
    var pageSize: UInt64 = 1
    fileprivate var tail: [UInt8] = []

    init() {}

    /// Pages with this number and above are not full yet.
    package var fullPages: UInt64 { count / pageSize }
    package func page(of sequence: UInt64) -> UInt64 { sequence / pageSize }
    package func sequences(ofPage page: UInt64) -> Range<UInt64> {
        min(page * pageSize, count)..<min((page + 1) * pageSize, count)
    }

    func encode(into bytes: inout [UInt8]) {
        bytes.append(varint: count)
        bytes.append(varint: pageSize)
        bytes.append(counted: tail)
        bytes.append(origin == nil ? 0 : 1)
        if let origin { bytes.append(fixed: origin) }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        count = try reader.varint()
        pageSize = try reader.varint()
        tail = Array(try reader.counted())
        origin = try reader.flag("origin") ? try reader.fixed() : nil
        guard pageSize > 0 else { throw .invalid(field: "feed") }
        var entries = ByteReader(tail[...])
        for _ in 0..<count % pageSize { _ = try FeedEntry(from: &entries) }
        guard entries.remaining == 0 else { throw .invalid(field: "feed") }
    }
}

/// An item as a page stores it.
struct FeedEntry {
    let moment: Moment
    let state: AttemptState
    let flow: Int
    let attempt: ArraySlice<UInt8>
    let commitment: ArraySlice<UInt8>

    static func encode(_ record: AttemptRecord, at moment: Moment, into bytes: inout [UInt8]) {
        bytes.append(varint: moment.index.number)
        bytes.append(fixed: moment.time.milliseconds)
        bytes.append(record.state.rawValue)
        bytes.append(varint: UInt64(record.flow.number))
        bytes.append(text: record.id.text)
        bytes.append(counted: record.commitment)
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        moment = Moment(
            index: EntryIndex(try reader.varint()),
            time: LogTime(milliseconds: try reader.fixed())
        )
        state = try reader.raw("state")
        flow = try reader.number("flow")
        attempt = try reader.counted()
        commitment = try reader.counted()
        guard Token.isValid(attempt) else { throw .invalid(field: "attempt") }
    }
}

extension StateMachine {
    /// Appends the outcome of an attempt that has just been decided.
    mutating func appendToFeed(_ position: Int) {
        guard level > .one, let moment = attempts[position].verdict?.moment else { return }
        let start = feed.tail.count
        FeedEntry.encode(attempts[position], at: moment, into: &feed.tail)
        digest.fold { [entry = feed.tail[start...]] in $0.append(contentsOf: entry) }
        feed.count += 1
        guard feed.count.isMultiple(of: feed.pageSize) else { return }
        let page = feed.tail
        feed.tail = []
        feed.tail.reserveCapacity(page.count)
        putIndex(.feedPage(feed.fullPages - 1), time: moment.time) { $0 = page }
    }

    /// The record that has to be loaded before a page is read, if any.
    package func unloadedFeedPage(_ page: UInt64) -> RecordKey? {
        page < feed.fullPages && isUnloaded(.feedPage(page)) ? .feedPage(page) : nil
    }

    /// The items of one page within a range, without the forgotten ones, which are always the oldest.
    package func feedItems(page: UInt64, in range: Range<UInt64>) -> [FeedItem] {
        let wanted = feed.sequences(ofPage: page).clamped(to: range)
        guard !wanted.isEmpty,
            let bytes = page < feed.fullPages ? indexValue(.feedPage(page)) : feed.tail[...]
        else { return [] }
        return decodeChecked(bytes) { reader throws(CommandDecodeError) in
            var items: [FeedItem] = []
            items.reserveCapacity(wanted.count)
            for sequence in feed.sequences(ofPage: page).lowerBound..<wanted.upperBound {
                let entry = try FeedEntry(from: &reader)
                guard sequence >= wanted.lowerBound, entry.moment.time >= retention.forgetMark
                else { continue }
                guard entry.flow < flowList.count,
                    let id = AttemptID(String(decoding: entry.attempt, as: UTF8.self))
                else { throw .invalid(field: "feed") }
                items.append(
                    FeedItem(entry, sequence: sequence, id, flowList[entry.flow].definition)
                )
            }
            return items
        }
    }
}

extension FeedItem {
    private static let leafVersion: UInt8 = 1

    fileprivate init(
        _ entry: FeedEntry,
        sequence: UInt64,
        _ attempt: AttemptID,
        _ flow: FlowDefinition
    ) {
        var leaf: [UInt8] = []
        leaf.reserveCapacity(92 + entry.attempt.count)
        leaf.append(FeedItem.leafVersion)
        leaf.append(fixed: sequence.byteSwapped)
        leaf.append(fixed: entry.moment.index.number.byteSwapped)
        leaf.append(fixed: entry.moment.time.milliseconds.byteSwapped)
        leaf.append(entry.state.rawValue)
        leaf.append(contentsOf: flow.digest.bytes)
        leaf.append(UInt8(entry.attempt.count))
        leaf.append(contentsOf: entry.attempt)
        leaf.append(contentsOf: entry.commitment)
        self.init(
            sequence: sequence,
            attempt: attempt,
            flow: flow.name,
            state: entry.state,
            index: entry.moment.index,
            decidedAt: entry.moment.time,
            leaf: leaf
        )
    }

    /// The leaf's hash as RFC 6962 defines it.
    package var leafHash: [UInt8] { SHA256.hash(of: [0] + leaf) }
}
