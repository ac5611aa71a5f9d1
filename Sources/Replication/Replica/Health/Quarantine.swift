package import Raft
package import Verification

/// Why a replica does not serve: its state is not what the others have.
package struct Quarantine: Hashable, Sendable {
    package var mismatch: DigestMismatch
    /// The state was built from the log alone, and differs.
    package var isConfirmed = false
}

/// What operators are told of digests.
package enum DigestNotice: Hashable, Sendable {
    case quarantined(DigestMismatch)
    /// The state that differs is on the disk as it is at this entry, to be looked at.
    case evidenceKept(EntryID)
    /// No majority of the nodes has the same digest.
    case noMajority(index: EntryIndex)
    /// A peer waits for the checkpoint at this entry, which no majority has confirmed.
    case unconfirmed(index: EntryIndex, peer: NodeID)
    case rebuilding
    /// The owner starts anew from the disk.
    case startsAnew
    /// The state was built from the log alone, and differs.
    case rebuiltInVain(DigestMismatch)
}
