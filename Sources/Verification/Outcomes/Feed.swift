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
    /// The Merkle tree of the full pages.
    fileprivate(set) var tree = MerkleFrontier()

    init() {}

    /// The origin as the feed and its checkpoints show it.
    package func originText(cluster: String) -> String {
        var bytes: [UInt8] = []
        bytes.append(fixed: (origin ?? 0).byteSwapped)
        return "verdict/\(cluster)/\(Hex.string(bytes))"
    }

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
        bytes.append(hashes: tree.hashes)
        bytes.append(origin == nil ? 0 : 1)
        if let origin { bytes.append(fixed: origin) }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        count = try reader.varint()
        pageSize = try reader.varint()
        tail = Array(try reader.counted())
        let hashes = try reader.hashes()
        origin = try reader.flag("origin") ? try reader.fixed() : nil
        guard pageSize > 0, let tree = MerkleFrontier(size: fullPages * pageSize, hashes: hashes)
        else { throw .invalid(field: "feed") }
        self.tree = tree
        var entries = ByteReader(tail[...])
        for _ in 0..<count % pageSize { _ = try FeedEntry(from: &entries) }
        guard entries.remaining == 0 else { throw .invalid(field: "feed") }
    }
}

/// What a full page stores before its items, so that a proof needs no earlier page and hashes no later one.
struct FeedPageHead {
    /// The tree's frontier before the page.
    var frontier: [Merkle.Hash]
    /// The roots of the complete subtrees that end with the page, by height.
    var completed: [Merkle.Hash] = []

    init(frontier: [Merkle.Hash]) { self.frontier = frontier }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        (frontier, completed) = (try reader.hashes(), try reader.hashes())
    }
}

extension [UInt8] {
    fileprivate mutating func append(hashes: [Merkle.Hash]) {
        append(varint: UInt64(hashes.count))
        for hash in hashes { append(contentsOf: hash) }
    }
}

extension ByteReader {
    fileprivate mutating func hashes() throws(CommandDecodeError) -> [Merkle.Hash] {
        var hashes: [Merkle.Hash] = []
        for _ in 0..<(try count(ofAtLeast: SHA256.byteCount)) {
            hashes.append(try bytes(SHA256.byteCount))
        }
        return hashes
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

    static let leafVersion: UInt8 = 1

    /// Appends the Merkle leaf; published hashes depend on these bytes, so they must never change.
    func appendLeaf(sequence: UInt64, flow: FlowDigest, to leaf: inout [UInt8]) {
        leaf.reserveCapacity(96 + attempt.count)
        leaf.append(FeedEntry.leafVersion)
        leaf.append(fixed: sequence.byteSwapped)
        leaf.append(fixed: moment.index.number.byteSwapped)
        leaf.append(fixed: moment.time.milliseconds.byteSwapped)
        leaf.append(state.rawValue)
        leaf.append(contentsOf: flow.bytes)
        leaf.append(UInt8(attempt.count))
        leaf.append(contentsOf: attempt)
        leaf.append(contentsOf: commitment)
    }
}

extension StateMachine {
    /// Appends the outcome of an attempt that has just been decided.
    mutating func appendToFeed(_ position: Int) {
        guard level > .one, let moment = attempts[position].verdict?.moment else { return }
        let start = feed.tail.count
        FeedEntry.encode(attempts[position], at: moment, into: &feed.tail)
        digest.fold { [entry = feed.tail[start...]] in $0.append(contentsOf: entry) }
        if attempts[position].level > .one { attempts[position].feedSequence = feed.count }
        feed.count += 1
        if feed.count.isMultiple(of: feed.pageSize) { finishPage(at: moment.time) }
    }

    private mutating func finishPage(at time: LogTime) {
        let (entries, page) = (feed.tail, feed.fullPages - 1)
        var head = FeedPageHead(frontier: feed.tree.hashes)
        let leaves = decodeChecked(entries[...]) { reader throws(CommandDecodeError) in
            try leafHashes(feed.sequences(ofPage: page), ofPage: page, from: &reader)
        }
        for leaf in leaves.dropLast() { feed.tree.append(leaf) }
        for leaf in leaves.suffix(1) { feed.tree.append(leaf) { head.completed.append($0) } }
        feed.tail = []
        feed.tail.reserveCapacity(entries.count)
        putIndex(.feedPage(page), time: time) {
            $0.append(hashes: head.frontier)
            $0.append(hashes: head.completed)
            $0.append(contentsOf: entries)
        }
    }

    /// Reads a loaded page, or the unfinished one; `nil` if it is forgotten.
    func readFeedPage<Value>(
        _ page: UInt64,
        _ read: (FeedPageHead, inout ByteReader) throws(CommandDecodeError) -> Value
    ) -> Value? {
        let isFull = page < feed.fullPages
        guard let bytes = isFull ? indexValue(.feedPage(page)) : feed.tail[...] else { return nil }
        return decodeChecked(bytes) { reader throws(CommandDecodeError) in
            let head =
                isFull ? try FeedPageHead(from: &reader) : FeedPageHead(frontier: feed.tree.hashes)
            return try read(head, &reader)
        }
    }

    /// Hashes some leaves of a page, whose items `reader` is at.
    func leafHashes(_ wanted: Range<UInt64>, ofPage page: UInt64, from reader: inout ByteReader)
        throws(CommandDecodeError) -> [Merkle.Hash]
    {
        var hashes: [Merkle.Hash] = []
        var prefixed: [UInt8] = [0]
        for sequence in feed.sequences(ofPage: page).lowerBound..<wanted.upperBound {
            let entry = try FeedEntry(from: &reader)
            guard sequence >= wanted.lowerBound else { continue }
            guard entry.flow < flowList.count else { throw .invalid(field: "feed") }
            prefixed.removeLast(prefixed.count - 1)
            let flow = flowList[entry.flow].definition.digest
            entry.appendLeaf(sequence: sequence, flow: flow, to: &prefixed)
            hashes.append(SHA256.hash(of: prefixed))
        }
        return hashes
    }

    /// The record that has to be loaded before a page is read, if any.
    package func unloadedFeedPage(_ page: UInt64) -> RecordKey? {
        page < feed.fullPages && isUnloaded(.feedPage(page)) ? .feedPage(page) : nil
    }

    /// The items of one page within a range, without the forgotten ones, which are always the oldest.
    package func feedItems(page: UInt64, in range: Range<UInt64>) -> [FeedItem] {
        let wanted = feed.sequences(ofPage: page).clamped(to: range)
        guard !wanted.isEmpty else { return [] }
        return readFeedPage(page) { _, reader throws(CommandDecodeError) in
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
        } ?? []
    }
}

extension FeedItem {
    fileprivate init(
        _ entry: FeedEntry,
        sequence: UInt64,
        _ attempt: AttemptID,
        _ flow: FlowDefinition
    ) {
        var leaf: [UInt8] = []
        entry.appendLeaf(sequence: sequence, flow: flow.digest, to: &leaf)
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
    package var leafHash: [UInt8] { Merkle.leafHash(leaf) }
}
