import Client
import HTTP
import Harness
import Reactor
import Relays

/// Runs the steps of membership changes in order, and repeats each one until it succeeds.
final class MemberSteps {
    /// Makes one try, and reports whether it has succeeded.
    private typealias Attempt = (@escaping (Bool) -> Void) throws -> Void

    private let loop: PollLoop
    private let cluster: RelayedCluster
    private let requests: HarnessRequests
    /// By slot, or by number for an extra node.
    private var clients: [Int: HarnessClient] = [:]
    private var queue: [(name: String, attempt: Attempt)] = []
    private var asked = 1
    private var lastProblem = ""
    /// Changes that the cluster has confirmed.
    private(set) var changes = 0

    init(_ loop: PollLoop, _ cluster: RelayedCluster) throws(CommandFailure) {
        self.loop = loop
        self.cluster = cluster
        requests = try HarnessRequests(cluster.file)
        for (slot, address) in zip(1..., cluster.addresses) { connect(slot, to: address) }
    }

    /// The step that has not succeeded yet, with the latest response or error.
    var pending: String? { queue.first.map { "\($0.name): \(lastProblem)" } }

    func connect(_ node: Int, to address: ResolvedAddress) {
        clients[node] = HarnessClient(loop, addresses: [address], limit: 1)
    }

    func disconnect(_ node: Int) { clients.removeValue(forKey: node)?.abandon() }

    // MARK: Kinds of steps

    /// An error leaves the step pending for good, which fails the run.
    func run(_ name: String, _ action: @escaping () throws -> Void) {
        enqueue(name) { done in
            try action()
            done(true)
        }
    }

    func wait(for name: String, _ condition: @escaping () -> Bool) {
        enqueue("waiting for \(name)") { done in done(condition()) }
    }

    /// Reads from the node in a slot until it answers 200 with a body that `accept` takes.
    func get<Body>(
        _ endpoint: Endpoint<Body>,
        at slot: Int,
        accept: @escaping (Reply<Body>) -> Bool = { _ in true }
    ) {
        enqueue("GET \(endpoint.target) in slot \(slot)") { [unowned self] done in
            send(requests.bytes(endpoint, node: slot - 1), to: slot) { response in
                done(response.map { $0.status == 200 && accept(Reply($0)) } ?? false)
            }
        }
    }

    /// Sends a change to whichever node leads; earlier steps may still supply a part of it.
    func change(_ endpoint: @escaping @autoclosure () -> Endpoint<MemberList>) {
        enqueue("\(endpoint().method.name) \(endpoint().target)") { [unowned self] done in
            if clients[asked] == nil { asked = 1 }
            send(requests.bytes(endpoint(), node: 0), to: asked) { [unowned self] response in
                let leader = response?.problem?.leader
                let nodes = clients.keys.sorted()
                asked =
                    nodes.first { cluster.number(in: $0) == leader }
                    ?? nodes.first { $0 > asked } ?? 1
                if response?.status == 200 { changes += 1 }
                done(response?.status == 200)
            }
        }
    }

    // MARK: The queue

    private func send(_ bytes: [UInt8], to node: Int, then: @escaping (Response?) -> Void) {
        clients[node]?.send(bytes, to: 0, patience: 3_000_000_000) { [weak self] end, _, _ in
            guard let self else { return }
            guard case .answered(let response) = end else { return then(nil) }
            lastProblem = response.problemText
            then(response)
        }
    }

    private func enqueue(_ name: String, _ attempt: @escaping Attempt) {
        queue.append((name, attempt))
        if queue.count == 1 { tryFirst() }
    }

    private func tryFirst() {
        do {
            try queue.first?.attempt { [unowned self] hasSucceeded in
                loop.after(milliseconds: hasSucceeded ? 0 : 50) { [weak self] in
                    guard let self else { return }
                    if hasSucceeded {
                        queue.removeFirst()
                        lastProblem = ""
                    }
                    tryFirst()
                }
            }
        } catch {
            lastProblem = CommandFailure(wrapping: error).message
        }
    }
}
