import Raft

/// What hinders a node although it is up, and how long its peers wait for it as a leader.
package struct NodeVitals: Hashable, Sendable {
    /// Far above a healthy volume, and enough for callers to notice once commits need this disk.
    private static let slowSync: UInt64 = 200_000_000

    /// Nanoseconds per sync of the log, as of its latest writes.
    package var syncTime: UInt64
    package var isCaughtUp: Bool
    package var preference: LeaderPreference
    /// In nanoseconds.
    var electionTimeout: UInt64

    package var isDiskSlow: Bool { syncTime >= Self.slowSync }
}

/// Like a `Release`, they travel as round trips to nodes that do not exist.
extension NodeVitals {
    private static let syncItem = NodeID(.max - 1)
    private static let caughtUpItem = NodeID(.max - 2)
    private static let preferenceItem = NodeID(.max - 3)
    private static let timeoutItem = NodeID(.max - 4)

    var reportItems: [RoundTripReport.Item] {
        let microseconds = UInt32(clamping: max(1, syncTime / 1000))
        let timeout = UInt32(clamping: electionTimeout / 1000)
        return [
            .init(node: Self.syncItem, roundTrip: microseconds, silence: .max),
            .init(node: Self.caughtUpItem, roundTrip: isCaughtUp ? 1 : nil, silence: .max),
            .init(node: Self.preferenceItem, roundTrip: preference.packed, silence: .max),
            .init(node: Self.timeoutItem, roundTrip: timeout, silence: .max),
        ]
    }

    init?(reportedIn report: RoundTripReport) {
        guard let microseconds = report[Self.syncItem]?.roundTrip,
            let packed = report[Self.preferenceItem]?.roundTrip,
            let timeout = report[Self.timeoutItem]?.roundTrip
        else { return nil }
        syncTime = UInt64(microseconds) * 1000
        isCaughtUp = report[Self.caughtUpItem]?.roundTrip != nil
        preference = LeaderPreference(packed: packed)
        electionTimeout = UInt64(timeout) * 1000
    }
}
