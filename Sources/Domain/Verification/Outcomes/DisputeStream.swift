/// The stream of disputes, with one item for each attempt and claimed outcome; it has the origin of the feed.
struct DisputeStream: Sendable {
    var feed = Feed()
    /// The entry that activated the stream; earlier disputes have no item.
    private var since = EntryIndex(0)

    init() {}

    init(since: EntryIndex, pageSize: UInt64) {
        self.since = since
        feed.pageSize = pageSize
    }

    /// Whether an earlier callback has put an item with the same claim into the stream.
    fileprivate func has(_ dispute: Dispute, of attempt: AttemptRecord) -> Bool {
        attempt.callbacks.indices.dropLast().contains {
            guard let earlier = Dispute(callback: $0, of: attempt) else { return false }
            return earlier.index > since && earlier.claimed == dispute.claimed
        }
    }

    func encode(into bytes: inout [UInt8]) {
        bytes.append(varint: since.number)
        feed.encode(into: &bytes)
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        since = EntryIndex(try reader.varint())
        feed = try Feed(from: &reader)
    }
}

extension StateMachine {
    /// `dispute` is that of the attempt's newest callback.
    mutating func raise(_ dispute: Dispute, for position: Int) {
        guard has(.disputes), !disputes.has(dispute, of: attempts[position]) else { return }
        var entry: [UInt8] = []
        FeedEntry.encode(
            .dispute(claimed: dispute.claimed),
            of: attempts[position],
            at: Moment(index: dispute.index, time: dispute.at),
            into: &entry
        )
        append(entry, to: .disputes, at: dispute.at)
    }
}
