internal import Replica
internal import Verification

/// Which release each node of a run has, and when an operator changes that.
struct UpgradePlan: Sendable {
    struct Switch: Sendable {
        var at: UInt64
        var node: Int
        var release: Release
    }

    /// The release with the level before the newest.
    static let previous = Release(
        level: FeatureLevel(FeatureLevel.newest.number - 1),
        major: 0,
        minor: 0,
        patch: 1
    )

    /// What all nodes start with.
    private(set) var first = Release.current
    /// In the order of time; the last one of each node is to the current release.
    private(set) var switches: [Switch] = []
    /// From then on an operator tries to finish the upgrade; `nil` in a run that needs none.
    private(set) var finishAt: UInt64?
    /// The node that is rolled back just after it has announced the new level, if any is.
    private(set) var lateRollback: Int?

    init() {}

    /// `mayRestart` is false in runs that stage their own faults.
    init(seed: UInt64, nodes: Int, until end: UInt64, mayRestart: Bool) {
        var random = SeededRandom(seed: seed, stream: "upgrade")
        // A new cluster needs an operator too, if its founders restart before they have activated the level.
        finishAt = min(end, 10 * WorldPlan.second)
        guard mayRestart, random.chance(percent: 20) else { return }
        first = Self.previous
        let finish = random.between(end / 8, end / 2)
        for node in 0..<nodes {
            let releases: [Release] =
                random.chance(percent: 30) ? [.current, first, .current] : [.current]
            let times = releases.map { _ in random.below(finish) }.sorted()
            switches += zip(times, releases).map { Switch(at: $0, node: node, release: $1) }
        }
        switches.sort { $0.at < $1.at }
        // Sometimes too early, which has to be refused.
        let lastRollback = switches.last { $0.release != .current }?.at ?? 0
        finishAt = random.chance(percent: 30) ? lastRollback + 1 : finish
        if random.chance(percent: 30) { lateRollback = random.below(nodes) }
    }
}
