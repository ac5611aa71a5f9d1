import Digest
package import Journal
package import Raft

/// A run that was fetched from another node, whole or in part, for a checkpoint that has not come to be: the next try goes
/// on with it.
///
/// A number that a published checkpoint gave a run is given to no other one in that directory, so they say what is in it.
package struct FetchedRun: Sendable {
    package var source: NodeID
    package var directory: DirectoryID?
    /// As the source has it, and under the number that it has here.
    package var theirs: Run
    package var ours: Run
    /// Bytes that are here, durable.
    package var count: Int
    /// How far those were looked through.
    package var scan: RunScan?

    package init(
        source: NodeID,
        directory: DirectoryID?,
        theirs: Run,
        ours: Run,
        count: Int,
        scan: RunScan? = nil
    ) {
        self.source = source
        self.directory = directory
        self.theirs = theirs
        self.ours = ours
        self.count = count
        self.scan = scan
    }
}

/// The file `CHECKPOINT-fetched-in-parts`: whose runs some files of this directory are, and how much of each is here, so that a fetch
/// goes on where it was when its node starts anew.
///
/// First the list, which is written before anything of the runs is; then a mark for each run, in a place of its own. A mark
/// is written over the one before, always after what it says was made durable. So it is true whenever it is whole, and needs
/// no sync; where it is not, that run begins anew.
package enum FetchFile {
    /// As long as the names of checkpoints in the making: a program that does not know it removes it as one of those, with the
    /// runs, and does not leave it to one that would believe it later.
    package static let name = "CHECKPOINT-fetched-in-parts"
    private static let magic: UInt64 = 0x4448_4354_4546_4456  // "VDFETCHD"
    private static let version: UInt32 = 1
    private static let headerSize = 40
    private static let entrySize = Run.encodedSize + 8
    /// Divides a sector, so that no mark lies in two.
    private static let markSize = 32
    private static let maxBytes = 64 * 1024 * 1024

    /// Bytes of a run after which its mark is made durable.
    private static let syncEvery = 16 * 1024 * 1024

    private static func marks(_ runs: Int) -> Int {
        (headerSize + runs * entrySize + 4 + markSize - 1) & ~(markSize - 1)
    }

    /// How the file takes the place of the one before.
    ///
    /// - Parameters:
    ///   - runs: of one source, all that its checkpoint has.
    ///   - temporary: a name for the file in the making.
    /// - Returns: the steps, the last of which makes it durable.
    package static func replacement(
        _ runs: [FetchedRun],
        temporary: String
    ) -> [DiskOperation] {
        var bytes: [UInt8] = []
        bytes.append(littleEndian: magic)
        bytes.append(littleEndian: version)
        bytes.append(littleEndian: runs.first?.source.number ?? 0)
        let directory = runs.first?.directory ?? .none
        bytes.append(littleEndian: directory.high)
        bytes.append(littleEndian: directory.low)
        bytes.append(littleEndian: UInt64(runs.count))
        for run in runs {
            run.theirs.encode(into: &bytes)
            bytes.append(littleEndian: run.ours.sequence)
        }
        bytes.append(littleEndian: CRC32C.checksum(of: bytes))
        bytes.append(zeroes: marks(runs.count) - bytes.count)
        for run in runs { bytes += mark(run) }
        return [
            .create(file: temporary, size: 0), .write(file: temporary, offset: 0, bytes: bytes),
            .sync(file: temporary), .rename(from: temporary, to: name), .syncDirectory,
        ]
    }

    /// Notes how much of a run is here, once a piece of it is durable.
    ///
    /// - Parameters:
    ///   - run: `count` bytes of it are here.
    ///   - at: its position in the list.
    ///   - runs: how many that has.
    ///   - piece: bytes of the run that were written last.
    /// - Returns: the steps.
    package static func progress(
        _ run: FetchedRun,
        at: Int,
        of runs: Int,
        piece: Int
    ) -> [DiskOperation] {
        let offset = marks(runs) + at * markSize
        let write = DiskOperation.write(file: name, offset: offset, bytes: mark(run))
        let isDue =
            run.count == run.theirs.bytes
            || run.count / syncEvery != (run.count - piece) / syncEvery
        return isDue ? [write, .sync(file: name)] : [write]
    }

    /// What was not looked through yet is fetched again: the beginning of a record, at most.
    private static func mark(_ run: FetchedRun) -> [UInt8] {
        var done = run.scan?.progress ?? RunScan.Progress()
        if run.count == run.theirs.bytes { done.position = run.count }
        var bytes: [UInt8] = []
        bytes.append(littleEndian: UInt64(done.position))
        bytes.append(littleEndian: UInt64(done.listed))
        bytes.append(littleEndian: UInt32(done.records))
        bytes.append(littleEndian: done.checksum)
        bytes.append(littleEndian: UInt32(truncatingIfNeeded: run.ours.sequence))
        bytes.append(littleEndian: CRC32C.checksum(of: bytes))
        return bytes
    }

    /// Reads what a fetch has left.
    ///
    /// - Returns: runs of which something is here; none if the file is not there or cannot be used, since the fetch begins
    ///   anew then.
    /// - Throws: `JournalError` if the disk fails otherwise than by not giving back what was written.
    static func read(on disk: inout some Disk) throws(JournalError) -> [FetchedRun] {
        var found: [FetchedRun] = []
        for (run, mark) in try list(on: &disk) {
            let size: Int
            do {
                size = try disk.size(of: run.ours.file)
            } catch {
                if error.isNoSuchFile { continue }
                throw .disk(error)
            }
            guard size == run.ours.bytes, let done = progress(mark, of: run.ours) else { continue }
            var run = run
            run.count = done.position + done.listed
            if done.position < run.theirs.bytes {
                run.scan = RunScan(run.theirs, checksEnds: false, after: done)
            }
            found.append(run)
        }
        return found
    }

    /// The names of all runs in the list, whether anything of them is here or not.
    static func files(on disk: inout some Disk) throws(JournalError) -> Set<String> {
        Set(try list(on: &disk).map(\.run.ours.file))
    }

    private static func list(
        on disk: inout some Disk
    ) throws(JournalError) -> [(run: FetchedRun, mark: [UInt8])] {
        let size: Int
        do {
            guard try disk.list().contains(name) else { return [] }
            size = try disk.size(of: name)
        } catch { throw .disk(error) }
        guard size <= maxBytes else { return [] }
        do throws(JournalError) {
            return list(in: try disk.readPatiently(name, at: 0, count: size))
        } catch {
            guard error.isDamage else { throw error }
            return []
        }
    }

    private static func list(in bytes: [UInt8]) -> [(run: FetchedRun, mark: [UInt8])] {
        guard bytes.count >= headerSize + 4, bytes.uint64(at: 0) == magic,
            bytes.uint32(at: 8) == version
        else { return [] }
        let count = Int(clamping: bytes.uint64(at: 32))
        guard count <= bytes.count / entrySize,
            bytes.count == marks(count) + count * markSize
        else { return [] }
        let end = headerSize + count * entrySize
        guard CRC32C.checksum(of: bytes[..<end]) == bytes.uint32(at: end) else { return [] }
        let directory = DirectoryID(high: bytes.uint64(at: 16), low: bytes.uint64(at: 24))
        return (0..<count).compactMap { at in
            let entry = headerSize + at * entrySize
            guard let theirs = Run(bytes, at: entry) else { return nil }
            var ours = theirs
            ours.sequence = bytes.uint64(at: entry + Run.encodedSize)
            guard ours.sequence.isInCounterRange else { return nil }
            let run = FetchedRun(
                source: NodeID(bytes.uint32(at: 12)),
                directory: directory == .none ? nil : directory,
                theirs: theirs,
                ours: ours,
                count: 0
            )
            return (run, Array(bytes[(marks(count) + at * markSize)...].prefix(markSize)))
        }
    }

    /// - Returns: `nil` if the mark is not whole, or nothing of the run is here.
    private static func progress(_ mark: [UInt8], of run: Run) -> RunScan.Progress? {
        guard CRC32C.checksum(of: mark[..<(markSize - 4)]) == mark.uint32(at: markSize - 4),
            mark.uint32(at: 24) == UInt32(truncatingIfNeeded: run.sequence),
            let position = Int(exactly: mark.uint64(at: 0)),
            let listed = Int(exactly: mark.uint64(at: 8)),
            position > 0, position <= run.bytes, listed <= run.bytes - position,
            listed <= run.records * FooterEntry.size
        else { return nil }
        return RunScan.Progress(
            position: position,
            records: Int(mark.uint32(at: 16)),
            listed: listed,
            checksum: mark.uint32(at: 20)
        )
    }
}
