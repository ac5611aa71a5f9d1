import Journal
import Raft
import Store

/// The checkpoints that peers are downloading from this node, at most one for each peer.
///
/// An offer pins its data files. Otherwise each compaction would make a slow peer start over, and it might never finish.
struct SnapshotOffers {
    struct Offer {
        let manifest: Manifest
        /// The entry as of which its data files were last compacted.
        let compactedAt: LogIndex
        let manifestBytes: [UInt8]
        /// The store's handles of its data files.
        fileprivate let handles: [Int]
        fileprivate let peer: NodeID
        fileprivate var requestedAt: Instant
        /// The handle of the data file that the peer has requested last.
        fileprivate(set) var lastFile: Int?
    }

    /// A peer that has been silent for this long has finished, or will start over.
    private static let timeout = Duration.seconds(30)

    private var offers: [Offer] = []

    subscript(peer: NodeID) -> Offer? { offers.first { $0.peer == peer } }

    /// The log after this entry must be kept, because a peer will need it after its download.
    var oldestEntry: LogIndex? { offers.map(\.manifest.entry.index).min() }

    /// Pins the store's checkpoint, whose manifest this is, for a peer that has no offer.
    mutating func begin(
        _ manifest: Manifest,
        compactedAt: LogIndex,
        to peer: NodeID,
        _ store: inout StateStore,
        at now: Instant
    ) {
        offers.append(
            Offer(
                manifest: manifest,
                compactedAt: compactedAt,
                manifestBytes: manifest.encoded(),
                handles: store.pinCheckpoint(),
                peer: peer,
                requestedAt: now
            )
        )
    }

    /// Returns the peer's offer, and extends its life.
    mutating func renew(for peer: NodeID, at now: Instant) -> Offer? {
        guard let at = offers.firstIndex(where: { $0.peer == peer }) else { return nil }
        offers[at].requestedAt = now
        return offers[at]
    }

    mutating func noteRead(of file: String, for peer: NodeID, _ store: StateStore) {
        guard let at = offers.firstIndex(where: { $0.peer == peer }) else { return }
        offers[at].lastFile = offers[at].handles.first { store.run($0)?.file == file }
    }

    mutating func end(for peer: NodeID, _ store: inout StateStore) {
        end(&store) { $0.peer == peer }
    }

    mutating func expire(_ store: inout StateStore, at now: Instant) {
        end(&store) { $0.requestedAt.advanced(by: Self.timeout) <= now }
    }

    private mutating func end(_ store: inout StateStore, where isOver: (Offer) -> Bool) {
        for offer in offers where isOver(offer) {
            for handle in offer.handles { store.unpin(handle) }
        }
        offers.removeAll(where: isOver)
    }
}
