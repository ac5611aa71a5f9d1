import Digest
package import Journal
package import Raft
package import Verification

extension StateStore {
    /// A store that only reads the records of a checkpoint.
    package init(reading manifest: Manifest?) {
        self.init(cluster: "", node: NodeID(0), manifest: manifest, kept: nil, pieceSize: nil)
    }

    /// Finds the newest checkpoint, and removes what neither that needs, nor the state that is kept as evidence, nor a fetch
    /// that goes on.
    ///
    /// Where there is none, since it was moved aside or is lost, runs go with the store's first work, and not before: first
    /// the log has to be found whole that is to make them again.
    ///
    /// - Parameters:
    ///   - disk: the files; it need not hold any.
    ///   - cluster: whose state it has to be.
    ///   - node: of which node.
    ///   - pieceSize: bytes of one write, about.
    /// - Returns: the store, with the newest checkpoint or none.
    /// - Throws: `JournalError` if the checkpoint cannot be used; nothing is changed then.
    package static func open(
        on disk: inout some Disk,
        cluster: String,
        node: NodeID,
        pieceSize: Int? = nil
    ) throws(JournalError) -> StateStore {
        let found = try readManifest(on: &disk, cluster: cluster, node: node)
        let manifest = found?.manifest
        let kept = try KeptState(on: &disk)
        let fetched = try FetchFile.read(on: &disk)
        var store = StateStore(
            cluster: cluster,
            node: node,
            manifest: manifest,
            kept: kept,
            pieceSize: pieceSize
        )
        do {
            if let found, let damage = found.damage, try mend(found.manifest, on: &disk) {
                store.mended.append("\(damage)")
            }
            // The process may have ended between the manifest's replacement and its being durable:
            // then the disk may come back with the one before, whose runs must not be gone.
            try disk.perform(.syncDirectory)
            let needed = Set((manifest?.runs ?? []).map(\.file))
            // One that became this node's checkpoint is over.
            if fetched.allSatisfy({ isFree($0.ours.file, needed, kept) }) {
                store.fetched = fetched
            }
            let parts = Set(store.fetched.map(\.ours.file))
            let names = try disk.list()
            for name in names where !parts.contains(name) {
                if name == FetchFile.name {
                    if parts.isEmpty { try disk.perform(.remove(file: name)) }
                } else if manifest == nil, let run = RunName.sequence(name) {
                    store.removeLater(run)
                } else if let operation = cleanUp(name, needed, kept) {
                    try disk.perform(operation)
                }
            }
        } catch {
            throw .disk(error)
        }
        return store
    }

    /// Whether neither the newest checkpoint nor the state that is kept as evidence has a run.
    private static func isFree(_ run: String, _ needed: Set<String>, _ kept: KeptState?) -> Bool {
        !needed.contains(run) && kept?.files.contains(run) != true
    }

    /// Removes what a fetch has left, for a start that needs the room.
    ///
    /// - Parameter disk: the files.
    /// - Returns: false if there was nothing that no checkpoint has.
    /// - Throws: `JournalError` if the disk fails.
    package static func giveUpFetched(on disk: inout some Disk) throws(JournalError) -> Bool {
        var needed: Set<String> = []
        let names: [String]
        do { names = try disk.list() } catch { throw .disk(error) }
        if names.contains(RunName.manifest) {
            do throws(JournalError) {
                needed = Set(
                    try Manifest.read(RunName.manifest, on: &disk).manifest.runs.map(\.file)
                )
            } catch {
                // Nobody knows what it needs.
                guard error.isDamage else { throw error }
                return false
            }
        }
        let kept = try KeptState(on: &disk)
        let runs = try FetchFile.files(on: &disk)
        let left = names.filter { runs.contains($0) && isFree($0, needed, kept) }
        do {
            for name in left + (names.contains(FetchFile.name) ? [FetchFile.name] : []) {
                try disk.perform(.remove(file: name))
            }
            try disk.perform(.syncDirectory)
        } catch { throw .disk(error) }
        return !left.isEmpty
    }

    private static func readManifest(
        on disk: inout some Disk,
        cluster: String,
        node: NodeID
    ) throws(JournalError) -> (manifest: Manifest, damage: JournalError?)? {
        do {
            guard try disk.list().contains(RunName.manifest) else { return nil }
        } catch {
            throw .disk(error)
        }
        let (manifest, damage) = try Manifest.read(RunName.manifest, on: &disk)
        guard manifest.cluster == cluster else {
            throw .otherCluster(
                file: RunName.manifest,
                found: manifest.cluster,
                expected: cluster
            )
        }
        guard manifest.node == node else {
            throw .otherNode(file: RunName.manifest, found: manifest.node, expected: node)
        }
        return (manifest, damage)
    }

    /// Writes a manifest of which one copy is damaged anew; where there is no room the other one has to do.
    private static func mend(
        _ manifest: Manifest,
        on disk: inout some Disk
    ) throws(DiskError) -> Bool {
        let file = RunName.temporary(0)
        do {
            // A start that ended in the middle of this has left it.
            if try disk.list().contains(file) { try disk.perform(.remove(file: file)) }
            try disk.perform(.create(file: file, size: 0))
            try disk.perform(.write(file: file, offset: 0, bytes: manifest.fileContent))
        } catch {
            guard error.isLackOfRoom else { throw error }
            return false
        }
        try disk.perform(.sync(file: file))
        try disk.perform(.syncDirectory)
        try disk.perform(.rename(from: file, to: RunName.manifest))
        return true
    }

    /// Moves a checkpoint that cannot be used aside as evidence, so that the next start goes by the
    /// log alone.
    package static func setAside(on disk: inout some Disk) throws(DiskError) {
        for operation in setAside { try disk.perform(operation) }
    }

    /// The entry of the checkpoint that was moved aside last; nil if there is none, or its manifest is what was damaged.
    package static func entrySetAside(on disk: inout some Disk) throws(JournalError) -> EntryID? {
        do {
            guard try disk.list().contains(damagedManifest) else { return nil }
        } catch {
            throw .disk(error)
        }
        do throws(JournalError) {
            return try Manifest.read(damagedManifest, on: &disk).manifest.entry
        } catch {
            guard error.isDamage else { throw error }
            return nil
        }
    }

    package static let setAside: [DiskOperation] = [
        .rename(from: RunName.manifest, to: damagedManifest), .syncDirectory,
    ]
    private static let damagedManifest = "damaged-" + RunName.manifest

    /// Reads the lists of the runs that no index file covers: calls `body` with the newest version of each attempt.
    ///
    /// - Parameters:
    ///   - disk: the files; a damaged list is mended there.
    ///   - hash: that of the records' attempts.
    ///   - body: gets where the record lies, and whether its attempt is open.
    /// - Throws: `JournalError` if a run is not there, or its list is damaged and so is a record of it. Records
    ///   themselves are checked when they are read.
    package mutating func forEachRecord(
        on disk: inout some Disk,
        _ hash: AttemptHash,
        _ body: (_ place: RecordPlace, _ isOpen: Bool) -> Void
    ) throws(JournalError) {
        var seen = OrdinalSet()
        for handle in order.reversed() {
            guard let run = held[handle]?.run else { continue }
            try checkFile(of: run, on: &disk)
            guard !isCovered(handle) else { continue }
            var live = 0
            let damage = try FooterReader.forEachEntry(
                of: run,
                asOf: checkpointIndex,
                hash,
                on: &disk
            ) { entry in
                guard seen.insert(entry.ordinal) else { return }
                indexing.supersede(entry.ordinal)
                live += entry.length
                body(place(of: entry, in: handle), entry.isOpen)
            }
            if let damage { mended.append("\(damage)") }
            held[handle]?.liveBytes = live
        }
    }

    /// A record count may size an allocation only once its file is known to be that large.
    func checkSizes(on disk: inout some Disk) throws(JournalError) {
        for run in order.reversed().compactMap(run) { try StateStore.checkSize(run, on: &disk) }
    }

    /// Checks the size of a data file, and repairs its header.
    mutating func checkFile(of run: Run, on disk: inout some Disk) throws(JournalError) {
        try StateStore.checkSize(run, on: &disk)
        if let damage = try StateStore.mendHeader(of: run, on: &disk) { mended.append("\(damage)") }
    }

    static func check(_ run: Run, on disk: inout some Disk) throws(JournalError) {
        try checkSize(run, on: &disk)
        let header = try disk.readPatiently(run.file, at: 0, count: RunHeader.size)
        try RunHeader.check(header, sequence: run.sequence, file: run.file)
    }

    /// Writes a header that is not whole again: the manifest knows all that it says.
    ///
    /// Nothing else needs it. If the disk refuses, the run is merged once it is looked through.
    ///
    /// - Returns: how it was damaged, if it was.
    /// - Throws: `JournalError` if this is another run, or one of a newer version.
    private static func mendHeader(
        of run: Run,
        on disk: inout some Disk
    ) throws(JournalError) -> JournalError? {
        var header: [UInt8] = []
        do throws(JournalError) {
            header = try disk.readPatiently(run.file, at: 0, count: RunHeader.size)
        } catch {
            guard error.isDamage else { throw error }
        }
        guard !RunHeader.isWhole(header) else {
            try RunHeader.check(header, sequence: run.sequence, file: run.file)
            return nil
        }
        let whole = RunHeader.encoded(sequence: run.sequence)
        do {
            try disk.perform(.write(file: run.file, offset: 0, bytes: whole))
            try disk.perform(.sync(file: run.file))
        } catch {}
        return RunHeader.damage(in: run.file)
    }

    private static func checkSize(_ run: Run, on disk: inout some Disk) throws(JournalError) {
        let size: Int
        do {
            size = try disk.size(of: run.file)
        } catch {
            throw error.isNoSuchFile ? .missing(file: run.file) : .disk(error)
        }
        guard size == run.bytes else {
            throw .damaged(
                file: run.file,
                offset: min(size, run.bytes),
                what: "it has \(size) bytes and should have \(run.bytes)"
            )
        }
    }
}

/// Reads the list of records of a run.
enum FooterReader {
    /// Entries of one piece.
    private static let pieceEntries = 64 * 1024

    /// Reads it twice: nothing is taken from it before its checksum is known to match.
    ///
    /// - Returns: how it was damaged, if the records have made it again.
    static func forEachEntry(
        of run: Run,
        asOf checkpoint: LogIndex,
        _ hash: AttemptHash,
        on disk: inout some Disk,
        _ body: (FooterEntry) -> Void
    ) throws(JournalError) -> JournalError? {
        func deliver(_ bytes: [UInt8], count: Int) throws(JournalError) {
            for position in 0..<count {
                let entry = FooterEntry(bytes, at: position * FooterEntry.size)
                guard entry.isValid(asOf: checkpoint) else { throw run.invalidEntryError }
                body(entry)
            }
        }
        var damage: JournalError?
        do throws(JournalError) {
            try read(run, on: &disk) { _, _ in }
        } catch {
            guard case .damaged = error, let list = try makeAgain(run, hash, on: &disk) else {
                throw error
            }
            mend(run, list, on: &disk)
            try deliver(list, count: run.records)
            damage = error
        }
        if damage == nil { try read(run, on: &disk, deliver) }
        return damage
    }

    /// Makes a run's list again from the records, which say all of it.
    ///
    /// - Returns: the bytes that were written, as the manifest's checksum says; `nil` if a record is damaged as well.
    private static func makeAgain(
        _ run: Run,
        _ hash: AttemptHash,
        on disk: inout some Disk
    ) throws(JournalError) -> [UInt8]? {
        var list: [UInt8] = []
        var scan = RunScan(run, checksEnds: false)
        while scan.position < run.footerOffset, let piece = scan.wanted() {
            let count = min(piece.count, run.footerOffset - piece.offset)
            do throws(JournalError) {
                let bytes = try disk.readPatiently(run.file, at: piece.offset, count: count)
                try scan.take(bytes) { offset, payload throws(JournalError) in
                    let said: (hash: UInt64, ordinal: UInt64, isOpen: Bool)
                    do { said = try hash.listing(of: payload) } catch {
                        throw .damaged(file: run.file, offset: offset, what: "\(error)")
                    }
                    FooterEntry(
                        hash: said.hash,
                        ordinal: said.ordinal,
                        offset: offset,
                        length: RunRecord.prefix + payload.count,
                        isOpen: said.isOpen
                    ).encode(into: &list)
                }
            } catch {
                guard case .damaged = error else { throw error }
                return nil
            }
        }
        guard list.count == run.records * FooterEntry.size,
            CRC32C.checksum(of: list) == run.footerChecksum
        else { return nil }
        return list
    }

    /// Writes a list over the damaged one.
    ///
    /// This start has it in memory, and needs no more. If the disk refuses, the next one makes it again, and a look
    /// through the run says until then that it is damaged.
    private static func mend(_ run: Run, _ list: [UInt8], on disk: inout some Disk) {
        do {
            try disk.perform(.write(file: run.file, offset: run.footerOffset, bytes: list))
            try disk.perform(.sync(file: run.file))
        } catch { return }
    }

    private static func read(
        _ run: Run,
        on disk: inout some Disk,
        _ body: (_ piece: [UInt8], _ entries: Int) throws(JournalError) -> Void
    ) throws(JournalError) {
        var checksum: UInt32 = 0
        var left = run.records
        var at = run.footerOffset
        while left > 0 {
            let count = min(left, pieceEntries)
            let bytes = try disk.readPatiently(run.file, at: at, count: count * FooterEntry.size)
            guard bytes.count == count * FooterEntry.size else {
                throw .damaged(file: run.file, offset: at, what: "its list of records is cut off")
            }
            checksum = CRC32C.checksum(of: bytes, continuing: checksum)
            try body(bytes, count)
            left -= count
            at += bytes.count
        }
        guard checksum == run.footerChecksum else {
            throw .damaged(
                file: run.file,
                offset: run.footerOffset,
                what: "the checksum of its list of records does not match"
            )
        }
    }
}
