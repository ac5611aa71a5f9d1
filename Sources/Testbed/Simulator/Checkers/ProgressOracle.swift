/// Requires decisions and a stable leader during one phase of lasting faults.
struct ProgressOracle {
    /// The longest time without a decision, in nanoseconds.
    let bound: UInt64
    /// The time that this phase's fastest majority needs for one failover.
    let failover: UInt64
    private let began: UInt64
    private(set) var lastDecision: UInt64
    private var lastLeader: Int?
    private var lateLeaders = 0
    private var transfersForReach = 0
    private var latePlacements = 0
    private var isPlacing = false
    /// By node: its moves to the best place, and when it may make the next.
    private var placements: [Int: (count: Int, nextAt: UInt64)] = [:]
    private var hasIgnoredBackoff = false

    /// A failover takes five exchanges: pre-vote, own vote, the others' votes, no-op and command.
    ///
    /// - Parameters:
    ///   - exchange: the time for a request, two syncs and the reply, between the slowest nodes of a majority.
    ///   - catchUp: the time to send its returning nodes the entries that they lack.
    /// - Returns: the time for a failover within that majority.
    static func failover(exchange: UInt64, catchUp: UInt64) -> UInt64 { 5 * exchange + catchUp }

    /// `allowance` covers the healthy timers; a phase begins with the timers of the `previous` one.
    init(failover: UInt64, allowance: UInt64, after previous: ProgressOracle?, at now: UInt64) {
        self.failover = failover
        // The first failover's time is for noticing the loss, and for a term that fails.
        bound = allowance + max(failover, previous?.failover ?? 0) + failover
        (began, lastDecision) = (now, now)
        lastLeader = previous?.lastLeader
    }

    mutating func decided(at now: UInt64) { lastDecision = now }

    /// A starved minority lengthens no timer, so such a leader's pauses cause elections, which it may win again.
    mutating func leaderElected(_ node: Int, isStarvedMinority: Bool, at now: UInt64) {
        defer {
            isPlacing = false
            lastLeader = node
        }
        if node == lastLeader, isStarvedMinority { return }
        guard now > began + 2 * bound else { return }
        lateLeaders += 1
        if isPlacing { latePlacements += 1 }
    }

    /// Starved nodes measure changing round trips, so placement promises only that each node's waits double.
    mutating func movedToBest(from node: Int, firstBackoff: UInt64, at now: UInt64) {
        let (count, nextAt) = placements[node] ?? (0, 0)
        if now < nextAt { hasIgnoredBackoff = true }
        placements[node] = (count + 1, now + firstBackoff << min(count, 4))
        isPlacing = true
    }

    mutating func transferredForReach() { transfersForReach += 1 }

    func violation(at now: UInt64) -> (invariant: String, detail: String)? {
        let milliseconds = bound / WorldPlan.millisecond
        if now > lastDecision + bound {
            return (
                "decides while faults last", "a majority decided nothing for \(milliseconds) ms"
            )
        }
        if transfersForReach > 1 {
            return ("leadership settles", "it moved twice to reach a node, though no link is cut")
        }
        if hasIgnoredBackoff {
            return ("leadership settles", "a node moved it again within its backoff")
        }
        guard lateLeaders > max(1, latePlacements) else { return nil }
        return ("leadership settles", "it changed twice after \(2 * milliseconds) ms to settle")
    }
}
