@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("named clients")
struct ClientTests {
    private let verified = #"{"event":"outcome","outcome":"verified"}"#
    private let cancel = #"{"event":"cancel"}"#
    private let digits =
        #"{"event":"digits","call":"CA1","sequence":1,"digits":"\#(VirtualCluster.digits)"}"#

    private func withClients(nodes: Int = 1, _ scenario: (VirtualCluster) throws -> Void) throws {
        let timers = VirtualCluster.quickTimers + (nodes > 1 ? ", request_hold_ms: 2000" : "")
        try withCluster(nodes: nodes, timers: timers, starts: false) { cluster in
            try cluster.startWithClients()
            try scenario(cluster)
        }
    }

    @Test("a 403 names the scope that the request needs")
    func missingScope() throws {
        try withClients { cluster in
            #expect(try cluster.open("va_1", at: 1).status == 201)
            let callbacks = "attempts/va_1/callbacks"
            let cases: [(String, String, String, String?, [String])] = [
                ("decide", "POST", callbacks, cancel, ["portal", "ivr", "oncall"]),
                ("decide", "POST", callbacks, verified, ["portal", "ivr", "oncall"]),
                ("report", "POST", callbacks, digits, ["portal", "approver", "oncall"]),
                ("report", "POST", callbacks, "{", ["oncall"]),
                ("open", "PUT", "attempts/va_2", nil, ["ivr", "approver"]),
                ("read", "GET", "attempts/va_1", nil, ["backend", "oncall"]),
                ("read", "GET", "cluster/members", nil, ["oncall"]),
                ("operate", "POST", "cluster/members", nil, ["portal"]),
            ]
            for (scope, method, path, body, clients) in cases {
                for client in clients {
                    let refused = try cluster.send(as: client, method, "/v1/" + path, body)
                    #expect(refused.status == 403)
                    #expect(refused.text.contains("lacks the scope \(scope)"), "\(client)")
                    let challenge = refused.headers.first("www-authenticate")
                    #expect(challenge?.hasSuffix("scope=\"\(scope)\"") == true)
                }
            }
            let read = cluster.document.tokens.read
            let role = try cluster.send(
                "POST",
                "/v1/" + callbacks,
                at: 1,
                token: read,
                body: cancel
            )
            #expect(role.text.contains("lacks the scope decide"), "\(role.text)")
        }
    }

    @Test("a client with open cancels only its own attempts, also at a node that is behind")
    func ownCancel() throws {
        try withClients(nodes: 3) { cluster in
            func open(_ attempt: String) throws {
                try eventually("\(attempt) is open", on: cluster.clock) {
                    let path = "/v1/attempts/\(attempt)"
                    return try cluster.send(as: "backend", "PUT", path, VirtualCluster.openBody)
                        .status < 300
                }
            }
            func send(as client: String, _ attempt: String) throws -> Response {
                try cluster.report(as: client, attempt, cancel, at: 3)
            }
            for attempt in ["va_known", "va_done"] { try open(attempt) }
            #expect(try send(as: "portal", "va_done").status == 403)
            #expect(try send(as: "backend", "va_none").status == 404)
            #expect(try send(as: "backend", "va_done").disposition == "accepted")
            #expect(try send(as: "backend", "va_done").disposition == "repeated")
            #expect(try cluster.report(as: "backend", "va_known", verified).status == 403)

            for node in [1, 2] { cluster.kill(node) }
            for attempt in ["va_known", "va_done"] {
                #expect(try send(as: "portal", attempt).status == 403)
            }
            cluster.kill(3)
            for node in [1, 2] { try cluster.start(node) }
            for attempt in ["va_other", "va_own"] { try open(attempt) }
            for node in [1, 2] { cluster.kill(node) }
            try cluster.start(3)
            #expect(try send(as: "portal", "va_other").status == 503)

            // These wait at node 3 until it learns of the attempts.
            let waiting = try [("portal", "va_other", 403), ("backend", "va_own", 200)].map {
                let connection = try cluster.connect(3)
                try connection.send(
                    Wire.request(
                        "POST",
                        "/v1/attempts/\($1)/callbacks",
                        token: VirtualCluster.token(of: $0),
                        body: cancel
                    )
                )
                return (connection, $2)
            }
            for node in [1, 2] { try cluster.start(node) }
            for (connection, status) in waiting {
                #expect([status, 503].contains(try connection.receive().response?.status))
            }
            try cluster.awaitReady()
            #expect(try send(as: "portal", "va_other").status == 403)
            #expect(try send(as: "backend", "va_own").text.contains(#""state":"cancelled""#))
            for attempt in ["va_known", "va_other"] {
                #expect(try cluster.timeline(attempt, at: 3).entries.count == 1)
            }
            #expect(try cluster.hasMetric("verdict_intake_records 0", at: 3))
        }
    }

    @Test("a client is kept to its flows, also on repeats and without a quorum")
    func flows() throws {
        try withClients(nodes: 2) { cluster in
            let app = #"{"flow":"app"}"#
            #expect(
                try cluster.send(as: "shop", "PUT", "/v1/attempts/va_own", app).status == 201
            )
            #expect(
                try cluster.send(
                    as: "shop",
                    "PUT",
                    "/v1/attempts/va_new",
                    VirtualCluster.openBody
                ).status == 403
            )
            #expect(
                try cluster.report(as: "shop", "va_own", verified, at: 2).disposition
                    == "accepted"
            )
            #expect(try cluster.report(as: "shop", "va_none", verified).status == 404)
            for attempt in ["va_open", "va_done"] {
                #expect(try cluster.open(attempt, at: 1).status == 201)
            }
            #expect(try cluster.report("va_done", verified, key: "k").status == 200)
            for hasQuorum in [true, false] {
                if !hasQuorum { cluster.kill(2) }
                for attempt in ["va_open", "va_done"] {
                    let path = "/v1/attempts/\(attempt)"
                    let responses =
                        try ["", "?consistency=local", "/timeline"].map {
                            try cluster.send(as: "shop", "GET", path + $0)
                        }
                        + [app, VirtualCluster.openBody].map {
                            try cluster.send(as: "shop", "PUT", path, $0)
                        }
                        + [verified, digits, #"{"event":"poll"}"#].map {
                            try cluster.report(as: "shop", attempt, $0, key: "k")
                        }
                    #expect(responses.map(\.status) == [403, 403, 403, 409, 403, 403, 403, 403])
                }
            }
            #expect(
                try cluster.report(as: "shop", "va_own", verified).disposition == "repeated"
            )
            #expect(try cluster.timeline("va_open", at: 1, isLocal: true).entries.count == 1)
            _ = try cluster.logLines("reason=flow_not_allowed", "client=shop")
        }
    }

    @Test("a node that does not know the attempt neither queues nor serves a limited client")
    func unknownAttempt() throws {
        try withClients(nodes: 3) { cluster in
            cluster.kill(3)
            try eventually("the others open the attempt", on: cluster.clock) {
                try cluster.open("va_1", at: 1).status < 300
            }
            for node in [1, 2] { cluster.kill(node) }
            try cluster.start(3)
            #expect(try cluster.report(as: "shop", "va_1", digits, at: 3).status == 503)

            // These wait at node 3 until it learns of the attempt.
            let waiting = try [
                ("POST", "/callbacks", digits), ("GET", "", nil),
                ("PUT", "", #"{"flow":"app"}"#),
            ].map {
                let connection = try cluster.connect(3)
                try connection.send(
                    Wire.request(
                        $0,
                        "/v1/attempts/va_1" + $1,
                        token: VirtualCluster.token(of: "shop"),
                        body: $2
                    )
                )
                return connection
            }
            for node in [1, 2] { try cluster.start(node) }
            for connection in waiting {
                #expect([403, 409, 503].contains(try connection.receive().response?.status))
            }
            try cluster.awaitReady()
            #expect(try cluster.timeline("va_1", at: 3).entries.count == 1)
            #expect(try cluster.hasMetric("verdict_intake_records 0", at: 3))
        }
    }

    @Test("wrong signatures and tokens are logged with their cause, but not one by one")
    func refusals() throws {
        try withClients { cluster in
            for _ in 0..<30 {
                #expect(
                    try cluster.twilio(.voice(), of: "va_1", at: 1, secret: "wrong").status
                        == 403
                )
                #expect(try cluster.send(as: "nobody", "GET", "/v1/cluster").status == 401)
            }
            #expect(
                try cluster.send("POST", "/v1/callbacks/sinch/va_1", at: 1, token: nil).status
                    == 404
            )
            _ = try cluster.logLines("reason=provider_not_configured provider=sinch")
            let origins = "origins=\(try cluster.member(1).public)"
            #expect(try cluster.logLines("reason=signature_mismatch", origins).count < 10)
            #expect(try cluster.logLines("reason=unknown_token", "route=cluster").count < 10)
        }
    }

}
