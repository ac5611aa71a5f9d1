/// Requires decisions and a stable leader during one phase of lasting faults.
struct ProgressOracle {
    /// The longest time without a decision, in nanoseconds.
    let bound: UInt64
    private let began: UInt64
    private var lastDecision: UInt64
    private var lateLeaders = 0
    private var transfersForReach = 0

    /// - Parameters:
    ///   - exchange: the time for a request, two syncs and the reply, between the slowest running nodes.
    ///   - catchUp: the time to send a returning node the entries that it lacks.
    ///   - now: the start of the phase.
    init(exchange: UInt64, catchUp: UInt64, at now: UInt64) {
        // A failover takes five exchanges: pre-vote, own vote, the others' votes, no-op and command. Terms that
        // fail while the backoff doubles take as long again. The constant covers the healthy timers.
        bound = 4 * WorldPlan.second + 2 * (5 * exchange + catchUp)
        (began, lastDecision) = (now, now)
    }

    mutating func decided(at now: UInt64) { lastDecision = now }

    mutating func leaderElected(at now: UInt64) {
        if now > began + 2 * bound { lateLeaders += 1 }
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
        // One move to the best place is expected.
        guard lateLeaders > 1 else { return nil }
        return ("leadership settles", "it changed twice after \(2 * milliseconds) ms to settle")
    }
}
