@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Replica
import Verification

/// Follows the manual's procedures through the operators' routes, while the traffic goes on.
///
/// The manual says to stop no other node meanwhile, so the world's events wait.
final class Maintenance {
    enum Procedure: CaseIterable { case rebuild, readmission, replacement, upgrade }

    static let snapshot = "a node restarts from a snapshot"

    private unowned let day: Day
    private var current: Procedure? { willSet { day.findings.noteCauses() } }
    /// The node that is being rebuilt, emptied, added, removed or restarted.
    private(set) var subject: Int? { willSet { day.findings.noteCauses() } }
    /// When a leader was told to rebuild its state.
    private(set) var leaderRebuilds: [Double] = []
    private var cluster: VirtualCluster { day.cluster }

    init(_ day: Day) { self.day = day }

    func isRebuilding(_ node: Int) -> Bool { current == .rebuild && subject == node }

    func start() {
        let findings = day.findings
        findings.allowAboutNode(["node_unreachable", "node_behind"]) { [unowned self] in
            $0 == subject
        }
        findings.allow(["link_broken", "no_leader"]) { [unowned self] _ in subject != nil }
        findings.allowAboutNode(["node_unhealthy", "log_incomplete"]) { [unowned self] in
            current != .upgrade && $0 == subject
        }
        // An excluded node refuses the others too.
        findings.allow(["node_refused", "node_unreachable"]) { [unowned self] in
            current == .readmission && $0 == subject
        }
        // It may have queued a callback in the moment before it learned of its exclusion.
        findings.allowAboutNode(["node_refused", "callbacks_queued"]) { [unowned self] in
            current == .readmission && $0 == subject
        }
        findings.allow(["member_change"]) { [unowned self] _ in current == .replacement }
        findings.allow(["upgrade_unfinished"]) { [unowned self] _ in current == .upgrade }
        // The others do not talk to an excluded node, so it sees what a node sees that is cut off.
        findings.allow(["no_majority", "no_leader", "opens_refused"], severity: "critical") {
            [unowned self] in current == .readmission && $0 == subject
        }
    }

    func play(_ procedure: Procedure, then next: @escaping Agenda.Step) {
        day.world.reserve { [unowned self] in
            day.note("the \(procedure) begins")
            current = procedure
            let end: Agenda.Step = { [unowned self] in
                day.note("the \(procedure) has ended")
                day.count(procedure)
                subject = nil
                current = nil
                day.world.release()
                try next()
            }
            switch procedure {
            case .rebuild: try rebuild(day.pick(cluster.numbers), then: end)
            case .readmission: replaceDisk(of: day.pick(cluster.numbers), then: end)
            // The oracles read at node 1.
            case .replacement: try replace(day.pick([2, 3]), then: end)
            case .upgrade: try upgrade(then: end)
            }
        }
    }

    private func rebuild(_ node: Int, then next: @escaping Agenda.Step) throws {
        subject = node
        if cluster.replicas.look(node - 1, { $0.isCurrentLeader }) == true {
            leaderRebuilds.append(day.agenda.now)
        }
        let restarts = cluster.restarts[node]
        try day.admin.operate("/v1/cluster/rebuild", body: #"{"node":\#(node)}"#, at: node)
        day.agenda.once({ [unowned self] in cluster.restarts[node] != restarts }) {
            [unowned self] in
            awaitHealth(of: node, then: next)
        }
    }

    private func replaceDisk(of node: Int, then next: @escaping Agenda.Step) {
        subject = node
        day.world.stop(node) { [unowned self] in
            cluster.replicas.members[node - 1].disk.keepOnly(prefix: "intake-")
            try day.admin.start(node)
            day.agenda.once({ [unowned self] in condition(of: node) == .excluded }) {
                [unowned self] in
                day.agenda.after(day.seconds(2...30)) { [unowned self] in
                    let other = day.pick(cluster.numbers.filter { $0 != node })
                    try day.admin.operate(
                        "/v1/cluster/readmit",
                        body: #"{"node":\#(node)}"#,
                        at: other
                    )
                    awaitHealth(of: node, then: next)
                }
            }
        }
    }

    private func replace(_ old: Int, then next: @escaping Agenda.Step) throws {
        let new = try cluster.makeJoiningNode()
        subject = new.node
        try day.admin.install(on: new.node)
        let member =
            #"{"node":\#(new.node),"region":"r\#(new.node)","peer":"\#(new.peer)","http":"\#(new.http)","public":"\#(new.public)"}"#
        try day.admin.operate("/v1/cluster/members", body: member) { [unowned self] in
            awaitHealth(of: new.node) { [unowned self] in
                try day.admin.operate("/v1/cluster/members/\(new.node)/promote") { [unowned self] in
                    remove(old, for: new.node, then: next)
                }
            }
        }
    }

    /// Platforms and backends turn to the new node first, and the calls at the old one end.
    private func remove(_ old: Int, for new: Int, then next: @escaping Agenda.Step) {
        cluster.numbers = cluster.numbers.filter { $0 != old } + [new]
        subject = nil
        day.agenda.after(DayWorld.longestCallSeconds) { [unowned self] in
            subject = old
            try day.admin.operate("/v1/cluster/members/\(old)", method: "DELETE")
            day.agenda.once({ [unowned self] in !cluster.isRunning(old) }) { [unowned self] in
                day.admin.forget(old)
                try next()
            }
        }
    }

    private func upgrade(then next: @escaping Agenda.Step) throws {
        try day.admin.reloadOutdatedNodes()
        cluster.supportedLevel = .newest
        restart(inTurn: day.shuffled(cluster.numbers)) { [unowned self] in
            try day.admin.operate("/v1/cluster/upgrade")
            let isActive = { [unowned self] (node: Int) in
                cluster.replicas.look(node - 1) { $0.machine.level } == .newest
            }
            day.agenda.once({ [unowned self] in cluster.numbers.allSatisfy(isActive) }, next)
        }
    }

    private func restart(inTurn nodes: [Int], then next: @escaping Agenda.Step) {
        guard let node = nodes.first else { return day.agenda.after(0, next) }
        subject = node
        day.world.stop(node) { [unowned self] in
            try day.admin.start(node)
            awaitHealth(of: node) { [unowned self] in
                subject = nil
                day.agenda.after(DayWorld.longestCallSeconds) { [unowned self] in
                    restart(inTurn: Array(nodes.dropFirst()), then: next)
                }
            }
        }
    }

    private func condition(of node: Int) -> NodeCondition? {
        cluster.replicas.look(node - 1) { $0.condition }
    }

    private func awaitHealth(of node: Int, then next: @escaping Agenda.Step) {
        let isWhole = { [unowned self] in
            cluster.replicas.look(node - 1) { $0.condition == .healthy && $0.missingEntries == 0 }
                == true
        }
        day.agenda.once(
            { [unowned self] in isWhole() && cluster.nodes[node]?.readiness.status == 200 },
            next
        )
    }
}
