@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Raft

/// The harmless events that look most like a cut to a node: for some seconds, it can commit nothing.
enum Interruption: CaseIterable {
    case slowElection, staggeredRestart, twoOfFiveLost

    /// Plays the event on a cluster of its own, and returns the response to an open that meets it.
    ///
    /// `severity` is between 0 and 1.
    func play(latency: Duration, severity: Double) throws -> Response {
        let cluster = try VirtualCluster(nodes: self == .twoOfFiveLost ? 5 : 3, timers: "")
        let replicas = cluster.replicas
        replicas.latency = latency
        try cluster.startAll()
        // Long enough that a recent start excuses nothing.
        replicas.run(for: .seconds(12))
        let leader = try cluster.leader()
        let others = cluster.numbers.filter { $0 != leader }
        switch self {
        case .slowElection:
            for node in others {
                replicas.members[node - 1].syncTime = .seconds(0.5 + 0.3 * severity)
            }
            cluster.kill(leader)
            replicas.run(for: .seconds(severity))
        case .twoOfFiveLost:
            for node in [leader, others[1]] { cluster.isolate(node) }
            replicas.run(for: .seconds(2 * severity))
        case .staggeredRestart:
            for node in cluster.numbers { cluster.kill(node) }
            try cluster.start(others[0])
        }
        let connection = try cluster.connect(others[0])
        let token = cluster.document.tokens.ingest
        try connection.send(
            Wire.request("PUT", "/v1/attempts/va_1", token: token, body: VirtualCluster.openBody)
        )
        if self == .staggeredRestart {
            replicas.run(for: .seconds(3 + severity))
            try cluster.start(others[1])
        }
        return try connection.answer()
    }
}
