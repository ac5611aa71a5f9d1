import Raft

/// What hinders a node although it is up, and how long its peers wait for it as a leader.
package struct NodeVitals: Hashable, Sendable {
    /// Far above a healthy volume, and enough for callers to notice once commits need this disk.
    private static let slowSync: UInt64 = 200_000_000

    /// Nanoseconds per sync of the log, as of its latest writes.
    package var syncTime: UInt64
    package var isCaughtUp: Bool
    /// Both are `nil` for a release before 0.6.0; the timeout is in nanoseconds.
    package var preference: LeaderPreference?
    var electionTimeout: UInt64?
    /// `nil` also for a node without checkers.
    package var checkers: LeaderPreference.Services?

    package var isDiskSlow: Bool { syncTime >= Self.slowSync }
}

/// Like a `Release`, they travel as round trips to nodes that do not exist, which every release ignores.
extension NodeVitals {
    private static let syncItem = NodeID(.max - 1)
    private static let caughtUpItem = NodeID(.max - 2)
    private static let preferenceItem = NodeID(.max - 3)
    private static let timeoutItem = NodeID(.max - 4)
    private static let checkersItem = NodeID(.max - 5)

    var reportItems: [RoundTripReport.Item] {
        let microseconds = UInt32(clamping: max(1, syncTime / 1000))
        let timeout = electionTimeout.map { UInt32(clamping: $0 / 1000) }
        let checkers = checkers.map {
            [RoundTripReport.Item(node: Self.checkersItem, roundTrip: $0.packed, silence: .max)]
        }
        return [
            .init(node: Self.syncItem, roundTrip: microseconds, silence: .max),
            .init(node: Self.caughtUpItem, roundTrip: isCaughtUp ? 1 : nil, silence: .max),
            .init(node: Self.preferenceItem, roundTrip: preference?.packed, silence: .max),
            .init(node: Self.timeoutItem, roundTrip: timeout, silence: .max),
        ] + (checkers ?? [])
    }

    /// Fails for a release that does not report them.
    init?(reportedIn report: RoundTripReport) {
        guard let microseconds = report[Self.syncItem]?.roundTrip else { return nil }
        syncTime = UInt64(microseconds) * 1000
        isCaughtUp = report[Self.caughtUpItem]?.roundTrip != nil
        preference = report[Self.preferenceItem]?.roundTrip.map(LeaderPreference.init(packed:))
        electionTimeout = report[Self.timeoutItem]?.roundTrip.map { UInt64($0) * 1000 }
        checkers = report[Self.checkersItem]?.roundTrip.map(LeaderPreference.Services.init(packed:))
    }
}
