import Pseudorandom
import CLI
import Chaos
import Client
import HTTP
import Harness
import Reactor
import Relays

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
            \(checkedFlow): { kind: "code", checker: "trial", max_failures: 100, proof: true, grace: 5 },
          },
        """

    let carriers: ChaosCarriers
    let receiver: WebhookReceiver
    private let checker: LoopbackServer
    private let checkerAccount: TrialChecker
    private let nodes: [Int]
    /// For the checker and the receiver; `nil` leaves the nodes' defaults.
    private var maxInFlight: Int?
    /// Each leads from a node to a service's port.
    private var routes: [Relay] = []

    init(_ loop: PollLoop, nodes: [Int], hasRoutes: Bool = true) throws(SystemError) {
        self.nodes = nodes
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
        for port in servers.map(\.port) where hasRoutes {
            for node in nodes {
                routes.append(try Relay(loop: loop, from: node, to: port, target: loopback(port)))
            }
        }
    }

    /// Services with a response time and the highest limits, and without routes, which cost processor time.
    convenience init(_ loop: PollLoop, nodes: [Int], forCapacityWith milliseconds: Int)
        throws(SystemError)
    {
        try self.init(loop, nodes: nodes, hasRoutes: false)
        for server in servers { server.delayMilliseconds = milliseconds }
        (carriers.maxCallsPerHour, maxInFlight) = (10_000_000, 1024)
        carriers.prefixes = CapacityRequests.prefixes
    }

    deinit { for route in routes { route.close() } }

    private var servers: [LoopbackServer] { carriers.servers + [receiver.server, checker] }

    /// The limits in `settings`, for a report.
    var limits: String {
        let inFlight = maxInFlight.map { "\($0)" } ?? "at its default"
        return
            "max_calls_per_hour \(carriers.maxCallsPerHour), calls_per_second \(ChaosCarriers.callsPerSecond) at each of \(carriers.prefixes.count) carriers, "
            + "max_in_flight of webhook and checker \(inFlight)"
    }

    var secrets: [String] { [carriers.secrets, receiver.secrets, checkerAccount.secrets] }

    /// A node that serves no calls gets only the flows.
    func settings(of node: Int) -> String {
        guard nodes.contains(node) else { return Self.flows }
        let limit = maxInFlight.map { "max_in_flight: \($0), " } ?? ""
        let endpoints = [receiver.settings, checkerAccount.settings]
        let lines =
            [Self.flows, carriers.settings]
            + endpoints.map { $0.replacing("url:", with: limit + "url:") }
        return routes.filter { $0.from == node }.reduce(lines.joined(separator: "\n")) {
            text,
            route in
            text.replacing("127.0.0.1:\(route.to)", with: "127.0.0.1:\(route.port)")
        }
    }

    /// A tenth of all requests and probes lose their connection or get 502; `failed` gets each such request.
    func becomeFlaky(failed: @escaping (_ body: String, _ isDial: Bool) -> Void) {
        var random = RandomStream(seed: 0, stream: "flaky")
        for server in servers {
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
