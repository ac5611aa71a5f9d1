import Digest
package import Journal
package import Raft
import Store
import Verification

/// Makes the data directory of a node of a new cluster from a backup or a `Survivor`.
package struct Restoration: Sendable {
    /// Whose directory it will be.
    package struct Target: Sendable {
        package var cluster: String
        package var node: NodeID
        /// Drawn for this directory: its name.
        package var directory: DirectoryID
        /// Drawn for this directory's log.
        package var salt: UInt64
        package var segmentSize: Int

        package init(
            cluster: String,
            node: NodeID,
            directory: DirectoryID,
            salt: UInt64,
            segmentSize: Int
        ) {
            self.cluster = cluster
            self.node = node
            self.directory = directory
            self.salt = salt
            self.segmentSize = segmentSize
        }
    }

    /// What may be in a directory that counts as empty.
    private static let lock = "LOCK"
    private static let pieceSize = 1024 * 1024
    /// Cost of the entries of one write.
    private static let writeCost = 1024 * 1024

    /// What the new directory will hold.
    struct Contents {
        /// The last entry of the log, and its log time.
        var entry: EntryID
        var time: Timestamp
        var firstIndex: LogIndex
        var terms: [TermRun]
        /// A survivor's may be older than `entry`, or absent.
        var checkpoint: Manifest?
        /// The checkpoint's `StateSum`.
        var state: [UInt8]?
        var level: UInt8
        var digestKeyMark: UInt64
        var intake: [[UInt8]] = []
    }

    /// Passes the entries of the source's log to a closure, in order.
    typealias Entries<Source> = (inout Source, (Entry) throws(JournalError) -> Void)
        throws(JournalError) -> Void

    private let contents: Contents
    private let target: Target

    init(_ contents: Contents, _ target: Target) {
        self.contents = contents
        self.target = target
    }

    /// Restores a backup, which is checked before, into an empty directory, which is checked after.
    ///
    /// While it goes on the directory has a file (`RestoreMark`) with which no node starts on it.
    ///
    /// - Throws: `JournalError` with what is wrong with the backup, or with the directory.
    package static func restore(
        from source: inout some Disk,
        to disk: inout some Disk,
        as target: Target
    ) throws(JournalError) -> BackupInspection {
        let found = try BackupInspection(&source)
        if let damage = found.damage.first {
            throw .damaged(file: damage.file, offset: damage.offset, what: damage.what)
        }
        guard let checkpoint = found.state?.manifest else {
            throw .missing(file: RunName.manifest)
        }
        let backup = found.manifest
        let contents = Contents(
            entry: backup.entry,
            time: backup.time,
            firstIndex: backup.firstIndex,
            terms: checkpoint.terms,
            checkpoint: checkpoint,
            state: backup.state,
            level: backup.level,
            digestKeyMark: backup.digestKeyMark
        )
        try Restoration(contents, target).run(from: &source, to: &disk) {
            (source, body) throws(JournalError) in
            for name in backup.files.map(\.name).sorted() {
                guard let first = EntryFile.first(in: name) else { continue }
                try EntryFile.forEach(in: name, first: first, on: &source) {
                    (entry, _) throws(JournalError) in try body(entry)
                }
            }
        }
        return found
    }

    func run<Source: Disk>(
        from source: inout Source,
        to disk: inout some Disk,
        entries: Entries<Source>
    ) throws(JournalError) {
        let names: [String]
        do { names = try disk.list() } catch { throw .disk(error) }
        if names.contains(RestoreMark.file) { throw .unfinishedRestore(file: RestoreMark.file) }
        if let name = names.first(where: { $0 != Self.lock }) {
            throw .damaged(file: name, offset: 0, what: "the directory is not empty")
        }
        try write(from: &source, to: &disk, entries)
        try check(&disk)
        try Self.perform([.remove(file: RestoreMark.file), .syncDirectory], &disk)
    }

    private static func perform(
        _ operations: [DiskOperation],
        _ disk: inout some Disk
    ) throws(JournalError) {
        do {
            for operation in operations { try disk.perform(operation) }
        } catch { throw .disk(error) }
    }

    // MARK: Writing

    private func write<Source: Disk>(
        from source: inout Source,
        to disk: inout some Disk,
        _ entries: Entries<Source>
    ) throws(JournalError) {
        let mark = RestoreMark.file
        try Self.perform(
            [.create(file: mark, size: 0), .sync(file: mark), .syncDirectory],
            &disk
        )
        for run in contents.checkpoint?.runs ?? [] { try copy(run, from: &source, to: &disk) }
        try writeLog(from: &source, to: &disk, entries)
        if let checkpoint = contents.checkpoint { try write(checkpoint, &disk) }
        try writeIntake(&disk)
        var identity = DirectoryIdentity(
            cluster: target.cluster,
            node: target.node,
            directory: target.directory,
            run: 0,
            place: 0
        )
        // No process has started on it, and it may be moved to where one will.
        identity.starts = 0
        identity.level = contents.level
        identity.restoredThrough = contents.entry
        var file = IdentityFile(identity)
        try Self.perform(file.write(isThere: false) + [.syncDirectory], &disk)
        if contents.digestKeyMark != 0 {
            try DigestKeyMark.write(contents.digestKeyMark, to: &disk)
        }
    }

    private func copy(
        _ run: Run,
        from source: inout some Disk,
        to disk: inout some Disk
    ) throws(JournalError) {
        try Self.perform([.create(file: run.file, size: 0)], &disk)
        var at = 0
        while at < run.bytes {
            let bytes: [UInt8]
            do {
                bytes = try source.read(
                    run.file,
                    at: at,
                    count: min(Self.pieceSize, run.bytes - at)
                )
            } catch { throw .disk(error) }
            guard !bytes.isEmpty else {
                throw .damaged(file: run.file, offset: at, what: "the file ends here")
            }
            try Self.perform([.write(file: run.file, offset: at, bytes: bytes)], &disk)
            at += bytes.count
        }
        try Self.perform([.sync(file: run.file)], &disk)
    }

    /// The log is the same entries in segments of the new node: none of its promises, which were another's.
    ///
    /// Nor does it let directories in that were another cluster's: whoever applies it from its beginning, for want of a
    /// checkpoint, would shut out those that stand for the nodes now.
    private func writeLog<Source: Disk>(
        from source: inout Source,
        to disk: inout some Disk,
        _ entries: Entries<Source>
    ) throws(JournalError) {
        var writer = LogWriter(self)
        var batch = EntryBatch()
        try entries(&source) { entry throws(JournalError) in
            var entry = entry
            if entry.kind == .command {
                entry.payload = Command.forgettingAdmission(entry.payload)
            }
            if entry.kind == .configuration { (entry.kind, entry.payload) = (.noop, []) }
            guard let full = batch.add(entry, limit: Self.writeCost) else { return }
            try writer.write(full, &disk)
        }
        try writer.write(batch.rest, &disk)
        try writer.finish(&disk)
    }

    /// The files name their cluster, so the records are written again; they keep their request IDs.
    private func writeIntake(_ disk: inout some Disk) throws(JournalError) {
        var journal = IntakeJournal(journalConfiguration)
        var rest = contents.intake[...]
        while !rest.isEmpty {
            var items: [IntakeItem] = []
            var free = journal.maxBatchBytes
            while let payload = rest.first, items.isEmpty || payload.count + 16 <= free {
                items.append(.taken(number: journal.takeNumber(), payload: rest.removeFirst()))
                free -= payload.count + 16
            }
            try Self.perform(journal.append(items), &disk)
        }
    }

    private var journalConfiguration: JournalConfiguration {
        JournalConfiguration(
            cluster: target.cluster,
            node: target.node,
            salt: target.salt,
            segmentSize: target.segmentSize
        )
    }

    private func write(_ checkpoint: Manifest, _ disk: inout some Disk) throws(JournalError) {
        var manifest = checkpoint
        manifest.cluster = target.cluster
        manifest.node = target.node
        manifest.isFetched = false
        // The directories that were let in are those of the cluster that it comes from.
        var machine = try checkpoint.state()
        machine.forgetAdmissions()
        manifest.head = machine.encodeHead()
        let file = RunName.temporary(1)
        try Self.perform(
            [
                .create(file: file, size: 0),
                .write(file: file, offset: 0, bytes: manifest.fileContent),
                .sync(file: file), .syncDirectory,
                .rename(from: file, to: RunName.manifest), .syncDirectory,
            ],
            &disk
        )
    }

    // MARK: Checking

    private func check(_ disk: inout some Disk) throws(JournalError) {
        let state = try StateInspection(&disk)
        let log = try LogInspection(&disk)
        if let damage = state.damage.first ?? log.damage.first ?? log.tornTail {
            throw .damaged(file: damage.file, offset: damage.offset, what: damage.what)
        }
        guard state.digest == contents.state, state.manifest?.entry == contents.checkpoint?.entry
        else {
            throw .damaged(
                file: RunName.manifest,
                offset: 0,
                what: "the state is not the one that was copied"
            )
        }
        let entries = log.segments.reduce(0) { $0 + $1.entries }
        guard log.lastEntry == contents.entry, log.hardState.commitIndex == contents.entry.index,
            entries == contents.entry.index.next.distance(from: contents.firstIndex)
        else {
            throw .damaged(
                file: log.segments.last?.file ?? "the log",
                offset: 0,
                what: "the log has \(entries) entries through \(log.lastEntry)"
            )
        }
        guard log.identity?.directory == target.directory,
            log.identity?.restoredThrough == contents.entry
        else {
            throw .damaged(file: IdentityFile.name, offset: 0, what: "it is not what was written")
        }
    }

    /// Entries gathered for one write.
    private struct EntryBatch {
        private(set) var rest: [Entry] = []
        private var cost = 0

        mutating func add(_ entry: Entry, limit: Int) -> [Entry]? {
            rest.append(entry)
            cost += entry.cost
            guard cost >= limit else { return nil }
            defer {
                rest = []
                cost = 0
            }
            return rest
        }
    }

    /// Writes the log by the journal's own means.
    private struct LogWriter: ~Copyable {
        private let restoration: Restoration
        private var journal: LogJournal?
        private var number: UInt64 = 0

        init(_ restoration: Restoration) { self.restoration = restoration }

        private var term: Term { restoration.contents.entry.term }

        private mutating func begin(
            at time: Timestamp,
            _ disk: inout some Disk
        ) throws(JournalError) {
            guard journal == nil else { return }
            let chain = EntryChain(
                from: restoration.contents.firstIndex,
                through: restoration.contents.entry.index,
                terms: restoration.contents.terms
            )
            let before = chain.before
            journal = try LogJournal.begin(
                on: &disk,
                configuration: restoration.journalConfiguration,
                after: before,
                time: time,
                terms: restoration.contents.terms.filter { $0.first <= before.index }
            )
            try append(HardState(currentTerm: term, commitIndex: before.index), [], &disk)
        }

        mutating func write(
            _ entries: [Entry],
            _ disk: inout some Disk
        ) throws(JournalError) {
            guard let first = entries.first else { return }
            try begin(at: first.time, &disk)
            try append(nil, entries, &disk)
        }

        mutating func finish(_ disk: inout some Disk) throws(JournalError) {
            try begin(at: restoration.contents.time, &disk)
            let last = restoration.contents.entry.index
            try append(HardState(currentTerm: term, commitIndex: last), [], &disk)
        }

        private mutating func append(
            _ state: HardState?,
            _ entries: [Entry],
            _ disk: inout some Disk
        ) throws(JournalError) {
            number += 1
            journal?.append(
                LogWrite(number: WriteNumber(number), entries: entries, hardState: state)
            )
            try journal?.flush(on: &disk)
        }
    }
}
