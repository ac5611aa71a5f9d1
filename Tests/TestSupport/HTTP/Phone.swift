import HTTP
import Testing

/// One call as Twilio plays it: it requests the URLs of the last document.
final class Phone {
    static let verifiedTarget = "https://bank.example/ivr/ok"

    private let cluster: LocalCluster
    private let attempt: String
    private let call: String
    /// The node that the call talks to.
    var node: Int
    /// The origin that requests are signed for; by default that node's own.
    var origin: String?
    var document = Response(status: 0)

    /// Without an attempt, it requests the fixed URL.
    init(_ cluster: LocalCluster, _ attempt: String, call: String = "CA1", at node: Int = 1) {
        self.cluster = cluster
        self.attempt = attempt
        self.call = call
        self.node = node
    }

    /// Sends a request without waiting for its response; a field that is `nil` is left out.
    func send(_ query: String = "", _ fields: [String: String?] = [:]) throws -> Connection {
        let standard: [String: String?] = [
            "AccountSid": "AC1", "CallSid": call, "CallStatus": "in-progress",
        ]
        let form = standard.merging(fields) { $1 }.compactMapValues(\.self).sorted {
            $0.key < $1.key
        }
        let callback = TwilioCallback(query: query, form: form.map { ($0.key, $0.value) })
        let connection = try Connection(port: cluster.httpPort(node))
        try connection.send(cluster.request(callback, of: attempt, at: node, origin: origin))
        return connection
    }

    @discardableResult
    func post(_ query: String = "", _ fields: [String: String?] = [:]) throws -> Response {
        document = try #require(try send(query, fields).receive().response)
        return document
    }

    /// Keys digits into the last document's gather; `meanwhile` runs before the response is read.
    @discardableResult
    func press(_ digits: String, meanwhile: () throws -> Void = {}) throws -> Response {
        let action = try #require(
            document.text.firstMatch(of: /action="([^"]*)"/),
            "\(document.text)"
        )
        let sent = try send(Phone.query(of: String(action.1)), ["Digits": digits])
        try meanwhile()
        document = try sent.answer()
        return document
    }

    /// Follows the last document's redirect, to another node if it says so.
    @discardableResult
    func follow() throws -> Response {
        let url = try #require(document.redirect, "\(document.text)")
        if let other = cluster.document.nodes.first(where: { url.hasPrefix($0.public + "/") }) {
            node = other.node
        }
        return try post(Phone.query(of: url))
    }

    @discardableResult
    func hangUp() throws -> Response {
        try post(
            "",
            [
                "CallStatus": "completed", "CallbackSource": "call-progress-events",
                "SequenceNumber": "3",
            ]
        )
    }

    private static func query(of url: String) -> String {
        String(url.drop { $0 != "?" }.prefix { $0 != "#" }).replacing("&amp;", with: "&")
    }
}

extension Connection {
    func answer() throws -> Response { try #require(try receive().response) }
}

extension Response {
    var passes: Bool { redirect == Phone.verifiedTarget }
    var isAlreadyHandled: Bool {
        text
            == #"<Response><Say language="en-US">This request has already been dealt with. Goodbye.</Say><Hangup/></Response>"#
    }
    var isTurnedAway: Bool {
        text
            == #"<Response><Say language="en-US">This call could not be verified. Goodbye.</Say><Hangup/></Response>"#
    }
}

extension LocalCluster {
    /// Opens an attempt with the usual code and target; `members` are added to its body.
    func begin(
        _ attempt: String,
        flow: String = "login",
        code: String = LocalCluster.digits,
        _ members: String = "",
        at node: Int = 1
    ) throws {
        let body = """
            {"flow":"\(flow)","challenge":{"digits":"\(code)"},\(members)\
            "targets":{"verified":"\(Phone.verifiedTarget)","rejected":"https://bank.example/ivr/no"}}
            """
        let response = try open(attempt, at: node, body: body)
        try #require(response.status == 201, "\(response.text)")
    }

    /// Opens an attempt of the subject `ann` without a challenge; `members` are added to its body.
    func ask(_ attempt: String, flow: String, _ members: String = "") throws {
        let body =
            #"{"flow":"\#(flow)","subject":"ann",\#(members)"targets":{"verified":"\#(Phone.verifiedTarget)"}}"#
        let response = try open(attempt, at: 1, body: body)
        try #require(response.status == 201, "\(response.text)")
    }

    /// A callback in Verdict's own form.
    @discardableResult
    func report(_ attempt: String, _ body: String, key: String? = nil, at node: Int = 1) throws
        -> Response
    {
        try send(
            "POST",
            "/v1/attempts/\(attempt)/callbacks",
            at: node,
            token: document.tokens.ingest,
            headers: key.map { [("Idempotency-Key", $0)] } ?? [],
            body: body
        )
    }

    func attempt(_ attempt: String, at node: Int = 1) throws -> AttemptDocument {
        try decode(get("/v1/attempts/\(attempt)", at: node))
    }

    /// The callbacks on a timeline, once it has so many.
    func callbacks(_ attempt: String, count: Int, at node: Int = 1) throws -> [TimelineDocument
        .Entry]
    {
        try eventually("\(attempt) has \(count) callbacks") {
            let entries = try timeline(attempt, at: node).entries.filter { $0.disposition != nil }
            return entries.count >= count ? entries : nil
        }
    }

    func add(flows: String, at some: [Int]? = nil) throws {
        for node in some ?? numbers {
            try edit(configuration(of: node)) {
                $0.replacingFirst("flows: {", with: "flows: { \(flows),")
            }
        }
    }

    /// Adds flows to the configurations, and starts all nodes.
    func start(flows: String) throws {
        try add(flows: flows)
        for node in numbers { try start(node) }
        try awaitReady()
    }
}
