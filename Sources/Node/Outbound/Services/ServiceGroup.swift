import Raft
import Replica
import Telemetry

/// Probes the services of one kind, and compares what this node reaches with its peers.
struct ServiceGroup {
    struct Member {
        let name: String
        let client: any ServiceClient
        var target = "/"
        /// A carrier is of no use without its token endpoint.
        var tokens: TokenSource?

        var reachability: Reachability {
            tokens.map(\.client.reachability).flatMap {
                $0.isFailing && !client.reachability.isUnreachable ? $0 : nil
            }
                ?? client.reachability
        }
    }

    /// For each unreachable service that others reach, by its name: those peers.
    private(set) var alternatives: [String: [NodeID]] = [:]
    /// The unreachable services that no peer reaches either, with their counts of ended requests.
    private var down: [String: Int] = [:]
    /// As of the last report; while that holds, a success changes nothing.
    private(set) var wereAllReached = true
    private var egress: Egress
    private let log: Log
    private var members: [Member] = []

    init(_ kind: ServiceReport.Kind, log: Log) {
        egress = Egress(kind)
        self.log = log
    }

    mutating func use(_ configured: [Member]) { members = configured }

    /// For an unreachable service: whether it is known yet if a peer reaches it.
    func havePeersAnswered(about name: String) -> Bool {
        alternatives[name] != nil || down[name] != nil
    }

    /// Sends the probes that are due; call it a few times a second, in any role.
    mutating func probe(_ replica: inout ReplicaNode, at now: Instant) {
        let before = exchange(&alternatives, with: [:])
        let wereDown = exchange(&down, with: [:])
        for member in members where !replica.isBelowFloor {
            let asked = egress.asked(about: member.name, replica, at: now)
            member.client.watch(member.target, asked: asked, log: log, at: now)
            if let tokens = member.tokens {
                tokens.client.watch(tokens.target, asked: asked, log: log, at: now)
            }
        }
        report(to: &replica, at: now)
        for member in members where member.reachability.isUnreachable {
            let found = egress.alternatives(
                for: (member.name, member.reachability),
                replica,
                at: now
            )
            if !found.peers.isEmpty {
                alternatives[member.name] = found.peers
                guard before[member.name] == nil else { continue }
                // After a further failure here, the peers may have reached it all along.
                let wasShared = wereDown[member.name] == member.client.monitor.endedRequests
                member.client.monitor.probeSoon(wasShared: wasShared, at: now)
            } else if found.isComplete {
                down[member.name] = member.client.monitor.endedRequests
            }
        }
    }

    /// Tells the cluster what this node reaches.
    mutating func report(to replica: inout ReplicaNode, at now: Instant) {
        wereAllReached = !members.contains(where: \.reachability.isFailing)
        egress.report(members.map { ($0.name, $0.reachability) }, to: &replica, at: now)
    }
}
