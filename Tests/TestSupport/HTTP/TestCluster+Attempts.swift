import HTTP
import Testing

extension TestCluster {
    /// Opens an attempt with the usual code and target; `members` are added to its body.
    func begin(
        _ attempt: String,
        flow: String = "login",
        code: String = Self.digits,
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

    func post(_ target: String, form: String, at node: Int) throws -> Response {
        try send(
            "POST",
            "/v1/attempts/" + target,
            at: node,
            token: document.tokens.ingest,
            headers: [("Content-Type", "application/x-www-form-urlencoded")],
            body: form
        )
    }

    func attempt(_ attempt: String, at node: Int = 1) throws -> AttemptDocument {
        try decode(get("/v1/attempts/\(attempt)", at: node))
    }

    /// The callbacks on a timeline, once it has so many.
    func callbacks(_ attempt: String, count: Int, at node: Int = 1) throws -> [TimelineDocument
        .Entry]
    {
        try eventually("\(attempt) has \(count) callbacks", on: clock) {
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

    func feedPage(_ query: String = "", at node: Int = 1) throws -> FeedPageDocument {
        let response = try get("/v1/feed\(query)", at: node)
        try #require(response.status == 200, "\(response.text)")
        return try decode(response)
    }

    /// Verifies the attempts `va_N`, and opens them first if necessary.
    func addOutcomes(_ numbers: Range<Int>, at node: Int = 1) throws {
        let digits = #"{"event":"digits","call":"c","sequence":1,"digits":"\#(Self.digits)"}"#
        for number in numbers {
            try eventually("va_\(number) is verified", on: clock) {
                try open("va_\(number)", at: node).status < 300
                    && report("va_\(number)", digits, at: node).status == 200
            }
        }
    }

    /// Sends a request, and returns once the node holds it.
    func startWaiting(_ target: String, at node: Int = 1, token: String? = nil) throws
        -> any TestConnection
    {
        let before = try gauge("verdict_waiting_requests", at: node)
        let connection = try connect(node)
        try connection.send(Wire.request("GET", target, token: token ?? document.tokens.read))
        try awaitWaiting(before + 1, at: node)
        return connection
    }

    func awaitWaiting(_ count: UInt64, at node: Int = 1) throws {
        try eventually("node \(node) has \(count) waiting requests", on: clock) {
            try gauge("verdict_waiting_requests", at: node) == count
        }
    }

    /// Opens a payment of 9000 Euro; `members` are added to its body.
    @discardableResult
    func pay(
        _ attempt: String,
        flow: String = "payment",
        amount: String = "9000 Euro",
        _ members: String = #""subject":"ann","#,
        at node: Int = 1
    ) throws -> Response {
        let body = """
            {"flow":"\(flow)",\(members)"variables":{"amount":"\(amount)","payee":"Shop"},\
            "targets":{"verified":"\(Phone.verifiedTarget)"}}
            """
        return try open(attempt, at: node, body: body)
    }

    func logLines(_ words: String..., at node: Int = 1) throws -> [Substring] {
        try eventually("the log has a line with \(words)", on: clock) {
            let lines = try log(node).split(separator: "\n").filter { line in
                words.allSatisfy { line.contains($0) }
            }
            return lines.isEmpty ? nil : lines
        }
    }

    func guess(_ digits: String, _ attempt: String, at node: Int = 1) throws {
        let body = #"{"event":"digits","digits":"\#(digits)"}"#
        try #require(try report(attempt, body, key: digits, at: node).status == 200)
    }

    /// `path` is `subjects/NAME` or `attempts/ID`.
    func erase(_ path: String, at node: Int = 1, token: String? = nil) throws -> Response {
        try send("POST", "/v1/\(path)/erase", at: node, token: token ?? document.tokens.operate)
    }

    func cancel(_ attempt: String) throws {
        try #require(try report(attempt, #"{"event":"cancel"}"#, key: "cancel").status == 200)
    }

    func isErased(_ attempt: String, at node: Int = 1) throws -> Bool {
        try get("/v1/attempts/\(attempt)", at: node).text.contains(#""erased":true"#)
    }
}
