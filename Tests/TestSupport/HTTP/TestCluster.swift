import FoundationEssentials
import HTTP
import Providers

/// Nodes that a test talks HTTP to: real processes, or front ends in this process.
protocol TestCluster: AnyObject {
    var directory: String { get }
    var document: ClusterDocument { get }
    var clock: TestClock { get }
    /// The nodes that clients use.
    var numbers: [Int] { get }

    func edit(_ path: String, _ change: (String) -> String) throws
    func start(_ node: Int) throws
    func kill(_ node: Int)
    func isRunning(_ node: Int) -> Bool
    func log(_ node: Int) throws -> String
    func connect(_ node: Int) throws -> any TestConnection
}

struct TestFailure: Error, CustomStringConvertible {
    var description: String
}

extension TestCluster {
    /// Timers that make a test quick without making a busy machine's elections restless.
    static var quickTimers: String { "heartbeat_ms: 50, election_timeout_ms: 400" }

    var numbers: [Int] { document.nodes.map(\.node) }

    var secretsFile: String { directory + "/secrets.json5" }

    func configuration(of node: Int) -> String { "\(directory)/node-\(node).json5" }

    func member(_ node: Int) throws -> ClusterDocument.Node {
        guard let member = document.nodes.first(where: { $0.node == node }) else {
            throw TestFailure(description: "there is no node \(node)")
        }
        return member
    }

    // MARK: What it says of itself

    func awaitReady(_ some: [Int]? = nil) throws {
        for node in some ?? numbers {
            try eventually("node \(node) can commit", on: clock) {
                guard isRunning(node) else {
                    throw TestFailure(description: "node \(node) ended:\n\(try log(node))")
                }
                return try get("/readyz", at: node, token: nil).status == 200
            }
        }
    }

    /// Waits until every node has caught up with a cluster that is below the floor.
    func awaitUnfinishedUpgrade(at some: [Int]? = nil) throws {
        for node in some ?? numbers {
            try eventually("node \(node) asks for the upgrade", on: clock) {
                (try? get("/readyz", at: node, token: nil))?.text.contains("upgrade finish") == true
            }
        }
    }

    /// Whether a node's metrics have this line.
    func hasMetric(_ sample: String, at node: Int) throws -> Bool {
        try get("/metrics", at: node, token: nil).text.contains("\n\(sample)\n")
    }

    /// The value of a metric without labels.
    func gauge(_ name: String, at node: Int) throws -> UInt64 {
        let text = try get("/metrics", at: node, token: nil).text
        guard let start = text.firstRange(of: "\n\(name) "),
            let value = UInt64(text[start.upperBound...].prefix(while: \.isNumber))
        else { throw TestFailure(description: "node \(node) has no metric \(name)") }
        return value
    }

    func awaitLog(_ text: String, at node: Int) throws {
        try eventually("node \(node) says: \(text)", on: clock) { try log(node).contains(text) }
    }

    // MARK: Requests

    func send(
        _ method: String,
        _ target: String,
        at node: Int,
        token: String?,
        headers: [(String, String)] = [],
        body: String? = nil,
        within limit: Duration = .seconds(15)
    ) throws -> Response {
        let connection = try connect(node)
        try connection.send(
            Wire.request(method, target, token: token, headers: headers, body: body)
        )
        guard let response = try connection.receive(within: limit).response else {
            throw ConnectionFailure(description: "node \(node) closed without an answer")
        }
        return response
    }

    func get(
        _ target: String,
        at node: Int,
        token: String? = "read",
        within limit: Duration = .seconds(15)
    ) throws -> Response {
        try send(
            "GET",
            target,
            at: node,
            token: token == nil ? nil : document.tokens.read,
            within: limit
        )
    }

    static var digits: String { "482913" }

    static var subject: String { "user-8472" }

    static var openBody: String {
        """
        {"flow":"login","subject":"\(subject)","challenge":{"digits":"\(digits)","max_tries":3},\
        "targets":{"verified":"https://bank.example/ivr/ok","rejected":"https://bank.example/ivr/no"}}
        """
    }

    func open(
        _ attempt: String,
        at node: Int,
        body: String = Self.openBody,
        within limit: Duration = .seconds(15)
    ) throws -> Response {
        try send(
            "PUT",
            "/v1/attempts/\(attempt)",
            at: node,
            token: document.tokens.ingest,
            body: body,
            within: limit
        )
    }

    /// A callback as Twilio sends it, signed for the node it goes to.
    func twilio(
        _ callback: TwilioCallback,
        of attempt: String,
        at node: Int,
        secret: String? = nil,
        within limit: Duration = .seconds(15)
    ) throws -> Response {
        let connection = try connect(node)
        try connection.send(request(callback, of: attempt, at: node, secret: secret))
        guard let response = try connection.receive(within: limit).response else {
            throw ConnectionFailure(description: "node \(node) closed without an answer")
        }
        return response
    }

    /// The bytes of such a callback.
    func request(
        _ callback: TwilioCallback,
        of attempt: String,
        at node: Int,
        secret: String? = nil,
        origin: String? = nil
    ) throws -> String {
        let target =
            "/v1/callbacks/twilio" + (attempt.isEmpty ? "" : "/\(attempt)") + callback.query
        let signature = TwilioSignature.sign(
            url: try (origin ?? member(node).public) + target,
            form: callback.form,
            authToken: secret ?? document.providers.twilio.secret
        )
        return Wire.request(
            "POST",
            target,
            token: nil,
            headers: [
                ("Content-Type", "application/x-www-form-urlencoded"),
                ("X-Twilio-Signature", signature),
            ],
            body: callback.form.map { "\($0.0)=\($0.1.replacing("&", with: "%26"))" }.joined(
                separator: "&"
            )
        )
    }

    func timeline(
        _ attempt: String,
        at node: Int,
        isLocal: Bool = false
    ) throws -> TimelineDocument {
        try decode(timelineResponse(attempt, at: node, isLocal: isLocal))
    }

    func timelineResponse(
        _ attempt: String,
        at node: Int,
        isLocal: Bool = false
    ) throws -> Response {
        try get(
            "/v1/attempts/\(attempt)/timeline\(isLocal ? "?consistency=local" : "")",
            at: node
        )
    }

    func decode<Value: Decodable>(_ response: Response) throws -> Value {
        guard response.status == 200 || response.status == 201 else {
            throw ConnectionFailure(description: "answered \(response.status): \(response.text)")
        }
        return try JSONDecoder().decode(Value.self, from: Data(response.body))
    }

}
