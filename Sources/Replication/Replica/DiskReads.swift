import Journal
import Raft

/// A request for log entries on behalf of a peer.
struct LogRead: Equatable {
    var peer: NodeID
    var from: LogIndex
    var maxBytes: Int
}

/// The disk reads in flight: numbers them, records their owners and retries failed log reads.
struct DiskReads {
    /// The receiver of a read's result.
    enum Owner: Equatable {
        /// Entries for a lagging follower.
        case replication(LogRead)
        /// Entries for a gap in a peer's log, or in this node's.
        case pull(LogRead)
        case snapshotChunk(for: NodeID, offset: UInt64)
        case backup(Backups.Chunk)
        /// A chunk for a `DisputeReader`.
        case request(context: UInt64)
        case logScrub, manifestScrub, stateScrub, indexScrub
        case load, merge, indexRewrite, repair, recordCopy, intake
    }

    private var inFlight: [UInt64: (read: DiskRead, owner: Owner, failures: Int)] = [:]
    /// In the order in which the reads failed.
    private var retries: [(number: UInt64, due: Instant)] = []
    private var nextNumber: UInt64 = 1

    /// The owners of the reads in flight, in an order that differs between processes.
    var owners: some Sequence<Owner> { inFlight.values.lazy.map(\.owner) }

    /// Starts a read and returns it with its number.
    @discardableResult
    mutating func issue(_ read: DiskRead, for owner: Owner, into output: inout ReplicaOutput)
        -> DiskRead
    {
        var read = read
        read.number = nextNumber
        read.bypassesCache = owner.isScrub
        nextNumber += 1
        inFlight[read.number] = (read, owner, 0)
        owner.enqueue(read, into: &output)
        return read
    }

    /// Ends a read; returns `nil` if it is unknown or will be retried.
    ///
    /// A read can fail transiently, and a corrupt segment is fetched again as a whole. So part of
    /// the log counts as unreadable only after several failures, with a pause between them.
    mutating func complete(
        _ number: UInt64,
        _ result: Result<[UInt8], DiskError>,
        at now: Instant
    ) -> (read: DiskRead, owner: Owner)? {
        guard let (read, owner, failures) = inFlight.removeValue(forKey: number) else { return nil }
        guard case .failure(let error) = result, error.isUnreadable, owner.readsLog,
            failures + 1 < DiskError.triesBeforeDamage
        else { return (read, owner) }
        inFlight[number] = (read, owner, failures + 1)
        retries.append((number, now.advanced(by: ReplicaNode.housekeepingInterval)))
        return nil
    }

    /// Repeats the failed reads whose pause is over.
    mutating func retry(at now: Instant, into output: inout ReplicaOutput) {
        for (number, due) in retries where due <= now {
            if let (read, owner, _) = inFlight[number] { owner.enqueue(read, into: &output) }
        }
        retries.removeAll { $0.due <= now }
    }
}

extension DiskReads.Owner {
    fileprivate var isScrub: Bool {
        switch self {
        case .logScrub, .manifestScrub, .stateScrub, .indexScrub: true
        default: false
        }
    }

    fileprivate var readsLog: Bool {
        switch self {
        case .replication, .pull, .logScrub: true
        case .backup(let chunk): chunk.entries != nil
        default: false
        }
    }

    fileprivate func enqueue(_ read: DiskRead, into output: inout ReplicaOutput) {
        switch self {
        case .replication, .pull, .logScrub: output.diskReads.append(read)
        // Off the log's thread, so that no commit waits for it.
        default: output.loads.append(read)
        }
    }
}

extension DiskRead {
    /// A read that `DiskReads.issue` has yet to number.
    init(_ file: String, at offset: Int, count: Int) {
        self.init(number: 0, file: file, offset: offset, count: count)
    }
}
