/// Detects that a member's data directory has lost `PROMISE`, and gives the directory a new identity.
///
/// `PROMISE` is the only evidence that the log once went further than it does now. Without that file, an older copy of
/// the log looks intact, and the node could help to elect a leader that lacks a committed outcome. The node therefore
/// stops counting as the member that made those promises, until an operator readmits it.
package enum VoteRecordLoss {
    /// Makes a formed directory that has lost its vote record an unformed one, whose ID is `fresh`.
    ///
    /// Call it before `LogJournal.recover`, which writes a new `PROMISE` and so removes the evidence.
    ///
    /// - Returns: whether the directory has a new identity, which is then durable.
    /// - Throws: `JournalError` if the disk fails, or if `PROMISE` belongs to another node or a newer release.
    package static func replaceIdentityIfLost(
        on disk: inout some Disk,
        configuration: JournalConfiguration,
        fresh: DirectoryID
    ) throws(JournalError) -> Bool {
        guard var file = try IdentityFile.load(from: &disk).file, file.identity.isFormed,
            try isLost(in: LogDirectory(on: &disk, configuration), on: &disk)
        else { return false }
        file.identity.leaveCluster(as: fresh)
        // Starts are counted for each ID.
        file.identity.starts = 0
        do {
            for operation in file.write() { try disk.perform(operation) }
        } catch { throw .disk(error) }
        return true
    }

    /// One intact copy of any vote record is enough, because a power cut can tear the newest record.
    ///
    /// The file has its full size before the directory is formed. But it has no record until the first batch of the log
    /// is durable, so only a second batch proves that a record was written.
    private static func isLost(in directory: LogDirectory, on disk: inout some Disk)
        throws(JournalError) -> Bool
    {
        guard directory.promise.newest == nil else { return false }
        guard directory.promise.hasFullSize else { return true }
        for file in directory.segmentFiles where try hasLaterBatch(in: file, on: &disk) {
            return true
        }
        return false
    }

    /// Whether a segment has the header of any batch after the log's first one.
    private static func hasLaterBatch(in file: String, on disk: inout some Disk)
        throws(JournalError) -> Bool
    {
        var reader = try SegmentReader(file, on: &disk)
        guard let segment = try reader.header(from: &disk) else { return false }
        var offset = Sector.size
        while let at = try reader.load(at: offset, count: BatchHeader.size, from: &disk),
            let batch = BatchHeader(reader.bytes, at: at), batch.salt == segment.salt
        {
            if batch.number > 1 { return true }
            offset += Sector.roundUp(BatchHeader.size + batch.length)
        }
        return false
    }
}
