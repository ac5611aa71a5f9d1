import Raft
import Replica
import Requests

/// Probes the services of one kind, and compares what this node reaches with its peers.
struct ServiceGroup {
    struct Member {
        let name: String
        let client: any ServiceClient
        var target = "/"
        /// A carrier is of no use without its token endpoint.
        var tokens: TokenSource?

        var reachability: Reachability {
            tokens.map(\.client.reachability).flatMap { $0.isUnreachable ? $0 : nil }
                ?? client.reachability
        }
    }

    private let kind: Egress
    private let log: Log
    private var members: [Member] = []

    init(_ kind: Egress, log: Log) {
        self.kind = kind
        self.log = log
    }

    mutating func use(_ configured: [Member]) { members = configured }

    var unreachable: [String] { members.filter(\.reachability.isUnreachable).map(\.name) }

    /// Sends the probes that are due; call it a few times a second, in any role.
    func probe(_ replica: inout ReplicaNode, at now: Instant) {
        let failures = kind.failures(knownTo: replica)
        let isWorse = kind.peerReachesMore(than: members.map(\.reachability), replica, at: now)
        func probe(_ client: any ServiceClient, _ target: String) {
            client.monitor.retryIfDue(
                peerReachesMore: isWorse,
                isChecker: kind == .checkers,
                at: now
            )
            client.watch(target, failures: failures, log: log, at: now)
        }
        for member in members {
            probe(member.client, member.target)
            if let tokens = member.tokens { probe(tokens.client, tokens.target) }
        }
        report(to: &replica, at: now)
    }

    /// Tells the cluster what this node reaches.
    func report(to replica: inout ReplicaNode, at now: Instant) {
        kind.report(members.map(\.reachability), to: &replica, at: now)
    }
}
