import HTTP
import Raft
import Reactor
import Replica

/// An orderly stop: no new connections, leadership handed over, what waits is answered.
extension NodeLoop {
    func beginStopping(_ signal: Int32) {
        guard stopsBy == nil else {
            log.warning("node", "second stop signal; stopping at once")
            end(.stopped)
            return
        }
        log.info("node", "stopping", ["signal": .number(Int64(signal))])
        let shutdown = configuration.timers.shutdown
        stopsBy = now.advanced(by: shutdown)
        // Whoever waits is told before the end, whatever has come of it.
        replica.endHolds(by: now.advanced(by: shutdown * 4 / 5))
        replica.reportRepeats(at: now)
        http.drain(serve)
        if replica.raft.role == .leader, configuration.peers.count > 1 {
            if let refusal = replica.transferLeadership(to: nil, at: now) {
                log.warning(
                    "raft",
                    "leadership transfer refused",
                    ["reason": .text("\(refusal)")]
                )
            } else {
                transferIsUnderWay = true
            }
        }
        needsTurn = true
    }

    func continueStopping() {
        guard let stopsBy else { return }
        let isDrained =
            !transferIsUnderWay && replica.pendingRequests == 0 && http.connectionCount == 0
            && (!replica.hasUnreportedRepeats || !replica.canCommit)
        guard isDrained || stopsBy <= now else { return }
        log.info(
            "node",
            "stopped",
            [
                "drained": .flag(isDrained),
                "waiting": .number(Int64(replica.pendingRequests)),
            ]
        )
        end(.stopped)
    }
}
