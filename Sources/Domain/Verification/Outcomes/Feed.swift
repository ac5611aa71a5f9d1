internal import Digest
internal import Text

/// One terminal outcome, alert or dispute; it never changes, and is the same on every node.
package struct FeedItem: Hashable, Sendable {
    /// Counted from 0 without gaps, in the order of the decisions.
    package var sequence: UInt64
    package var attempt: AttemptID
    package var flow: String
    package var state: AttemptState
    package var index: EntryIndex
    /// For an alert or a dispute, when it was raised.
    package var decidedAt: LogTime
    /// The date of `decidedAt`.
    package var date: LogTime
    /// A fraud report caused the outcome or the lock; no part of the leaf.
    package var isFraud = false
    /// These five are no part of the leaf either.
    package var dialFailure: DialFailure?
    package var cause: OutcomeCause?
    package var isAfterRestore = false
    /// These two are set if Verdict has placed the call; the country is a calling code, such as `+33`.
    package var carrier: String?
    package var country: String?
    /// Where the attempt was decided, or last heard of; no part of the leaf.
    package var region: String?
    /// Set for an alert.
    package var alert: AlertType?
    /// Set for a dispute, whose `state` is the outcome that stands.
    package var claimed: AttemptState?
    /// The item as a Merkle leaf; docs/internals/storage.md has its bytes.
    package var leaf: [UInt8]

    package var isOutcome: Bool { alert == nil && claimed == nil }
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
    /// Where each item begins in `tail`, so that a reader of the newest items decodes no others.
    private var tailOffsets: [Int] = []
    /// The Merkle tree of the full pages.
    fileprivate(set) var tree = MerkleFrontier()

    init() {}

    /// - Returns: whether the page is full.
    fileprivate mutating func append(_ entry: [UInt8]) -> Bool {
        tailOffsets.append(tail.count)
        tail.append(span: entry.span)
        count += 1
        return count.isMultiple(of: pageSize)
    }

    /// Adds the full page's leaves to the tree, and starts the next page.
    fileprivate mutating func finishPage(leaves: [Merkle.Hash]) -> FeedPageHead {
        var head = FeedPageHead(frontier: tree.hashes)
        for leaf in leaves.dropLast() { tree.append(leaf) }
        for leaf in leaves.suffix(1) { tree.append(leaf) { head.completed.append($0) } }
        let size = tail.count
        tail = []
        tail.reserveCapacity(size)
        tailOffsets.removeAll(keepingCapacity: true)
        return head
    }

    /// Where an item begins in the unfinished page; `nil` if its page is full.
    func tailOffset(of sequence: UInt64) -> Int? {
        page(of: sequence) == fullPages ? tailOffsets[Int(sequence % pageSize)] : nil
    }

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
        count = try reader.counter("feed")
        pageSize = try reader.varint()
        tail = Array(try reader.counted())
        let hashes = try reader.hashes()
        origin = try reader.flag("origin") ? try reader.fixed() : nil
        guard pageSize > 0, let tree = MerkleFrontier(size: fullPages * pageSize, hashes: hashes)
        else { throw .invalid(field: "feed") }
        self.tree = tree
        var entries = ByteReader(tail[...])
        for _ in 0..<count % pageSize {
            tailOffsets.append(tail.count - entries.remaining)
            _ = try FeedEntry(from: &entries)
        }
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

extension StateMachine {
    /// Appends the outcome of an attempt that has just been decided.
    mutating func appendToFeed(_ position: Int) {
        guard clusterRules.hasFeed, let moment = attempts[position].verdict?.moment else { return }
        var entry: [UInt8] = []
        entry.reserveCapacity(128)
        let isFraud = attempts[position].isFraud && clusterRules.acknowledgesFraud
        attempts.read(position) {
            let outcome = FeedEntry.Content.outcome(
                commitment: $0.commitment(calendar, restores),
                region: clusterRules.locatesOutcomes ? $0.newestRegion : nil
            )
            FeedEntry.encode(outcome, of: $0, isFraud: isFraud, at: moment, into: &entry)
        }
        if attempts.read(position, { restores.marks($0) }) {
            restores.markItem(feed.count, of: attempts[position])
        }
        if attempts[position].attemptRules.hasFeed { attempts[position].feedSequence = feed.count }
        append(entry, to: .outcomes, at: moment.time)
    }

    mutating func append(_ entry: [UInt8], to stream: FeedStream, at time: LogTime) {
        digest.fold { $0.append(span: entry.span) }
        let isFull = update(stream) { $0.append(entry) }
        if isFull { finishPage(of: stream, at: time) }
    }

    private mutating func finishPage(of stream: FeedStream, at time: LogTime) {
        let (entries, page) = (feed(stream).tail, feed(stream).fullPages - 1)
        let all = feed(stream).sequences(ofPage: page)
        let leaves = decodeChecked(entries[...]) { reader throws(CommandDecodeError) in
            try leafHashes(all, inPageFrom: all.lowerBound, from: &reader)
        }
        let head = update(stream) { $0.finishPage(leaves: leaves) }
        putIndex(.page(page, of: stream), time: time) {
            $0.append(hashes: head.frontier)
            $0.append(hashes: head.completed)
            $0.append(contentsOf: entries)
        }
    }

    /// Reads a loaded page, or the unfinished one; `nil` if it is forgotten.
    func readFeedPage<Value>(
        _ page: UInt64,
        of stream: FeedStream = .outcomes,
        _ read: (FeedPageHead, inout ByteReader) throws(CommandDecodeError) -> Value
    ) -> Value? {
        let feed = feed(stream)
        let isFull = page < feed.fullPages
        guard let bytes = isFull ? indexValue(.page(page, of: stream)) : feed.tail[...] else {
            return nil
        }
        return decodeChecked(bytes) { reader throws(CommandDecodeError) in
            let head =
                isFull ? try FeedPageHead(from: &reader) : FeedPageHead(frontier: feed.tree.hashes)
            return try read(head, &reader)
        }
    }

    /// Hashes some leaves of a page, whose items `reader` is at.
    func leafHashes(
        _ wanted: Range<UInt64>,
        inPageFrom first: UInt64,
        from reader: inout ByteReader
    )
        throws(CommandDecodeError) -> [Merkle.Hash]
    {
        var hashes: [Merkle.Hash] = []
        var prefixed: [UInt8] = [0]
        for sequence in first..<wanted.upperBound {
            let entry = try FeedEntry(from: &reader)
            guard sequence >= wanted.lowerBound else { continue }
            guard entry.flow < flowList.count else { throw .invalid(field: "feed") }
            prefixed.removeLast(prefixed.count - 1)
            let flow = flowList[entry.flow].definition.digest
            let date = calendar.date(of: entry.moment.time)
            entry.appendLeaf(sequence: sequence, flow: flow, date: date, to: &prefixed)
            hashes.append(SHA256.hash(of: prefixed))
        }
        return hashes
    }

    /// The record that has to be loaded before a page is read, if any.
    package func unloadedFeedPage(_ page: UInt64, of stream: FeedStream = .outcomes) -> RecordKey? {
        let key = RecordKey.page(page, of: stream)
        return page < feed(stream).fullPages && isUnloaded(key) ? key : nil
    }

    /// The items of one page within a range, without the forgotten ones, which are always the oldest.
    package func feedItems(page: UInt64, in range: Range<UInt64>, of stream: FeedStream = .outcomes)
        -> [FeedItem]
    {
        let own = feed(stream).sequences(ofPage: page)
        let wanted = own.clamped(to: range)
        guard !wanted.isEmpty else { return [] }
        return readFeedPage(page, of: stream) { _, reader throws(CommandDecodeError) in
            var items: [FeedItem] = []
            items.reserveCapacity(wanted.count)
            var first = own.lowerBound
            if let offset = feed(stream).tailOffset(of: wanted.lowerBound) {
                _ = try reader.slice(offset)
                first = wanted.lowerBound
            }
            for sequence in first..<wanted.upperBound {
                let entry = try FeedEntry(from: &reader)
                guard sequence >= wanted.lowerBound, entry.moment.time >= retention.forgetMark
                else { continue }
                guard entry.flow < flowList.count,
                    let id = AttemptID(String(bounded: entry.attempt))
                else { throw .invalid(field: "feed") }
                var item = FeedItem(
                    entry,
                    sequence: sequence,
                    id,
                    flowList[entry.flow].definition,
                    date: calendar.date(of: entry.moment.time)
                )
                if stream == .outcomes, restores.marks(item: sequence) {
                    item.isAfterRestore = true
                    item.cause = restores.cause(ofItem: sequence, stored: entry.cause)
                }
                items.append(item)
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
        _ flow: FlowDefinition,
        date: LogTime
    ) {
        var leaf: [UInt8] = []
        entry.appendLeaf(sequence: sequence, flow: flow.digest, date: date, to: &leaf)
        self.init(
            sequence: sequence,
            attempt: attempt,
            flow: flow.name,
            state: entry.state,
            index: entry.moment.index,
            decidedAt: entry.moment.time,
            date: date,
            isFraud: entry.isFraud,
            dialFailure: entry.dialFailure,
            cause: entry.cause,
            carrier: entry.carrier.isEmpty ? nil : String(bounded: entry.carrier),
            country: entry.callingCode == 0 ? nil : "+\(entry.callingCode)",
            region: entry.region.isEmpty ? nil : String(bounded: entry.region),
            alert: entry.alert,
            claimed: entry.claimed,
            leaf: leaf
        )
    }

    /// The leaf's hash as RFC 6962 defines it.
    package var leafHash: [UInt8] { Merkle.leafHash(leaf) }
}

extension AttemptRecord {
    /// The region of the newest callback, or else of the open; a deciding callback has just been recorded.
    fileprivate var newestRegion: String {
        callbacks.isEmpty ? origin.region : callbacks[callbacks.count - 1].origin.region
    }
}
