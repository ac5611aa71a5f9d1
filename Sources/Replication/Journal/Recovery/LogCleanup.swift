import Raft

/// The changes of segment files by which recovery removes a torn write or corruption.
///
/// A crash between any two of them leaves a directory that recovers to the same log.
struct LogCleanup {
    private let directory: LogDirectory

    init(_ directory: LogDirectory) { self.directory = directory }

    /// Removes what a crash has left of files that were being created or deleted, and makes `PROMISE` writable.
    func prepare(_ disk: inout some Disk) throws(DiskError) {
        let unfinished = directory.names.filter { $0.hasSuffix(SegmentName.unfinished) }
        let expired = directory.names.filter { name in
            SegmentName.anySequence(name).map { $0 < directory.oldestSequence } ?? false
        }
        for name in unfinished + expired { try disk.perform(.remove(file: name)) }
        if !directory.promise.fileExists {
            try disk.perform(.create(file: Promise.file, size: Promise.size))
            try disk.perform(.sync(file: Promise.file))
        }
        for operation in directory.promise.renewal { try disk.perform(operation) }
        try disk.perform(.syncDirectory)
    }

    /// Removes everything after the last intact batch, and makes sure that this batch is durable.
    ///
    /// `keepsSpare` keeps an empty next segment, because a nearly full disk may have no room to create it again.
    func truncate(after log: ScannedLog, keepsSpare: Bool, on disk: inout some Disk)
        throws(DiskError)
    {
        let spare = keepsSpare ? log.segments.last.map { SegmentName.file($0.sequence + 1) } : nil
        for file in directory.segmentFiles.dropFirst(log.nextFile) {
            try disk.perform(file == spare ? .sync(file: file) : .remove(file: file))
        }
        try removeStrayIndexes(of: log, on: &disk)
        guard let segment = log.segments.last else { return }
        let file = SegmentName.file(segment.sequence)
        // The next batch may be shorter, and no rest of the torn one must then look like a later batch.
        for piece in log.remainder.leftovers {
            let zeroes = [UInt8](repeating: 0, count: piece.count)
            try disk.perform(.write(file: file, offset: piece.lowerBound, bytes: zeroes))
        }
        // After a failed sync the last batch may be only in the page cache, with its pages marked clean.
        if let last = log.lastBatch {
            let bytes = try disk.read(file, at: last.lowerBound, count: last.count)
            try disk.perform(.write(file: file, offset: last.lowerBound, bytes: bytes))
        }
        try disk.perform(.sync(file: file))
    }

    /// Renames the corrupt segment and all later ones, and puts a copy of its intact batches in its place.
    ///
    /// - Returns: each file that is gone now, and the new names of all renamed files in the log's order.
    func setAside(after log: inout ScannedLog, on disk: inout some Disk)
        throws(DiskError) -> (gone: Set<String>, copies: [String])
    {
        var renamed = Array(directory.segmentFiles.dropFirst(log.nextFile))
        var gone = Set(renamed)
        // The newest goes first, so that a crash leaves no gap between segments.
        for file in renamed.reversed() { try rename(file, on: &disk) }
        if let segment = log.segments.last {
            let file = SegmentName.file(segment.sequence)
            renamed.insert(file, at: 0)
            let hasIntactBatch = segment.used > Sector.size
            if hasIntactBatch {
                let size = max(try disk.size(of: file), directory.configuration.segmentSize)
                try copy(file, segment.used, size: size, &disk)
                try rename(file, on: &disk)
                try disk.perform(.rename(from: file + SegmentName.unfinished, to: file))
                log.segments[log.segments.count - 1].capacity = size
            } else {
                try rename(file, on: &disk)
                gone.insert(file)
                log.segments.removeLast()
            }
        }
        try removeStrayIndexes(of: log, on: &disk)
        return (gone, renamed.map(directory.diagnosticName))
    }

    private func rename(_ file: String, on disk: inout some Disk) throws(DiskError) {
        try disk.perform(.rename(from: file, to: directory.diagnosticName(for: file)))
    }

    /// Removes the indexes of missing segments and of the last one, whose index would claim that another follows.
    private func removeStrayIndexes(of log: ScannedLog, on disk: inout some Disk) throws(DiskError)
    {
        let files = directory.segmentFiles
        let firstUnsealed =
            log.segments.last?.sequence
            ?? files.dropFirst(log.firstFile).first.flatMap(SegmentName.sequence) ?? 0
        for name in directory.names where name.hasSuffix(".idx") {
            guard let sequence = SegmentName.anySequence(name),
                sequence >= directory.oldestSequence,
                sequence >= firstUnsealed || !files.contains(SegmentName.file(sequence))
            else { continue }
            try disk.perform(.remove(file: name))
        }
        try disk.perform(.syncDirectory)
    }

    /// Makes a new file of the intact part of a segment, where the log goes on.
    private func copy(
        _ file: String,
        _ used: Int,
        size: Int,
        _ disk: inout some Disk
    ) throws(DiskError) {
        let new = file + SegmentName.unfinished
        try disk.perform(.create(file: new, size: size))
        var offset = 0
        while offset < used {
            let count = min(SegmentReader.pieceSize, used - offset)
            var bytes = try disk.read(file, at: offset, count: count)
            if offset == 0 { try setFileSize(size, in: &bytes, of: file) }
            try disk.perform(.write(file: new, offset: offset, bytes: bytes))
            offset += count
        }
        try disk.perform(.sync(file: new))
    }

    /// The header that a file begins with says no size if the segment was made again from the others' entries, and
    /// perhaps another one than the copy's: a copy that is cut short later is to be told from a torn write.
    private func setFileSize(
        _ size: Int,
        in bytes: inout [UInt8],
        of file: String
    ) throws(DiskError) {
        let sector = Array(bytes.prefix(Sector.size))
        guard var header = try? SegmentHeader(sector, file: file) else {
            // It was whole when the log was read, a moment ago.
            throw DiskError(operation: "read the header of \(file) again", code: 5)
        }
        header.fileSize = UInt64(size)
        bytes.replaceSubrange(..<Sector.size, with: header.encoded())
    }
}
