package import Journal
import Raft
package import Verification

/// What a node reports about its index file.
package enum IndexNotice: Hashable, Sendable {
    /// A page is corrupt; the file stays in use until the node can restart.
    case corrupt(String)
    /// The file cannot be used, and is rebuilt from the data files.
    case discarded(String)
    /// A start has indexed so many of the records that it has to.
    case rebuilding(records: Int, of: Int)
    case written(records: Int)
}

/// Synchronous work with the index file, before a node serves.
extension StateStore {
    /// Uses the newest index file that fits the checkpoint, with its predecessors, and removes all others.
    package mutating func openIndex(
        on disk: inout some Disk,
        hashBits: Int = 64,
        report: (IndexNotice) -> Void
    ) throws(JournalError) {
        let numbers: [UInt64]
        do { numbers = try disk.list().compactMap(IndexName.number) } catch { throw .disk(error) }
        indexing.nextNumber = (numbers.last ?? 0) &+ 1
        var damage: JournalError?
        var files: [IndexFile] = []
        for name in numbers.map(IndexName.file) where manifest != nil {
            do throws(JournalError) {
                files.append(try IndexFile(name, on: &disk))
            } catch {
                guard error.isDamage else { throw error }
                damage = damage ?? error
            }
        }
        for file in files.reversed() {
            let predecessors = file.predecessors.compactMap { number, salt in
                files.first { $0.name == IndexName.file(number) && $0.salt == salt }
            }
            guard let manifest, predecessors.count == file.predecessors.count,
                file.fits(manifest, AttemptHash(key: manifest.hashKey, bits: hashBits)),
                (predecessors + [file]).allSatisfy({ $0.hasRoom(for: manifest.runs) })
            else { continue }
            use(predecessors + [file])
            restoreLiveBytes()
            break
        }
        for name in numbers.map(IndexName.file) where !indexFiles.contains(name) {
            do { try disk.perform(.remove(file: name)) } catch { throw .disk(error) }
        }
        // An unfinished file behind the newest complete one is what any crash may leave.
        if let damage, files.isEmpty || files.last?.name != indexFiles.last {
            report(.discarded("\(damage)"))
        }
    }

    /// The newest index file has the live bytes of all covered data files.
    private mutating func restoreLiveBytes() {
        var bytes: [UInt64: Int] = [:]
        for source in indexing.locator.files.last?.sources ?? [] {
            bytes[source.sequence] = source.liveBytes
        }
        for handle in order {
            if let live = run(handle).flatMap({ bytes[$0.sequence] }) {
                held[handle]?.liveBytes = live
            }
        }
    }

    /// Indexes data files until few enough records are left to locate in memory, in passes that fit into it.
    ///
    /// A full disk ends this early.
    package mutating func catchUpIndex(
        on disk: inout some Disk,
        _ policy: IndexPolicy,
        _ hash: AttemptHash,
        report: (IndexNotice) -> Void
    ) throws(JournalError) {
        try checkSizes(on: &disk)
        var left: Int { uncoveredRuns.reduce(0) { $0 + $1.records } }
        let total = left
        while left >= 2 * policy.minRecords {
            report(.rebuilding(records: total - left, of: total))
            // Oldest first, since an uncovered version counts as newer than a covered one.
            var records = 0
            let runs = uncoveredRuns.prefix { run in
                defer { records += run.records }
                return records < policy.passRecords
            }
            beginRewrite(adding: runs, policy, hash)
            guard try completeRewrite(on: &disk, hash) else { return }
            restoreLiveBytes()
            report(.written(records: indexEntries))
        }
    }

    /// Does the whole rewrite that has begun; returns false if the disk is full.
    package mutating func completeRewrite(on disk: inout some Disk, _ hash: AttemptHash)
        throws(JournalError) -> Bool
    {
        while let run = indexing.rewrite?.input {
            try checkFile(of: run, on: &disk)
            let damage = try FooterReader.forEachEntry(
                of: run,
                asOf: checkpointIndex,
                hash,
                on: &disk
            ) {
                indexing.rewrite?.add($0)
            }
            if let damage { mended.append("\(damage)") }
            indexing.rewrite?.finishInput()
        }
        var hasRoom = true
        while isRewritingIndex {
            if let read = rewriteRead {
                let bytes = try disk.readPatiently(read.file, at: read.offset, count: read.count)
                try continueRewrite(with: bytes, of: read)
            }
            _ = stepRewrite()
            if try performBatches(on: &disk) > 0 { hasRoom = false }
        }
        return hasRoom
    }

    /// Tells the machine where the records are, and loads the open attempts.
    ///
    /// - Returns: the number of those.
    package mutating func locateRecords(on disk: inout some Disk, into machine: inout StateMachine)
        throws(JournalError) -> Int
    {
        try checkSizes(on: &disk)
        machine.reservePlaces(uncoveredRuns.reduce(0) { $0 + $1.records })
        var open: [RecordPlace] = []
        try forEachRecord(on: &disk, machine.hash) { place, isOpen in
            machine.place(place)
            if isOpen { open.append(place) }
        }
        let files = indexing.locator.files
        if !files.isEmpty {
            let attempts = order.compactMap(indexing.locator.source).reduce(0) {
                $0 + files[$1.file].sources[$1.source].attempts
            }
            // Attempts that have changed since their file was written are counted twice.
            let most = Int(clamping: machine.openedCount) - machine.settledCount
            machine.useIndexFiles(indexFilters, addingAttempts: min(attempts, most))
            for hash in files.flatMap(\.open) {
                open += try lookUp(hash, on: &disk, into: &machine).filter(\.isOpen).map(\.place)
            }
        }
        for place in open { try load(place, on: &disk, into: &machine) }
        return open.count
    }

    private func lookUp(_ hash: UInt64, on disk: inout some Disk, into machine: inout StateMachine)
        throws(JournalError) -> [(place: RecordPlace, isOpen: Bool)]
    {
        finish(try lookup(of: hash).completed(on: &disk), into: &machine)
    }

    /// Reads a record, or does a lookup, after which there may be records to read.
    package func load(
        _ place: RecordPlace,
        on disk: inout some Disk,
        into machine: inout StateMachine
    )
        throws(JournalError)
    {
        guard !place.isLookup else { return try _ = lookUp(place.hash, on: &disk, into: &machine) }
        let read = self.read(place.location, number: 0)
        let bytes = try disk.readPatiently(read.file, at: read.offset, count: read.count)
        let record = try StateStore.record(in: bytes, of: read)
        do {
            try machine.load(record, from: place)
        } catch {
            throw JournalError(error, in: read.file, at: read.offset)
        }
    }

    /// Does all work that waits for the disk; the log must be durable already.
    ///
    /// - Returns: the number of batches that found the disk full.
    @discardableResult
    package mutating func performBatches(on disk: inout some Disk) throws(JournalError) -> Int {
        var failures = 0
        while let batch = nextBatch(mayPublish: true) {
            var result: Result<Void, DiskError> = .success(())
            do throws(DiskError) {
                for operation in batch.operations { try disk.perform(operation) }
            } catch {
                result = .failure(error)
            }
            guard case .failed(_, let error) = completed(batch.number, result) else { continue }
            failures += 1
            guard error.isLackOfRoom else { throw .disk(error) }
        }
        return failures
    }
}
