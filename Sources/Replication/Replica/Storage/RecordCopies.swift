import Journal
import Raft
import Store
import Verification

/// Finds copies of single records for peers that repair their own (`RecordRepairs`).
///
/// It owns the queue of requests, and searches for one at a time: in memory, then in the data
/// files. A search starts with the periodic tasks, or when the last one ends. Even a lagging or
/// diverged node may answer, because a copy counts only if it has the lost record's checksum.
struct RecordCopies {
    private struct Request: Equatable {
        var peer: NodeID
        var trace: RecordTrace
    }

    private var requests: [Request] = []
    /// The search for the first request, and the handles of the files that it has pinned.
    private var search: RecordSearch?
    private var pinned: [Int] = []

    mutating func enqueue(_ trace: RecordTrace, from peer: NodeID) {
        let request = Request(peer: peer, trace: trace)
        guard !requests.contains(request),
            requests.count(where: { $0.peer == peer }) < RecordRepairs.limit
        else { return }
        requests.append(request)
    }

    /// Starts on the next request, if there is one; returns the read that it needs.
    mutating func tick(
        _ store: inout StateStore,
        _ machine: borrowing StateMachine,
        into output: inout ReplicaOutput
    ) -> DiskRead? {
        guard search == nil, let ordinal = requests.first?.trace.ordinal else { return nil }
        if let payload = machine.residentRecord(ordinal: ordinal),
            let found = match(payload[...], machine)
        {
            reply(found, &store, into: &output)
            return nil
        }
        pinned = store.pinCheckpoint()
        search = RecordSearch(for: .ordinal(ordinal), in: store.manifest?.runs ?? [])
        if let read = search?.nextRead { return read }
        reply(nil, &store, into: &output)
        return nil
    }

    /// Takes the result of its read; returns the next one.
    mutating func take(
        _ result: Result<[UInt8], DiskError>,
        of read: DiskRead,
        _ store: inout StateStore,
        _ machine: borrowing StateMachine,
        into output: inout ReplicaOutput
    ) -> DiskRead? {
        guard search != nil else { return nil }
        // Corruption on this node is left to its scrubber.
        let bytes = try? result.get()
        var found: [UInt8]?
        if search?.take(bytes) != nil, let bytes,
            let payload = try? StateStore.record(in: bytes, of: read)
        {
            found = match(payload, machine)
        }
        if found == nil, let next = search?.nextRead { return next }
        reply(found, &store, into: &output)
        return tick(&store, machine, into: &output)
    }

    /// The record in the peer's form: its compaction may have dropped the details sooner.
    private func match(_ payload: ArraySlice<UInt8>, _ machine: borrowing StateMachine) -> [UInt8]?
    {
        let trace = requests[0].trace
        if trace.record(of: payload) != nil { return Array(payload) }
        return machine.compactForm(of: payload).flatMap {
            trace.record(of: $0[...]) == nil ? nil : $0
        }
    }

    private mutating func reply(
        _ payload: [UInt8]?,
        _ store: inout StateStore,
        into output: inout ReplicaOutput
    ) {
        let request = requests.removeFirst()
        output.send(.pull(.record(request.trace, payload)), to: request.peer)
        for file in pinned { store.unpin(file) }
        (search, pinned) = (nil, [])
    }
}

extension RecordSearch {
    /// `nil` once the search is over.
    var nextRead: DiskRead? { wanted.map { DiskRead($0.0, at: $0.1, count: $0.2) } }
}
