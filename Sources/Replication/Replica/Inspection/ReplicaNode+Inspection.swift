package import Journal
package import Raft
import Store
package import Verification

/// Access for checkers and tests; the server uses none of it.
extension ReplicaNode {
    /// Fault injection: changes the state outside the log.
    package mutating func corruptState(_ change: (inout StateMachine) -> Void) { change(&machine) }

    package mutating func presence(of id: AttemptID) -> Presence { machine.presence(of: id) }

    /// An attempt as the state has it, wherever its record is; reads the disk at once.
    package borrowing func attempt(
        _ id: AttemptID,
        reading disk: DiskView,
        remembering known: inout CanonicalRecords
    ) -> AttemptView? {
        machine.attempt(
            id,
            indexed: disk.lookUp(id, in: store, machine),
            version: { disk.version(store.file(of: $0.location)) },
            reading: { record(at: $0, disk.read) },
            remembering: &known
        )
    }

    /// An attempt's timeline, wherever its record is; reads the disk at once.
    package borrowing func timeline(
        _ id: AttemptID,
        reading disk: DiskView
    ) -> [TimelineEntry]? {
        machine.timeline(id, indexed: disk.lookUp(id, in: store, machine)) {
            record(at: $0, disk.read)
        }
    }

    /// A number for the whole state, wherever its records are; reads the disk at once.
    package borrowing func canonicalFingerprint(
        reading disk: DiskView,
        remembering known: inout CanonicalRecords
    ) -> UInt64 {
        var versions: [Int: UInt64] = [:]
        return machine.canonicalFingerprint(
            indexed: disk.lookUp(nil, in: store, machine),
            version: { disk.version(of: $0, in: store, &versions) },
            reading: { record(at: $0, disk.read) },
            remembering: &known
        )
    }

    /// Entries of the log from one of them on, at least one unless the log has not got that one; reads the disk at once.
    package mutating func entries(
        from index: LogIndex,
        reading disk: DiskView
    ) throws(JournalError) -> [Entry] {
        let size = 1 << 16
        guard let read = journal.planRead(from: index, maxBytes: size) else { return [] }
        return try journal.entries(
            in: .success(disk.read(read)),
            of: read,
            from: index,
            maxBytes: size
        )
    }

    private borrowing func record(
        at place: RecordPlace,
        _ disk: (DiskRead) -> [UInt8]
    ) -> [UInt8] {
        let read = store.read(place.location, number: 0)
        return (try? StateStore.record(in: disk(read), of: read)).map { Array($0) } ?? []
    }

    /// A number for the state as the newest checkpoint on a disk has it, for checkers.
    ///
    /// With `forgetsAdmissions` it is that of the state that another cluster begins with.
    ///
    /// - Returns: the entry that it stands for, and the number; `nil` if there is no checkpoint.
    /// - Throws: `JournalError` if it cannot be used.
    package static func canonicalFingerprint(
        ofCheckpointOn disk: inout some Disk,
        version: (_ file: String) -> UInt64,
        configuration: ReplicaConfiguration,
        forgetsAdmissions: Bool = false,
        remembering known: inout CanonicalRecords
    ) throws(JournalError) -> (entry: EntryID, fingerprint: UInt64)? {
        var store = try StateStore.open(
            on: &disk,
            cluster: configuration.journal.cluster,
            node: configuration.raft.node
        )
        guard let manifest = store.manifest else { return nil }
        var machine = try RecoveredState.restore(&store, from: &disk, configuration)
        _ = store.finish(try store.lookup(of: nil).completed(on: &disk), into: &machine)
        if forgetsAdmissions { machine.forgetAdmissions() }
        var records: [RecordPlace: [UInt8]] = [:]
        for place in machine.unloadedPlaces {
            let file = store.file(of: place.location)
            if known.holds(place, version: version(file)) { continue }
            let read = store.read(place.location, number: 0)
            let bytes: [UInt8]
            do {
                bytes = try disk.read(read.file, at: read.offset, count: read.count)
            } catch { throw .disk(error) }
            records[place] = Array(try StateStore.record(in: bytes, of: read))
        }
        let fingerprint = machine.canonicalFingerprint(
            version: { version(store.file(of: $0.location)) },
            reading: { records[$0] ?? [] },
            remembering: &known
        )
        return (manifest.entry, fingerprint)
    }

    /// Places of runs that are known to be damaged, and those of them that are kept so.
    package var knownDamages: (all: Int, kept: Int) {
        (scrubber.ledger.count, scrubber.ledger.unrepairedCount)
    }

    /// Whether the newest durable checkpoint has a file.
    package func hasRun(_ file: String) -> Bool {
        store.manifest?.runs.contains { $0.file == file } ?? false
    }

    /// Where the record lies that was repaired last.
    package var lastRepaired: (file: String, offset: Int)? {
        repairs.repaired.last.map { (RunName.file($0.sequence), $0.offset) }
    }
}
