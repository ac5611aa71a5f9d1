package import Raft
package import Store
package import Verification

/// A record of a checkpoint, and where it will lie once that is durable.
package typealias WrittenRecord = (item: EncodedRecords.Item, location: RecordLocation)

/// What a checkpoint takes from the state machine, and gives back to it.
extension StateStore {
    /// Begins a checkpoint of the state as it is now, as of its newest entry.
    ///
    /// - Parameters:
    ///   - machine: the state.
    ///   - entry: the newest one that it includes.
    ///   - terms: those of the log through that entry.
    ///   - asEvidence: the state differs from the others', and is kept to be looked at.
    package mutating func beginCheckpoint(
        of machine: inout StateMachine,
        at entry: EntryID,
        terms: [TermRun],
        asEvidence: Bool = false
    ) {
        let records = machine.dirtyRecordCount
        beginCheckpoint(
            Manifest(
                cluster: cluster,
                node: node,
                entry: entry,
                time: Timestamp(milliseconds: machine.time.milliseconds),
                terms: terms,
                hashKey: machine.hash.key,
                attempts: machine.openedCount,
                nextRun: 0,
                runs: [],
                head: machine.beginCheckpoint()
            ),
            records: records,
            asEvidence: asEvidence
        )
    }

    /// Adds records to the checkpoint under way.
    package mutating func write(_ encoded: EncodedRecords, into written: inout [WrittenRecord]) {
        var start = 0
        for item in encoded.items {
            let location = write(encoded.bytes[start..<item.end], RecordLabel(item))
            written.append((item, location))
            start = item.end
        }
    }

    /// Notes where records lie, now that their checkpoint is durable.
    package mutating func settle(
        _ written: ArraySlice<WrittenRecord>,
        in machine: inout StateMachine
    ) {
        for (item, location) in written {
            if let old = machine.settle(item, at: location) {
                superseded(old)
                superseded(ordinal: item.ordinal)
            }
            isLive(location)
        }
    }
}
