/// Slow disks, links and processes that stay until the healing, while minorities are lost and return.
struct LastingFaultPlan: Sendable {
    /// What is wrong with one node; times are in nanoseconds.
    struct Slowness: Sendable {
        /// Added to each sync, on average.
        var sync: UInt64 = 0
        /// Added to each message from or to the node.
        var latency: UInt64 = 0
        /// Of each of its links; `nil` is unlimited.
        var bytesPerSecond: UInt64?
        /// The process waits up to this long for each of its time slices.
        var starvation: UInt64 = 0

        /// Nodes take a disk for slow from this time on.
        private static let slowSync = 200 * WorldPlan.millisecond

        var isPrompt: Bool { starvation == 0 && sync < Self.slowSync }

        /// A sync that outlasts a time slice is measured with the pause that follows.
        var seemsToHaveSlowDisk: Bool {
            sync > LastingFaultPlan.timeSlice && sync + starvation >= Self.slowSync
        }

        func transmissionTime(bytes: Int) -> UInt64 {
            bytesPerSecond.map { UInt64(bytes) * WorldPlan.second / $0 } ?? 0
        }
    }

    /// Until then the cluster is healthy, so that its timers are short.
    static let beginsAt = 20 * WorldPlan.second
    static let timeSlice = 30 * WorldPlan.millisecond

    /// By node, counted from the leader at `beginsAt`.
    private(set) var slowness: [Slowness]
    /// The nodes that are down in each phase, counted from the leader at its start; the list repeats.
    private(set) var losses: [[Int]]
    /// For the timers of a healthy cluster.
    private(set) var allowance = 4 * WorldPlan.second
    /// Lost nodes close no connection, so the others have only their timeouts.
    let areLossesSilent: Bool

    /// Fails for the other scenarios.
    init?(_ story: FaultStory?, seed: UInt64, nodes: Int) {
        var random = SeededRandom(seed: seed, stream: "lasting faults")
        func milliseconds(_ choices: [UInt64]) -> UInt64 {
            random.pick(choices) * WorldPlan.millisecond
        }
        areLossesSilent = story == .congestedVoter || story == .lostRegion
        slowness = Array(repeating: Slowness(), count: nodes)
        let minority = (nodes - 1) / 2
        losses = (0..<8).map { _ in
            let first = random.chance(percent: 80) ? 0 : random.below(nodes)
            let second = (first + 1 + random.below(nodes - 1)) % nodes
            return Array([first, second].prefix(random.pick([0, 1, minority, minority])))
        }
        switch story {
        case .slowDisks:
            for node in slowness.indices where node == 1 || random.chance(percent: 40) {
                slowness[node].sync = milliseconds([300, 300, 700, 1500])
            }
            losses[0] = [0]
        case .thinLink:
            slowness[1].bytesPerSecond = random.pick([32_000, 64_000])
            losses = [[1], []]
        case .lastingFaults:
            for node in slowness.indices {
                if random.chance(percent: 45) {
                    slowness[node].sync = milliseconds([100, 300, 700, 1500, 2500])
                }
                if random.chance(percent: 20) {
                    slowness[node].latency = milliseconds([100, 250, 500])
                }
                if random.chance(percent: 20) {
                    slowness[node].bytesPerSecond = random.pick([32_000, 64_000, 250_000])
                }
                if random.chance(percent: 20) {
                    slowness[node].starvation = milliseconds([100, 500, 1200])
                }
            }
        case .congestedVoter:
            slowness[1].latency = milliseconds([1500, 2500])
            (losses, allowance) = ([[], [0]], 2 * WorldPlan.second)
        // `RegionPlan` has their faults.
        case .lostEgress, .lostRegion: allowance = 3 * WorldPlan.second
        default: return nil
        }
    }
}
