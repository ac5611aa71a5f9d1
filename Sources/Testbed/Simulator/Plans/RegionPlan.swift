/// Two regions and a tie-breaker without carriers or webhooks, which is the last node and lies between them.
struct RegionPlan: Sendable {
    enum Outage: Sendable {
        /// Each phase kills the leader's region, or brings it back.
        case region
        /// The first leader's region reaches no carrier and no receiver, and dies in a later phase.
        case egress(diesInPhase: Int)
        /// No node reaches any carrier.
        case carriers
    }

    let outage: Outage
    /// Connections that fail time out instead of being refused.
    let hangs: Bool
    let tieBreaker: Int
    let tieBreakerTimeout: Duration?

    /// Fails for the other scenarios.
    init?(_ story: FaultStory?, seed: UInt64, nodes: Int) {
        var random = SeededRandom(seed: seed, stream: "regions")
        switch story {
        case .lostRegion: outage = .region
        case .lostEgress:
            outage =
                random.chance(percent: 20) ? .carriers : .egress(diesInPhase: 1 + random.below(4))
        default: return nil
        }
        hangs = random.chance(percent: 50)
        tieBreaker = nodes - 1
        tieBreakerTimeout = random.chance(percent: 50) ? .seconds(20) : nil
    }

    private func region(of node: Int) -> Int { 2 * node / tieBreaker }

    /// The nodes of a node's region, but never more than a minority.
    func neighbours(of node: Int) -> [Int] {
        Array((0...tieBreaker).filter { region(of: $0) == region(of: node) }.prefix(tieBreaker / 2))
    }

    /// One way, in nanoseconds.
    var delays: [[UInt64]] {
        let milliseconds: [[UInt64]] = [[1, 30, 12], [30, 1, 22], [12, 22, 1]]
        return (0...tieBreaker).map { a in
            (0...tieBreaker).map {
                a == $0 ? 0 : milliseconds[region(of: a)][region(of: $0)] * WorldPlan.millisecond
            }
        }
    }
}
