internal import Raft
package import Verification

/// The software that a node runs.
package struct Release: Hashable, Sendable {
    /// The highest feature level that it supports.
    package var level: FeatureLevel
    /// Major × 1,000,000 + minor × 1,000 + patch.
    private var number: UInt32

    package static let current = Release(level: .newest, major: 0, minor: 12, patch: 0)

    package init(level: FeatureLevel, major: UInt32, minor: UInt32, patch: UInt32) {
        self.level = level
        number = major * 1_000_000 + minor * 1000 + patch
    }

    package var version: String { "\(number / 1_000_000).\(number / 1000 % 1000).\(number % 1000)" }
}

/// A node announces its release as two round trips to nodes that do not exist.
extension Release {
    private static let levelItem = NodeID(0)
    private static let versionItem = NodeID(.max)

    var announcement: [RoundTripReport.Item] {
        [
            .init(node: Release.levelItem, roundTrip: UInt32(level.number), silence: .max),
            .init(node: Release.versionItem, roundTrip: number, silence: .max),
        ]
    }

    init?(announcedIn report: RoundTripReport) {
        guard let announced = report[Release.levelItem]?.roundTrip,
            let number = report[Release.versionItem]?.roundTrip
        else { return nil }
        self.level = FeatureLevel(UInt8(clamping: announced))
        self.number = number
    }
}
