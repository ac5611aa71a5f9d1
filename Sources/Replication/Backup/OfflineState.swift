package import Journal
import Raft
import Store
package import Verification

/// The state of a verified backup or data directory, loaded without a node and without writing.
struct OfflineState: ~Copyable {
    private var store: StateStore
    private var machine: StateMachine

    init(_ checkpoint: Manifest?, on disk: inout some Disk) throws(JournalError) {
        var store = StateStore(reading: checkpoint)
        var machine = StateMachine()
        if let checkpoint { machine = try checkpoint.state() }
        _ = try store.locateRecords(on: &disk, into: &machine)
        self.store = store
        self.machine = machine
    }

    var point: RestorePoint { RestorePoint(of: machine) }

    /// Applies the next entry, and returns what it has decided.
    mutating func apply(_ entry: Entry, on disk: inout some Disk) throws(JournalError)
        -> [(attempt: AttemptID, state: AttemptState)]
    {
        let index = EntryIndex(entry.index.number)
        let time = LogTime(milliseconds: entry.time.milliseconds)
        try store.loadRecords(for: entry, into: &machine, from: &disk)
        machine.newlyDecided = []
        if entry.kind == .command,
            let command = try? Command(decoding: entry.payload, upTo: machine.level)
        {
            _ = machine.apply(command, at: index, time: time)
        } else {
            machine.applyControl(entry, at: index, time: time)
        }
        return (machine.newlyDecided ?? []).compactMap { id in
            machine.state(of: id).map { (id, $0) }
        }
    }
}

extension BackupInspection {
    /// That of its last entry; log time is ahead of it after a wrong clock.
    package var date: LogTime {
        let time = LogTime(milliseconds: manifest.time.milliseconds)
        return (try? state?.manifest?.state().calendar.date(of: time)) ?? time
    }

    package func restorePoint(on disk: inout some Disk) throws(JournalError) -> RestorePoint {
        try OfflineState(state?.manifest, on: &disk).point
    }
}
