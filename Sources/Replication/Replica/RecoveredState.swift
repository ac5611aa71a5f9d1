import Journal
import Raft
import Store
import Verification

/// What a start finds on the disk: the newest checkpoint, and the log after it.
struct RecoveredState: ~Copyable {
    let log: RecoveredLog
    var store: StateStore
    var counters: ReplicaCounters
    /// Cost of the entries replayed since the newest checkpoint.
    var appliedBytes: Int
    /// There was no checkpoint to begin with.
    let isFromLogAlone: Bool
    /// Why the checkpoint could not be used, if so.
    let setAside: String?
    /// Set if the end of the log was cut.
    let tornTail: TornTail?
    let damage: [LogDamage]
    /// Why there is no state, though there is a checkpoint and the log after it, if so.
    var stateFault: String?
    /// The damage that is the reason, if any is.
    var stateDamage: JournalError?
    /// It differs from the others'.
    var hasDiffered = false
    /// An operator wanted another one before this start, which has none yet.
    var isGivenUp = false
    /// That of the checkpoint, or of a committed entry after it.
    var membership: Membership?
    var journal: LogJournal
    var machine: StateMachine
}

extension RecoveredState {
    /// Loads the checkpoint and replays the log after it.
    ///
    /// A damaged checkpoint is moved aside where the whole log is there: all that it says is in the log as
    /// well. Elsewhere, and where others have the state and the log is long, the log after it is kept, since others may
    /// count on it, and the state comes from the leader: meanwhile this node votes and acknowledges, which it cannot do
    /// while it replays. But without the checkpoint's manifest nobody can say what that log goes on from.
    ///
    /// What is here of another node's state makes way if there is no room for that.
    static func recover(
        from disk: inout some Disk,
        _ configuration: ReplicaConfiguration,
        _ intake: inout Intake,
        report: (IndexNotice) -> Void
    ) throws(JournalError) -> RecoveredState {
        do {
            return try recoverBesideFetched(from: &disk, configuration, &intake, report: report)
        } catch {
            guard case .disk(let reason) = error, reason.isLackOfRoom,
                try StateStore.giveUpFetched(on: &disk)
            else { throw error }
            return try recoverBesideFetched(from: &disk, configuration, &intake, report: report)
        }
    }

    private static func recoverBesideFetched(
        from disk: inout some Disk,
        _ configuration: ReplicaConfiguration,
        _ intake: inout Intake,
        report: (IndexNotice) -> Void
    ) throws(JournalError) -> RecoveredState {
        do {
            return try attemptWithIndex(from: &disk, configuration, &intake, report)
        } catch {
            guard let file = error.fileOfState else { throw error }
            if try !mayReplay(without: file, on: &disk, configuration) {
                // Nobody has it again: what is there is left as it is.
                if configuration.isAlone { throw error }
                return try attempt(from: &disk, configuration, &intake, report, stateDamage: error)
            }
            do {
                try StateStore.setAside(on: &disk)
            } catch { throw .disk(error) }
            return try attempt(from: &disk, configuration, &intake, report, setAside: "\(error)")
        }
    }

    /// Tries again without the index files if one turns out to be corrupt.
    private static func attemptWithIndex(
        from disk: inout some Disk,
        _ configuration: ReplicaConfiguration,
        _ intake: inout Intake,
        _ report: (IndexNotice) -> Void
    ) throws(JournalError) -> RecoveredState {
        do {
            return try attempt(from: &disk, configuration, &intake, report)
        } catch {
            guard case .damaged(let file, _, _) = error, IndexName.number(of: file) != nil
            else { throw error }
            report(.discarded("\(error)"))
            do {
                for name in try disk.list() where IndexName.number(of: name) != nil {
                    try disk.perform(.remove(file: name))
                }
            } catch { throw .disk(error) }
            return try attempt(from: &disk, configuration, &intake, report)
        }
    }

    /// Whether the log makes the state again that a damaged file was part of.
    private static func mayReplay(
        without file: String,
        on disk: inout some Disk,
        _ configuration: ReplicaConfiguration
    ) throws(JournalError) -> Bool {
        if file == RunName.manifest {
            guard configuration.isAlone else { return true }
            return try isLogWhole(on: &disk, configuration.journal)
        }
        let store = try StateStore.open(
            on: &disk,
            cluster: configuration.journal.cluster,
            node: configuration.raft.node
        )
        let entry = store.checkpointEntry
        if !configuration.isAlone, configuration.isLong(entry?.index ?? .zero) { return false }
        return try isLogWhole(through: entry, on: &disk, configuration.journal)
    }

    /// Whether the log reaches from the first entry to where it ends, without damage.
    ///
    /// It has to reach at least through an entry that a checkpoint stands for: else damage at its end would be taken for an
    /// unfinished write.
    private static func isLogWhole(
        through known: EntryID? = nil,
        on disk: inout some Disk,
        _ configuration: JournalConfiguration
    ) throws(JournalError) -> Bool {
        var configuration = configuration
        configuration.canRepair = false
        do throws(JournalError) {
            _ = try LogJournal.recover(
                from: &disk,
                configuration: configuration,
                through: known
            ) { _ in }
            return true
        } catch {
            switch error {
            case .damaged, .missing, .promiseLost: return false
            default: throw error
            }
        }
    }

    private static func attempt(
        from disk: inout some Disk,
        _ configuration: ReplicaConfiguration,
        _ intake: inout Intake,
        _ report: (IndexNotice) -> Void,
        setAside: String? = nil,
        stateDamage: JournalError? = nil
    ) throws(JournalError) -> RecoveredState {
        var store = try StateStore.open(
            on: &disk,
            cluster: configuration.journal.cluster,
            node: configuration.raft.node,
            pieceSize: configuration.state.pieceSize
        )
        let isGivenUp = !configuration.isAlone && store.manifest?.isGivenUp == true
        var stateFault =
            stateDamage.map { "\($0)" } ?? (isGivenUp ? "a rebuild was requested" : nil)
        var machine =
            stateFault == nil
            ? try restore(&store, from: &disk, configuration, report) : empty(configuration)
        var counters = ReplicaCounters()
        let isFromLogAlone = store.manifest == nil
        let checkpoint =
            store.manifest.map {
                LogCheckpoint(
                    last: $0.entry,
                    time: $0.time,
                    terms: $0.terms,
                    isFetched: $0.isFetched
                )
            } ?? .none
        var bytes = 0
        var journal = configuration.journal
        // Alone, there is nobody to repair from.
        journal.canRepair = !configuration.isAlone
        // The journal reads the disk meanwhile: from the first entry on that needs a record from the
        // store, entries wait. Without a checkpoint none does. What is too much for memory is read again (`catchUp`).
        var waiting: [Entry] = []
        // What a lone node's log had when its checkpoint was given up for it, it must have now.
        let known =
            configuration.isAlone && store.manifest == nil
            ? try StateStore.entrySetAside(on: &disk) : nil
        var membership = try? store.manifest.flatMap {
            Membership(decoding: try $0.state().membership)
        }
        let recovered = try LogJournal.recover(
            from: &disk,
            configuration: journal,
            after: checkpoint,
            through: known
        ) { entry in
            if entry.kind == .configuration { membership = entry.membership ?? membership }
            guard stateFault == nil, !configuration.state.isMuch(bytes: bytes, in: machine) else {
                return
            }
            bytes += entry.cost
            guard waiting.isEmpty, isLoaded(entry, machine) else {
                waiting.append(entry)
                return
            }
            ReplicaNode.replay(entry, into: &machine, &counters, &intake)
        }
        let log = recovered.log
        let tornTail = recovered.tornTail
        let logDamage = recovered.damage
        if let setAside, !configuration.isAlone, configuration.isLong(log.hardState.commitIndex) {
            stateFault = setAside
            machine = empty(configuration)
            waiting = []
        }
        bytes -= waiting.reduce(0) { $0 + $1.cost }
        for entry in waiting {
            // A small entry can load a large record. `catchUp` replays the rest, with checkpoints.
            if configuration.state.isMuch(bytes: bytes, in: machine) { break }
            bytes += entry.cost
            try store.loadRecords(for: entry, into: &machine, from: &disk)
            ReplicaNode.replay(entry, into: &machine, &counters, &intake)
            machine.evict(keeping: configuration.state.cacheBytes)
        }
        waiting = []
        var start = RecoveredState(
            log: log,
            store: store,
            counters: counters,
            appliedBytes: bytes,
            isFromLogAlone: isFromLogAlone,
            setAside: stateFault == nil ? setAside : nil,
            tornTail: tornTail,
            damage: logDamage,
            stateFault: stateFault,
            stateDamage: stateDamage,
            membership: membership,
            journal: recovered.takeJournal(),
            machine: machine
        )
        start.isGivenUp = isGivenUp
        start.hasDiffered = isGivenUp && start.hasKeptItsState
        if stateFault == nil { try start.catchUp(on: &disk, configuration, &intake) }
        return start
    }

    /// The state of this checkpoint, with entries since, is kept as evidence.
    private var hasKeptItsState: Bool {
        guard let kept = store.keptEntry?.index, let own = store.checkpointEntry?.index else {
            return false
        }
        return kept >= own
    }

    static func empty(_ configuration: ReplicaConfiguration) -> StateMachine {
        StateMachine(
            limits: configuration.limits,
            hash: AttemptHash(
                key: configuration.journal.salt,
                bits: configuration.state.hashBits
            )
        )
    }

    static func restore(
        _ store: inout StateStore,
        from disk: inout some Disk,
        _ configuration: ReplicaConfiguration,
        _ report: (IndexNotice) -> Void = { _ in }
    ) throws(JournalError) -> StateMachine {
        try store.openIndex(on: &disk, hashBits: configuration.state.hashBits, report: report)
        guard let manifest = store.manifest else {
            return empty(configuration)
        }
        var machine: StateMachine
        do {
            machine = try StateMachine(
                restoring: manifest.head,
                limits: configuration.limits,
                hash: AttemptHash(key: manifest.hashKey, bits: configuration.state.hashBits)
            )
        } catch {
            throw JournalError(error, in: RunName.manifest, at: 0)
        }
        guard machine.appliedIndex.number == manifest.entry.index.number else {
            throw .damaged(
                file: RunName.manifest,
                offset: 0,
                what: "its state is that of entry \(machine.appliedIndex.number)"
            )
        }
        let found = store.indexFiles.last
        try store.catchUpIndex(on: &disk, configuration.state.index, machine.hash, report: report)
        let open = try store.locateRecords(on: &disk, into: &machine)
        // A state that was wrong when it was written may not fit what it was written to.
        let counted = machine.counters.attempts(in: .open)
        guard counted == UInt64(open) else {
            // An old index file is suspected first, since it costs least to rebuild.
            let suspect = found == nil ? manifest.runs.last?.file : store.indexFiles.last
            throw .damaged(
                file: suspect ?? RunName.manifest,
                offset: 0,
                what: "the runs have \(open) open attempts, the checkpoint counts \(counted)"
            )
        }
        try manifest.checkCount(machine.settledCount, machine.retention)
        return machine
    }

    private static func isLoaded(_ entry: Entry, _ machine: borrowing StateMachine) -> Bool {
        guard entry.kind == .command, machine.mayNeedLoads else { return true }
        var places: [RecordPlace] = []
        machine.unloaded(forCommand: entry.payload, into: &places)
        return places.isEmpty
    }
}

extension JournalError {
    /// The file of the state store that is damaged or missing, which the log can make again.
    fileprivate var fileOfState: String? {
        switch self {
        case .damaged(let file, _, _), .missing(let file):
            file == RunName.manifest || RunName.sequence(file) != nil ? file : nil
        case .disk, .invalidClusterName, .otherCluster, .otherNode, .otherMembers,
            .unsupportedVersion, .promiseLost, .unfinishedRestore:
            nil
        }
    }
}
