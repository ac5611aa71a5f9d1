import Journal
import Raft
import Store
import Verification

/// Peers' questions for records that are damaged there; one is looked into at a time.
struct RecordCopies {
    struct Wish: Hashable {
        var peer: NodeID
        var trace: RecordTrace
    }
    var wishes: [Wish] = []
    /// For the first of them.
    var underWay: RecordSearch?
    /// The runs that are looked through, pinned in the store.
    var handles: [Int] = []
}

/// Copies of single records, for peers that repair theirs.
///
/// Also a node that lags, differs or has no state gives them: a copy counts only if it has the very bytes that were lost.
extension ReplicaNode {
    mutating func serveRecord(_ trace: RecordTrace, to peer: NodeID) {
        let wish = RecordCopies.Wish(peer: peer, trace: trace)
        guard !copies.wishes.contains(wish),
            copies.wishes.count(where: { $0.peer == peer }) < ReplicaNode.maxRecordRepairs
        else { return }
        copies.wishes.append(wish)
    }

    /// Part of the house-keeping: turns to the next wish.
    mutating func lookForCopy() {
        guard copies.underWay == nil, let trace = copies.wishes.first?.trace else { return }
        if let payload = machine.residentRecord(ordinal: trace.ordinal),
            let copy = copy(of: payload[...], for: trace)
        {
            return answerWish(copy)
        }
        copies.handles = store.pinCheckpoint()
        goOn(with: RecordSearch(for: .ordinal(trace.ordinal), in: store.manifest?.runs ?? []))
    }

    mutating func copyRead(_ result: Result<[UInt8], DiskError>, of read: DiskRead) {
        guard var search = copies.underWay else { return }
        // What is damaged here as well is for this node's own scrub to tell.
        let bytes = try? result.get()
        if search.take(bytes) != nil, let bytes,
            let payload = try? StateStore.record(in: bytes, of: read),
            let copy = copy(of: payload, for: copies.wishes[0].trace)
        {
            answerWish(copy)
        } else {
            goOn(with: search)
        }
        lookForCopy()
    }

    /// A record in the form that the peer had: its merges may have dropped the details sooner than this node's.
    private func copy(of payload: ArraySlice<UInt8>, for trace: RecordTrace) -> [UInt8]? {
        if trace.record(of: payload) != nil { return Array(payload) }
        return machine.compactForm(of: payload).flatMap {
            trace.record(of: $0[...]) == nil ? nil : $0
        }
    }

    private mutating func goOn(with search: RecordSearch) {
        guard read(search, for: .recordCopy) != nil else { return answerWish(nil) }
        copies.underWay = search
    }

    private mutating func answerWish(_ payload: [UInt8]?) {
        let wish = copies.wishes.removeFirst()
        output.send(.pull(.record(wish.trace, payload)), to: wish.peer)
        for handle in copies.handles { store.unpin(handle) }
        copies.handles = []
        copies.underWay = nil
    }

    /// Has the next piece of a search read; `nil` if the search is over.
    mutating func read(_ search: RecordSearch, for owner: DiskReads.Owner) -> DiskRead? {
        guard let (file, offset, count) = search.wanted else { return nil }
        return diskReads.issue(DiskRead(file, at: offset, count: count), for: owner, into: &output)
    }
}
