import CLI
import Client
import Glibc
import HTTP
import Harness
import Reactor
import Relays

/// The fault `members`: adds and removes an extra node, or replaces a member, while other faults go on.
///
/// A new member takes over the slot of the old one, so the load, the faults and the checks keep their addresses.
/// Begin a fault only while nothing is `pending`.
final class ChaosMembers {
    private let loop: PollLoop
    private let nodes: ChaosNodes
    private let load: ChaosLoad
    private let evidence: ChaosEvidence
    private let steps: MemberSteps
    private var decoys: [Relay] = []
    private var lastNumber: Int
    private(set) var isReplacing = false
    /// Extra nodes that have failed.
    private(set) var unexpectedEnds: [String] = []

    init(
        _ loop: PollLoop,
        _ nodes: ChaosNodes,
        _ load: ChaosLoad,
        _ evidence: ChaosEvidence
    ) throws(CommandFailure) {
        (self.loop, self.nodes, self.load, self.evidence) = (loop, nodes, load, evidence)
        steps = try MemberSteps(loop, nodes.cluster)
        lastNumber = nodes.count
    }

    private var cluster: RelayedCluster { nodes.cluster }
    private var slots: ClosedRange<Int> { 1...cluster.count }
    private var founders: [Int] { slots.filter { cluster.number(in: $0) == $0 } }
    var pending: String? { steps.pending }

    /// Lines for the report.
    var notes: [String] {
        guard steps.changes > 0 else { return [] }
        let numbers = slots.map { String(cluster.number(in: $0)) }.joined(separator: ", ")
        return [
            "\(steps.changes) changes of members removed \(slots.count - founders.count) of "
                + "\(slots.count) founders; the nodes are now \(numbers)"
        ]
    }

    // MARK: An extra node

    /// Starts a node, adds it and promotes it.
    ///
    /// - Returns: a function that has it removed.
    func join() -> () -> Void {
        let number = prepareChange()
        var member = MemberList.Member(node: number, region: "", peer: "", http: "")
        var isOver = false
        steps.run("starting node \(number)") { [unowned self] in
            let node = try cluster.startExtraNode(number, loop)
            if let address = node.origin.flatMap({ ResolvedAddress.numeric($0.address) }) {
                steps.connect(number, to: address)
            }
            member = .init(node: number, region: node.region, peer: node.peer, http: node.host)
        }
        steps.change(.add(member))
        steps.change(.promote(number))
        steps.wait(for: "the end of the fault") { isOver }
        steps.change(.remove(number))
        steps.run("ending node \(number)") { [unowned self] in
            if let process = cluster.process(of: number), !process.isRunning, process.status != 0 {
                unexpectedEnds.append("node \(number) ended: \(cluster.lastLines(of: number))")
            }
            steps.disconnect(number)
            cluster.endExtraNode(number)
        }
        return { isOver = true }
    }

    // MARK: A replacement

    /// Replaces the node in the `wanted` slot, or a founder if that node is none and one is left.
    ///
    /// - Returns: the slot.
    func replace(preferring wanted: Int) -> Int {
        let slot = founders.contains(wanted) ? wanted : founders.first ?? wanted
        let number = prepareChange()
        let others = slots.filter { $0 != slot }
        let remaining = others.map(cluster.number)
        isReplacing = true
        remove(slot)
        awaitKeys(of: remaining, at: others[0], then: evidence.trust)
        add(number, in: slot)
        awaitKeys(of: remaining + [number], at: slot, then: evidence.trust)
        for other in others {
            // A founder refuses to start with other peers until it has seen a change.
            awaitKeys(of: remaining + [number], at: other) { _ in }
            reconfigure(other)
        }
        steps.run("hiding node \(number)") { [unowned self] in
            decoys.last?.refuse()
            isReplacing = false
        }
        return slot
    }

    private func remove(_ slot: Int) {
        let (node, number) = (nodes.node(slot), cluster.number(in: slot))
        // Any fault may make the node unreachable, and its intake would then be lost with it.
        steps.run("diverting callbacks") { [load] in load.avoided = slot - 1 }
        steps.wait(for: "responses of node \(number)") { [load] in
            load.postsInFlight[slot - 1] == 0
        }
        steps.get(.cluster(), at: slot) { reply in
            reply.value?.nodes.first { $0.node == number }?.intake?.records == 0
        }
        steps.run("releasing node \(number)") { node.isLeaving = true }
        steps.change(.remove(number))
        steps.wait(for: "node \(number) to exit with status 0") { node.hasLeft }
    }

    private func add(_ number: Int, in slot: Int) {
        let (node, old) = (nodes.node(slot), cluster.members[slot - 1])
        var peer = ""
        steps.run("starting node \(number)") { [unowned self] in
            // The end of another fault may have just started the removed node again.
            nodes.kill(node)
            try cluster.replace(slot: slot, by: number)
            node.isLeaving = false
            load.avoided = nil
            if node.downs == 0 { try nodes.start(node) }
            peer = try openDecoy(to: slot)
        }
        steps.change(.add(.init(node: number, region: old.region, peer: peer, http: old.host)))
        steps.change(.promote(number))
    }

    /// Waits until the node in a slot serves the evidence keys of exactly these voters.
    private func awaitKeys(of voters: [Int], at slot: Int, then: @escaping ([UInt8]) -> Void) {
        steps.get(.evidenceKeys(), at: slot) { reply in
            // A node's key is named verdict/CLUSTER/node-NUMBER/REGION.
            let names = reply.text.split(separator: "/")
            guard Set(names.filter { $0.hasPrefix("node-") }) == Set(voters.map { "node-\($0)" })
            else { return false }
            then(reply.response.body)
            return true
        }
    }

    /// Restarts a node with the current peers, so that it reaches a new member through their own relay.
    private func reconfigure(_ slot: Int) {
        let node = nodes.node(slot)
        steps.run("stopping slot \(slot)") { [cluster] in
            try cluster.configure(slot: slot)
            node.downs += 1
            node.process?.send(SIGTERM)
        }
        steps.wait(for: "the exit in slot \(slot)") { node.process?.isRunning != true }
        steps.run("starting slot \(slot)") { [nodes] in
            node.downs -= 1
            if node.downs == 0 { try nodes.start(node) }
        }
        steps.get(.readiness(), at: slot)
    }

    // MARK: Addresses

    /// Hides the founders before the first change.
    ///
    /// - Returns: an unused node number.
    private func prepareChange() -> Int {
        if lastNumber == cluster.count { slots.forEach(hideFounder) }
        lastNumber += 1
        return lastNumber
    }

    /// Moves a founder's committed address to a relay that then refuses connections.
    ///
    /// A node falls back to that address when its own relay is cut, and would bypass the partition.
    private func hideFounder(_ slot: Int) {
        var peer = ""
        steps.run("opening a relay") { [unowned self] in peer = try openDecoy(to: slot) }
        steps.change(.setAddress(of: slot, ["peer": peer]))
        steps.run("hiding node \(slot)") { [unowned self] in decoys.last?.refuse() }
    }

    /// - Returns: the relay's address.
    private func openDecoy(to slot: Int) throws(CommandFailure) -> String {
        let relay = try cluster.relay(from: 0, to: slot, loop)
        decoys.append(relay)
        return "127.0.0.1:\(relay.port)"
    }
}
