import CLI
import Chaos
import Client
import HTTP
import Reactor

/// The carriers, the checker and the webhook receiver of a run, which each node reaches by its own route.
final class RegionServices {
    private struct Check: Decodable {
        struct Entry: Decodable { var digits: String }
        var data: Entry
    }

    static let (codeFlow, checkedFlow) = ("code", "pin")
    private static let flows = """
        flows: {
            \(codeFlow): { kind: "code", proof: true, grace: 5 },
            \(checkedFlow): { kind: "code", checker: "trial", proof: true, grace: 5 },
          },
        """

    let carriers: ChaosCarriers
    let receiver: WebhookReceiver
    private let checker: LoopbackServer
    private let checkerAccount: TrialChecker
    /// Each leads from a node to a service's port.
    private var routes: [Relay] = []

    init(_ loop: HarnessLoop, nodes: [Int]) throws(SystemError) {
        carriers = try ChaosCarriers(loop, seed: 0)
        receiver = try WebhookReceiver(loop, seed: 0)
        checker = try LoopbackServer(loop)
        checkerAccount = TrialChecker(port: checker.port)
        (carriers.isFlaky, receiver.isFlaky) = (false, false)
        checker.handle = { request, reply in
            let check: Check? = JSON.decode(request.body)
            let isRight = check?.data.digits == HonestCaller.code
            reply(.respond(status: "200 OK", json: #"{"right":\#(isRight)}"#))
        }
        for port in (carriers.servers + [receiver.server, checker]).map(\.port) {
            for node in nodes {
                routes.append(try Relay(loop: loop, from: node, to: port, target: loopback(port)))
            }
        }
    }

    deinit { for route in routes { route.close() } }

    var secrets: [String] { [carriers.secrets, receiver.secrets, checkerAccount.secrets] }

    /// A node without routes gets only the flows.
    func settings(of node: Int) -> String {
        let own = routes.filter { $0.from == node }
        guard !own.isEmpty else { return Self.flows }
        let lines = [Self.flows, carriers.settings, receiver.settings, checkerAccount.settings]
        return own.reduce(lines.joined(separator: "\n")) { text, route in
            text.replacing("127.0.0.1:\(route.to)", with: "127.0.0.1:\(route.port)")
        }
    }

    /// A tenth of all requests and probes lose their connection or get 502; `failed` gets each such request.
    func becomeFlaky(failed: @escaping (_ body: String, _ isDial: Bool) -> Void) {
        var random = ChaosRandom(seed: 0, stream: "flaky")
        for server in carriers.servers + [receiver.server, checker] {
            let isCarrier = carriers.servers.contains { $0 === server }
            server.fault = { request in
                guard random.chance(percent: 10) else { return nil }
                failed(String(decoding: request.body, as: UTF8.self), isCarrier)
                return random.pick([.reset, .close, .respond(status: "502 Bad Gateway")])
            }
        }
    }

    /// Closes the ports, so that the nodes' connections are refused.
    func cutOff(_ nodes: [Int]) {
        for route in routes where nodes.contains(route.from) { route.close() }
        routes.removeAll { nodes.contains($0.from) }
    }
}
