import Raft

extension LogJournal {
    /// A segment that holds batches.
    struct Segment: Sendable {
        var sequence: UInt64
        var salt: UInt64
        /// Bytes of the file.
        var capacity: Int
        /// Where the next batch goes.
        var used: Int
        /// Number of the last batch in it, and its checksum: what the next segment continues.
        var lastBatch: UInt64 = 0
        var lastChecksum: UInt32 = 0
        /// The last entry of the log as of that batch.
        var lastEntry = EntryID.zero
        /// Log time of the newest entry as of that batch.
        var lastTime = Timestamp.zero
        /// Its index is on disk.
        var isIndexed = false
    }
}
