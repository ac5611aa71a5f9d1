@testable import TestSupport
@testable import VirtualNodes
import API
import Configuration
import Outbound
import Raft
import Replica
import Verification

extension VirtualTraffic {
    /// It rises with each move of the leader.
    var term: Term { cluster.replicas.term(0) }

    /// What the gauges and `verdict status` show of other services now.
    var warnings: [String] {
        cluster.nodes.values.flatMap { node in
            let webhook = node.webhooks.endpoints.first { $0.settings.name == "crm" }.flatMap {
                node.process.replica.machine.webhook($0.settings.stateName)
            }
            let signs = [
                ("failing carrier", !node.dialer.failingCarriers.isEmpty),
                ("pending dials", node.process.replica.machine.hasPendingDials),
                ("webhook retries", webhook?.retries.isEmpty == false),
                ("dead letters", webhook?.deadLetters.isEmpty == false),
                (
                    "unreachable checker",
                    node.process.replica.peerStates.contains {
                        $0.services[.checkers]?.findings.values.contains { $0.fault != nil } == true
                    }
                ),
            ]
            return signs.filter(\.1).map(\.0)
                + node.process.replica.leaderPreference.reasons.filter(\.applies).map(\.name)
        }
    }

    func awaitNoWarnings(seconds: Int) throws {
        for _ in 0..<seconds / 10 where !warnings.isEmpty { try wait(seconds: 10) }
    }

    /// The calls of which no request to that service has failed.
    func spared(by kind: Kind) -> [Call] {
        let hit = Set(self[kind].exchanges.filter { $0.failure != nil }.map { call(of: $0).number })
        return calls.filter { !hit.contains($0.number) }
    }
}

extension Sequence<VirtualTraffic.Call> {
    /// The attempts whose caller has not passed, or of which that service has never heard.
    func lost(at kind: VirtualTraffic.Kind) -> [String] {
        filter { !$0.hasPassed || $0.wait[kind] == nil }.map(\.attempt)
    }

    /// Counted from the open, which is stricter than a comparison with a run without faults.
    func late(at kind: VirtualTraffic.Kind, after limit: Duration = .seconds(2)) -> Int {
        count { call in !call.hasPassed || call.wait[kind].map { $0 > limit } ?? true }
    }
}
