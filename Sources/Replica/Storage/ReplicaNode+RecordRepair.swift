import Journal
import Raft
import Store

/// A record of the newest checkpoint whose checksum does not match, on its way to being what it was.
struct RecordRepair {
    enum Phase {
        case examining(RecordSearch, DiskRead)
        /// It could not be read, nothing is left of it, or the list has no such record.
        case unexamined
        case asking(RecordTrace, FooterEntry)
        /// A peer's copy waits for the disk.
        case copied([UInt8])
        case writing([UInt8])
    }
    let run: Run
    let offset: Int
    var phase = Phase.unexamined
    /// Whoever needs the record waits until then, before a whole state is fetched for it.
    var awaitedUntil: Instant
    /// The next step is tried then, once more.
    var dueAt: Instant
    /// Peers that have said that they have no copy, and how long until they are asked anew: a search costs them.
    var without: [NodeID] = []
    var pause = ReplicaNode.pullPatience
}

/// Single records of the state are repaired in place, from any peer's copy.
///
/// It takes neither a leader nor a state, here or there, and the node serves meanwhile. A checkpoint could only come from the
/// leader, with whatever damage that has (docs/decisions/0014-single-records.md).
extension ReplicaNode {
    /// Where more records are damaged at a time, a whole state costs less.
    static let maxRecordRepairs = 32
    private static let repairPatience = Duration.seconds(3)
    private static let longestRepairPause = Duration.seconds(600)

    /// Has a record repaired, unless that is being tried already.
    ///
    /// - Returns: whether it is worth waiting for. It goes on in any case, as long as the checkpoint has the run.
    @discardableResult
    mutating func repairRecord(in file: String, at offset: Int, at now: Instant) -> Bool {
        if let known = repairs.first(where: { $0.offset == offset && $0.run.file == file }) {
            return known.awaitedUntil > now
        }
        guard !isAlone, repairs.count < ReplicaNode.maxRecordRepairs,
            let run = store.manifest?.runs.first(where: { $0.file == file }),
            !repaired.contains(.init(run: run.sequence, offset: offset))
        else { return false }
        let until = now.advanced(by: ReplicaNode.repairPatience)
        repairs.append(RecordRepair(run: run, offset: offset, awaitedUntil: until, dueAt: now))
        return true
    }

    /// Part of the house-keeping: takes the steps that are due.
    mutating func keepRepairing(at now: Instant) {
        if health.isRepaired, !installer.isPublishing,
            repairs.allSatisfy({ $0.awaitedUntil <= now })
        {
            restart()
        }
        for i in repairs.indices.reversed() where repairs[i].dueAt <= now {
            guard store.manifest?.runs.contains(repairs[i].run) == true else {
                repairs.remove(at: i)
                continue
            }
            switch repairs[i].phase {
            case .unexamined:
                let search = RecordSearch(for: .offset(repairs[i].offset), in: [repairs[i].run])
                examine(i, search, at: now)
            case .asking(let trace, _): ask(i, for: trace, at: now)
            case .examining, .copied, .writing: break
            }
        }
    }

    /// A peer is there that may have what the others have not, and may be about to replace it by their checkpoint.
    mutating func askForRecords(_ peer: NodeID, at now: Instant) {
        for i in repairs.indices {
            repairs[i].without.removeAll { $0 == peer }
            repairs[i].dueAt = now
        }
    }

    // MARK: What is left of it

    private mutating func examine(_ i: Int, _ search: RecordSearch, at now: Instant) {
        guard let read = read(search, for: .repair) else {
            repairs[i].phase = .unexamined
            repairs[i].awaitedUntil = now
            return postponeRepair(i, at: now)
        }
        repairs[i].phase = .examining(search, read)
    }

    mutating func recordExamined(
        _ result: Result<[UInt8], DiskError>,
        of read: DiskRead,
        at now: Instant
    ) {
        for i in repairs.indices {
            guard case .examining(var search, read) = repairs[i].phase else { continue }
            let bytes = try? result.get()
            guard let entry = search.take(bytes), let bytes,
                let trace = RecordTrace(of: bytes, entry)
            else { return examine(i, search, at: now) }
            if (try? StateStore.record(in: bytes, of: read)) != nil {
                // It was read wrongly, or before its repair.
                forgetDamage(of: repairs.remove(at: i), at: now)
            } else {
                repairs[i].phase = .asking(trace, entry)
                ask(i, for: trace, at: now)
            }
            return
        }
    }

    // MARK: Asking

    private mutating func ask(_ i: Int, for trace: RecordTrace, at now: Instant) {
        repairs[i].dueAt = now.advanced(by: ReplicaNode.pullPatience)
        for peer in peers.connected where !repairs[i].without.contains(peer) {
            output.send(.pull(.recordWanted(trace)), to: peer)
        }
        if haveAllRefused(i) { postponeRepair(i, at: now) }
    }

    private func haveAllRefused(_ i: Int) -> Bool {
        peers.connected.allSatisfy(repairs[i].without.contains)
    }

    /// A peer's answer: the payload of its copy, or that it has none.
    mutating func receiveRecord(
        _ trace: RecordTrace,
        _ payload: [UInt8]?,
        from peer: NodeID,
        at now: Instant
    ) {
        for i in repairs.indices {
            guard case .asking(trace, let entry) = repairs[i].phase else { continue }
            if let payload, let record = trace.record(of: payload[...]), entry.fits(record) {
                repairs[i].phase = .copied(record)
                repairs[i].dueAt = now
                repairs[i].awaitedUntil = now.advanced(by: ReplicaNode.repairPatience)
            } else if !repairs[i].without.contains(peer) {
                repairs[i].without.append(peer)
                guard haveAllRefused(i) else { continue }
                repairs[i].awaitedUntil = now
                postponeRepair(i, at: now)
            }
        }
    }

    private mutating func postponeRepair(_ i: Int, at now: Instant) {
        repairs[i].without = []
        repairs[i].dueAt = now.advanced(by: repairs[i].pause)
        repairs[i].pause = min(repairs[i].pause * 2, ReplicaNode.longestRepairPause)
    }

    // MARK: Writing

    /// Writes a copy over its damaged record, when the store's own batch is done.
    mutating func nextRepairBatch() -> DiskBatch? {
        for i in repairs.indices where repairs[i].dueAt <= lastTurnAt {
            guard case .copied(let record) = repairs[i].phase,
                let batch = store.repairBatch(record, in: repairs[i].run, at: repairs[i].offset)
            else { continue }
            repairs[i].phase = .writing(record)
            return batch
        }
        return nil
    }

    /// The batch of `nextRepairBatch` has ended.
    mutating func repairWritten(isDurable: Bool, at now: Instant) {
        for i in repairs.indices {
            guard case .writing(let record) = repairs[i].phase else { continue }
            guard isDurable else {
                repairs[i].phase = .copied(record)
                return postponeRepair(i, at: now)
            }
            let repair = repairs.remove(at: i)
            let place = "\(repair.run.file) at byte \(repair.offset)"
            output.notices.append(.runDamaged(place, .repaired))
            scrubbing.state.count(repair.run, at: repair.offset)
            repaired.append(.init(run: repair.run.sequence, offset: repair.offset))
            health.recordRepaired()
            return forgetDamage(of: repair, at: now)
        }
    }

    /// The run is looked through once more, which says whether that was all.
    private mutating func forgetDamage(of repair: RecordRepair, at now: Instant) {
        let number = repair.run.sequence
        scrubbing.state.known[.init(run: number, offset: repair.offset)] = nil
        noteKept(at: now)
        guard let handle = store.run(after: number &- 1, through: number) else { return }
        scrubbing.state.urgent = handle
        if case .resting = scrubbing.state.phase { return }
        guard scrubbing.state.handle == handle else { return }
        // What the look under way has seen, or is reading, may be of before.
        scrubbing.state.read = nil
        endRunScrub()
    }
}
