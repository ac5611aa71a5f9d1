internal import Raft
internal import Replica
internal import Verification

/// A cluster with `bootstrap: "manual"` never has two histories, whichever disks are emptied.
extension World {
    private static let waitingSteps = 400
    private static let powerCutPercent: UInt64 = 2

    /// Whether this run's nodes have the setting.
    var isBootstrapManual: Bool {
        var random = SeededRandom(seed: options.seed, stream: "bootstrap")
        return random.chance(percent: 50)
    }

    /// After the run, all nodes start again on empty disks, or all but one, and restart at random.
    func emptyDisks() {
        guard checker.violation == nil, isBootstrapManual else { return }
        var random = SeededRandom(seed: options.seed, stream: "emptied disks")
        let drawn = random.pick(hosts)
        let isSound =
            drawn.standing == .member && !drawn.hasLost && !drawn.isCorrupt
            && !drawn.disk.isStateDamaged && drawn.rottenIndexFiles.isEmpty
        // With changed members, an operator who founds a cluster of the emptied founders cannot be stopped.
        let survivor = isSound && plan.members == nil && random.chance(percent: 50) ? drawn : nil
        var disks = Array(repeating: SimulatedDisk(), count: hosts.count)
        if let survivor {
            disks[survivor.number] = survivor.disk
            disks[survivor.number].clearFaults()
            disks[survivor.number].cutPower(.everything, &random)
        }
        trace.note(now, "all disks are emptied" + (survivor.map { " but \($0.id)'s" } ?? ""))
        let cluster = CopiedCluster(on: disks, at: hosts[0].wall(at: now), seed: options.seed) {
            self.configurationOnCopy(of: self.hosts[$0])
        }
        do {
            guard let founder = try secondFounder(in: cluster, beside: survivor, &random) else {
                return
            }
            let message = "\(founder) takes part in a cluster from an emptied disk"
            checker.fail("a cluster is founded once", message, at: now)
        } catch {
            checker.fail("a cluster is founded once", "\(error)", at: now)
        }
    }

    private func secondFounder(
        in cluster: CopiedCluster,
        beside survivor: Host?,
        _ random: inout SeededRandom
    ) throws -> NodeID? {
        for _ in 0..<Self.waitingSteps {
            if random.chance(percent: Self.powerCutPercent) {
                cluster.cutPower(random.below(hosts.count))
            }
            // Not even an operator may found a cluster while one disk has the data.
            if survivor != nil { cluster.bootstrap(at: random.below(hosts.count)) }
            try cluster.step()
            for case let process? in cluster.processes
            where process.replica.node != survivor?.id
                && process.replica.raft.participation != .barred
            {
                return process.replica.node
            }
        }
        return nil
    }
}
