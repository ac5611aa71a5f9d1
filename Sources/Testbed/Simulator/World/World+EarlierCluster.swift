internal import Raft
internal import Replica
internal import Verification

/// After the run, the cluster is founded again on empty disks, and one node of the earlier one comes back.
extension World {
    private static let maxFoundingSteps = 6000
    /// A bootstrap takes about so long.
    private static let latestPowerCutStep = 40
    private static let visitSteps = 20

    func meetEarlierCluster() {
        // A smaller cluster has no majority without the node that is replaced.
        let founders = plan.members?.founders ?? hosts.count
        guard checker.violation == nil, founders >= 3 else { return }
        var random = SeededRandom(seed: options.seed, stream: "earlier cluster")
        // An only voter is a whole cluster, which may be the real one.
        guard let visitor = random.pick(hosts).process,
            visitor.replica.raft.membership.voters.count > 1
        else { return }
        trace.note(now, "\(visitor.replica.node) meets a later cluster")
        let cluster = CopiedCluster(
            on: Array(repeating: SimulatedDisk(), count: founders),
            at: hosts[0].wall(at: now),
            seed: options.seed
        ) { self.configurationOnCopy(of: self.hosts[$0]) }
        do {
            if let harm = try harm(of: visitor, to: cluster, &random) {
                checker.fail("an earlier cluster changes nothing", harm, at: now)
            }
        } catch {
            checker.fail("an earlier cluster changes nothing", "\(error)", at: now)
        }
    }

    private func harm(of visitor: Process, to cluster: CopiedCluster, _ random: inout SeededRandom)
        throws -> String?
    {
        var isHealthy: Bool { cluster.processes.allSatisfy { $0?.replica.condition == .healthy } }
        let cutAt = random.below(Self.latestPowerCutStep)
        for step in 0..<Self.maxFoundingSteps where !isHealthy {
            if isBootstrapManual {
                if step == cutAt { cluster.cutPower(random.below(cluster.processes.count)) }
                cluster.bootstrap(at: random.below(cluster.processes.count))
            }
            try cluster.step()
        }
        guard isHealthy else { return "the later cluster does not form" }
        let tables = cluster.processes.map { $0?.replica.greeting?.members }
        for _ in 0..<Self.visitSteps {
            for case let member? in cluster.processes
            where member.replica.node != visitor.replica.node {
                if cluster.accepts(member, visitor) {
                    return "\(member.replica.node) lets the earlier node in"
                }
                if member.replica.raft.membership[visitor.replica.node] != nil {
                    _ = cluster.accepts(visitor, member)
                }
                guard member.replica.condition == .healthy else {
                    return
                        "\(member.replica.node) becomes \(member.replica.condition): \(member.replica.exclusion ?? "")"
                }
            }
            try cluster.step()
        }
        return cluster.processes.map { $0?.replica.greeting?.members } == tables
            ? nil : "the members' directories change"
    }
}
