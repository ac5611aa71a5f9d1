import API
import Configuration
import HTTP
import Raft
import Reactor
import Replica

extension NodeLoop {
    func beginStopping(_ signal: Int32) {
        guard !shutdown.isRequested else {
            log.warning("node", "second stop signal; stopping at once")
            end(.stopped)
            return
        }
        log.info("node", "stopping", ["signal": .number(Int64(signal))])
        beginDraining()
    }

    /// Stops because this node is about to be removed, or has been.
    func beginLeaving() {
        guard !members.isLeaving else { return }
        members.isLeaving = true
        log.warning(
            "node",
            replica.isRemoved
                ? "this node was removed from the cluster; stopping"
                : "the leader is removing this node from the cluster; stopping",
            ["queued_callbacks": .number(Int64(replica.intakeDepth(wall: wall).records))]
        )
        if !shutdown.isRequested { beginDraining() }
    }

    private func beginDraining() {
        shutdown = .draining(until: now.advanced(by: configuration.timers.drain))
        updateLeaderPreference()
        ServiceManager.notify(.stopping)
        http.endKeepAlive()
        continueStopping()
    }

    func continueStopping() {
        switch shutdown {
        case .notRequested: break
        case .draining(let end): if end <= now { closePort() }
        case .stopping(let deadline): exitIfDone(by: deadline)
        }
    }

    private func closePort() {
        let limit = configuration.timers.shutdown
        shutdown = .stopping(by: now.advanced(by: limit))
        // Whoever waits is told before the end, whatever has come of it.
        replica.endHolds(by: now.advanced(by: limit * 4 / 5))
        replica.reportRepeats(at: now)
        http.drain(serve)
        if replica.raft.isTransferring {
            transferIsUnderWay = true
        } else if replica.raft.role == .leader, replica.raft.membership.voters.count > 1 {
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

    private func exitIfDone(by deadline: Instant) {
        let isDrained =
            !transferIsUnderWay && replica.pendingRequests == 0 && http.connectionCount == 0
            && (!replica.hasUnreportedRepeats && !dialer.isBusy && !checkers.isBusy
                || !replica.canCommit)
        guard isDrained || deadline <= now else { return }
        if members.isLeaving {
            replica.finishServing()
            guard replica.mayExit else { return }
        }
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
