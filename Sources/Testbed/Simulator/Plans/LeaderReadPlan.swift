/// Transfers of leadership, each followed by reads at every node.
struct LeaderReadPlan {
    private(set) var attempts: [AttemptPlan]
    private(set) var transfers: [Fault] = []
    private let nodes: Int

    init?(_ story: FaultStory?, attempts drawn: [AttemptPlan], nodes: Int, until end: UInt64) {
        let (second, millisecond) = (WorldPlan.second, WorldPlan.millisecond)
        (attempts, self.nodes) = (drawn, nodes)
        switch story {
        case .deposedLeader:
            // The successor commits an attempt's open, which the reads must then see.
            for (number, attempt) in drawn.enumerated().prefix(20) {
                let open = attempt.posts[0].at
                guard (5 * second..<max(end, 5 * second)).contains(open) else { continue }
                transfer(at: open - 50 * millisecond, isUnheard: true)
                read(number, at: (1...10).map { open + $0 * 50 * millisecond })
            }
        case .idleLeader:
            attempts = Array(drawn.prefix(3))
            for start in stride(from: 10 * second, to: end, by: Int(40 * second)) {
                transfer(at: start, isUnheard: false)
                // By then the cluster must be available again.
                read(0, at: [min(end, start + 20 * second)])
            }
        default: return nil
        }
    }

    private mutating func transfer(at time: UInt64, isUnheard: Bool) {
        transfers.append(
            Fault(
                kind: .transfer,
                at: time,
                duration: 2 * WorldPlan.second,
                node: 0,
                peer: 1,
                amount: isUnheard ? 1 : 0,
                countsFromLeader: true
            )
        )
    }

    private mutating func read(_ attempt: Int, at times: [UInt64]) {
        for time in times {
            attempts[attempt].posts += (0..<nodes).map {
                PlannedPost(
                    at: time,
                    node: $0,
                    post: .read,
                    isStubborn: false,
                    retries: 0,
                    timeout: 5 * WorldPlan.second
                )
            }
        }
        attempts[attempt].posts.sort { $0.at < $1.at }
    }
}
