import HTTP

/// Twilio's create-call API, on loopback or in virtual time.
protocol TestCarrier {
    var api: String { get }
    /// The fields of each request so far.
    var requests: [[String: String]] { get }
    /// Lets one with real sockets work.
    func serve() throws
}

struct DialledAttempt: Decodable {
    struct Dial: Decodable { var status: String, carrier: String?, call: String? }
    struct Outcome: Decodable { var reason: String? }
    var state: String
    var dial_to: String
    var dials: [Dial]
    var outcome: Outcome?
}

extension TestCluster {
    /// Replaces the trial carrier with these, named `c0`, `c1` and so on.
    func configure(_ carriers: [any TestCarrier], _ settings: String = "", rate: Int = 100)
        throws
    {
        let list = carriers.enumerated().map {
            "{ name: 'c\($0)', provider: 'twilio', from: '+15005550001', calls_per_second: \(rate), api: '\($1.api)' }"
        }
        let section =
            "dialing: { allowed_prefixes: ['+1'], blocked_prefixes: ['+1876'], \(settings) carriers: [\(list.joined(separator: ", "))] },"
        for node in numbers {
            try edit(configuration(of: node)) {
                $0.replacing(/(?s)\n  dialing: \{.*?\n  \},/, with: "").replacingFirst(
                    "flows: {",
                    with: "\(section) flows: {"
                )
            }
        }
        let secrets = carriers.indices.map {
            "c\($0): { account: 'AC1', username: 'AC1', password: 'carrier-password-\($0)' },"
        }
        try edit(secretsFile) {
            $0.replacing(/\n  carriers: .*/, with: "").replacingFirst(
                "digest_key:",
                with: "carriers: { \(secrets.joined()) }, digest_key:"
            )
        }
    }

    func startAll() throws {
        for node in numbers { try start(node) }
        try awaitReady()
    }

    func dial(
        _ attempt: String,
        _ to: String = "+15005550006",
        flow: String = "login",
        at node: Int = 1
    ) throws -> Response {
        let body =
            #"{"flow":"\#(flow)","challenge":{"digits":"482913"},"dial":{"to":"\#(to)"},"targets":{"verified":"\#(Phone.verifiedTarget)"}}"#
        return try eventually("the cluster answers the open", on: clock) {
            let response = try open(attempt, at: node, body: body)
            return response.status == 503 ? nil : response
        }
    }

    func redial(_ attempt: String, key: String?, at node: Int = 1) throws -> Response {
        try send(
            "POST",
            "/v1/attempts/\(attempt)/dials",
            at: node,
            token: document.tokens.ingest,
            headers: key.map { [("Idempotency-Key", $0)] } ?? []
        )
    }

    @discardableResult
    func awaitDials(
        _ statuses: [String],
        of attempt: String = "va_1",
        _ carriers: [any TestCarrier],
        at node: Int = 1
    ) throws -> DialledAttempt {
        try eventually("\(attempt) has the dials \(statuses)", within: .seconds(45), on: clock) {
            for carrier in carriers { try carrier.serve() }
            let response = try get("/v1/attempts/\(attempt)", at: node)
            guard response.status == 200 else { return nil }
            let shown: DialledAttempt = try decode(response)
            return shown.dials.map(\.status) == statuses ? shown : nil
        }
    }
}

extension TestCarrier {
    func serve() throws {}

    func awaitRequests(_ count: Int, on clock: TestClock = .real) throws {
        try eventually("the carrier has \(count) requests", on: clock) {
            try serve()
            return requests.count >= count
        }
    }

    /// The query of a request's URL for the call's first document.
    func query(_ place: Int) -> String {
        String((requests[place]["Url"] ?? "").drop { $0 != "?" })
    }
}

extension Form {
    var dictionary: [String: String] {
        let fields = (0..<count).map {
            (String(decoding: name($0), as: UTF8.self), String(decoding: value($0), as: UTF8.self))
        }
        return Dictionary(fields) { $1 }
    }
}
