import HTTP
import Reactor

/// The fault `members`: an extra node joins, votes and is removed, while other faults go on.
///
/// The founders stay, so the load and the checks need not know about it. Each change is repeated until it succeeds.
final class ChaosMembers {
    private struct Change {
        var method = "POST"
        var path: String
        var body = ""
        var done: () -> Void = {}
    }

    private let loop: HarnessLoop
    private let cluster: RelayedCluster
    private let requests: HarnessRequests
    private let token: String
    /// By node number, for the nodes that may lead.
    private var clients: [Int: HarnessClient] = [:]
    private var queue: [Change] = []
    private var decoys: [Relay] = []
    private var lastNumber: Int
    private var asked = 1
    private var lastResponse = ""
    private(set) var completed = 0
    /// Extra nodes that have failed.
    private(set) var unexpectedEnds: [String] = []

    init(_ loop: HarnessLoop, _ cluster: RelayedCluster) throws(CommandFailure) {
        self.loop = loop
        self.cluster = cluster
        requests = try HarnessRequests(cluster.file)
        token = try cluster.file.tokens.operate
        lastNumber = cluster.count
        for (number, address) in zip(1..., cluster.addresses) {
            clients[number] = HarnessClient(loop, addresses: [address], limit: 1)
        }
    }

    /// The change that has not succeeded yet, with the latest response to it.
    var pending: String? { queue.first.map { "\($0.method) \($0.path): \(lastResponse)" } }

    /// Starts a node, adds it and promotes it.
    ///
    /// - Returns: a function that removes it.
    func join() throws(CommandFailure) -> () -> Void {
        if decoys.isEmpty { try hideFounders() }
        lastNumber += 1
        let number = lastNumber
        let node = try cluster.startExtraNode(number, loop)
        let address = node.origin.flatMap { ResolvedAddress.numeric($0.address) }
        clients[number] = address.map { HarnessClient(loop, addresses: [$0], limit: 1) }
        let member = MemberList.Member(
            node: number,
            region: node.region,
            peer: node.peer,
            http: node.host
        )
        enqueue(Change(path: "", body: try JSON.text(member)))
        enqueue(Change(path: "/\(number)/promote"))
        return { [unowned self] in
            enqueue(
                Change(method: "DELETE", path: "/\(number)") { [unowned self] in retire(number) }
            )
        }
    }

    /// Moves each founder's committed address to a relay that then refuses connections.
    ///
    /// A node falls back to that address when its own relay is cut, and would bypass the partition.
    private func hideFounders() throws(CommandFailure) {
        for node in cluster.file.nodes {
            let relay = try cluster.relay(from: 0, to: node, loop)
            decoys.append(relay)
            let body = #"{"peer":"127.0.0.1:\#(relay.port)"}"#
            enqueue(Change(path: "/\(node.node)/address", body: body) { relay.refuse() })
        }
    }

    private func retire(_ number: Int) {
        if let process = cluster.process(of: number), !process.isRunning, process.status != 0 {
            unexpectedEnds.append("node \(number) ended: \(cluster.lastLines(of: number))")
        }
        clients.removeValue(forKey: number)?.abandon()
        cluster.endExtraNode(number)
    }

    private func enqueue(_ change: Change) {
        queue.append(change)
        if queue.count == 1 { send() }
    }

    private func send() {
        struct Redirection: Decodable { var leader: Int? }
        guard let change = queue.first else { return }
        if clients[asked] == nil { asked = 1 }
        let path = MemberList.path + change.path
        let bytes = requests.ownForm(change.method, path, 0, change.body, token: token)
        clients[asked]?.send(bytes, to: 0, patience: 3_000_000_000) { [weak self] end, _, _ in
            guard let self else { return }
            var leader: Int?
            var isDone = false
            if case .answered(let response) = end {
                lastResponse = ClusterClient.problem(of: response)
                leader = (JSON.decode(response.body) as Redirection?)?.leader
                isDone = response.status == 200
            }
            asked = leader ?? clients.keys.sorted().first { $0 > self.asked } ?? 1
            loop.after(milliseconds: 50) { [weak self] in
                guard let self else { return }
                if isDone {
                    completed += 1
                    queue.removeFirst().done()
                }
                send()
            }
        }
    }
}
