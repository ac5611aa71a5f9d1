internal import Raft
internal import Replica
internal import Verification

/// Plays a `LastingFaultPlan`, and keeps asking for decisions meanwhile.
extension World {
    /// Restarts the nodes of the previous phase, and takes down those of this one.
    func beginLastingPhase(_ phase: Int) {
        guard let lasting = plan.lasting, !isHealing else { return }
        let leader = hosts.firstIndex { $0.process?.replica.raft.role == .leader } ?? 0
        if phase == 0 { slowDown(lasting.slowness, from: leader) }
        let lost =
            plan.regions.map { beginOutage($0, phase: phase, leader: leader) }
            ?? lasting.losses[phase % lasting.losses.count].map { ($0 + leader) % hosts.count }
        for host in hosts {
            if !lost.contains(host.number) {
                restart(host.number, run: host.run)
            } else if !lasting.areLossesSilent, host.random.chance(percent: 50) {
                kill(host.number)
            } else {
                cutPower(host.number)
            }
        }
        let oracle = ProgressOracle(
            failover: fastestFailover(),
            allowance: lasting.allowance,
            after: progress,
            at: now
        )
        progress = oracle
        trace.note(now, "PHASE \(phase): decisions are due every \(oracle.bound / 1_000_000) ms")
        queue.schedule(.lastingPhase(phase + 1), at: now + 2 * oracle.bound + 45 * WorldPlan.second)
    }

    private func slowDown(_ slowness: [LastingFaultPlan.Slowness], from leader: Int) {
        activeFaults += 1
        for (offset, slowness) in slowness.enumerated() {
            let host = hosts[(offset + leader) % hosts.count]
            host.slowness = slowness
            trace.note(now, "FAULT: n\(host.number + 1) has \(slowness)")
            if slowness.starvation > 0 { queue.schedule(.starve(node: host.number), at: now) }
        }
        queue.schedule(.probeProgress, at: now)
    }

    /// Whether a node is starved, and the timers may follow a majority without it.
    ///
    /// Slow disks count last for that majority, so they can replace this node only if its own disk seems slow too.
    func isStarvedMinority(_ host: Host) -> Bool {
        guard host.slowness.starvation > 0 else { return false }
        let others = hosts.filter { $0.process != nil && $0.slowness.starvation == 0 }
        let usable = host.slowness.seemsToHaveSlowDisk ? others : others.filter(\.slowness.isPrompt)
        return usable.count > hosts.count / 2
    }

    /// Tries every majority of the running nodes.
    private func fastestFailover() -> UInt64 {
        let running = hosts.filter { $0.process != nil }
        let subsets = (0..<1 << running.count).filter { $0.nonzeroBitCount == hosts.count / 2 + 1 }
        return subsets.map { bits in
            failover(among: running.indices.filter { bits >> $0 & 1 == 1 }.map { running[$0] })
        }.min() ?? 0
    }

    private func failover(among running: [Host]) -> UInt64 {
        let shortestLog = running.compactMap { $0.process?.replica.raft.lastIndex.number }.min()
        let backlog = 300 * max(0, checker.committed.count - Int(shortestLog ?? 0))
        var (exchange, catchUp): (UInt64, UInt64) = (0, 0)
        for a in running {
            catchUp = max(catchUp, a.slowness.transmissionTime(bytes: backlog))
            for b in running where b !== a {
                let oneWay =
                    plan.delays[a.number][b.number] + a.slowness.latency + b.slowness.latency
                let starvation = a.slowness.starvation + b.slowness.starvation
                exchange = max(
                    exchange,
                    2 * (oneWay + plan.diskSync + b.slowness.sync) + starvation
                )
            }
        }
        return ProgressOracle.failover(exchange: exchange, catchUp: catchUp)
    }

    /// Ends a starved process's time slice, or begins its next one.
    func starve(_ host: Host) {
        guard !isHealing else { return }
        var wait = LastingFaultPlan.timeSlice
        if host.isPaused {
            resume(host)
        } else {
            host.isPaused = host.process != nil
            wait = host.random.between(host.slowness.starvation / 2, host.slowness.starvation)
        }
        queue.schedule(.starve(node: host.number), at: now + wait)
    }

    /// Submits a command without effect at each node, since the workload has long pauses.
    func probeProgress() {
        guard let progress else { return }
        if let (invariant, detail) = progress.violation(at: now) {
            return checker.fail(invariant, detail, at: now)
        }
        checkCalls()
        for host in hosts { happen(.probe(node: host.number)) }
        queue.schedule(.probeProgress, at: now + WorldPlan.second / 2)
    }

    func probe(_ host: Host) {
        // A long subject gives an absent node a backlog.
        let subject = String(repeating: "p", count: 200)
        let request = RequestID(node: 0, incarnation: 0, sequence: 0)
        operate(.unlock(Unlock(subject: subject, request: request)), at: host)
    }
}
