@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("IVRs on the JSON API")
struct IVRTests {
    @Test(
        "a leader that has just lost its majority fails a poll, and digits that got 503 still verify"
    )
    func pollBeforeDigits() throws {
        try withCluster { cluster in
            #expect(try cluster.open("va_1", at: 1).status == 201)
            let leader = try cluster.leader()
            let others = cluster.numbers.filter { $0 != leader }
            func send(_ form: String) throws -> Response {
                try cluster.post(
                    "va_1/callbacks?hold_ms=300",
                    form: form + "&call=c",
                    at: leader
                )
            }
            let digits = "event=digits&sequence=1&digits=\(VirtualCluster.digits)"
            for node in others { cluster.kill(node) }
            for form in ["event=poll", digits] {
                #expect(try send(form).status == 503)
            }
            for node in others { try cluster.start(node) }
            try cluster.awaitReady()
            try eventually("the digits verify without a repeat", on: cluster.clock) {
                try send("event=poll").text.contains(#""call_verified":true"#)
            }
            #expect(try send(digits).disposition == "repeated")
        }
    }

    @Test(
        "a speak flow reads its code out after one key, and the agent's key and event decide nothing"
    )
    func speakAndAgent() throws {
        try withCluster(starts: false) { cluster in
            try cluster.add(clients: ["web": "scopes: ['report']"])
            let agent = Phone.verifiedTarget + "/agent"
            try cluster.start(
                flows:
                    "helped: { kind: 'speak', on_machine: 'continue', agent_url: '\(agent)', agent_key: '*' }"
            )
            let same = try cluster.post(
                "va_1",
                form: "flow=helped&targets.verified=\(agent)",
                at: 1
            )
            #expect(same.problem?.field == "targets.verified")
            #expect(try cluster.post("va_1", form: "flow=helped&call=c1", at: 1).status == 201)
            func report(_ form: String, at node: Int = 1) throws -> String {
                try cluster.post("va_1/callbacks", form: "call=c1&\(form)", at: node).text
            }
            for event in ["answered", "poll"] {
                #expect(
                    try report("event=\(event)").hasSuffix(
                        #""digits":1,"tries_left":3,"step":1}}"#
                    )
                )
            }
            let spoken = try report("event=digits&sequence=1&digits=1")
            let code = try #require(
                spoken.firstMatch(of: /"tries_left":3,"step":2,"code":"(\d{6})"/)
            ).1
            #expect(try report("event=digits&sequence=1&digits=1", at: 2) == spoken)

            // Without the scope speak, neither a repeat nor a new key gets the code.
            for (step, tries) in [(1, 3), (9, 2)] {
                let key = #"{"event":"digits","call":"c1","sequence":\#(step),"digits":"1"}"#
                let answer = try cluster.send(
                    as: "web",
                    "POST",
                    "/v1/attempts/va_1/callbacks",
                    key
                ).text
                #expect(
                    answer.contains(#""digits":6,"tries_left":\#(tries)"#)
                        && !answer.contains("code")
                )
            }

            for form in ["event=digits&sequence=2&digits=*", "event=agent"] {
                #expect(
                    try report(form, at: 3).hasSuffix(
                        #""url":"\#(agent)"},"agent":true,"call_verified":false}"#
                    )
                )
            }
            let timeline = try cluster.get("/v1/attempts/va_1/timeline", at: 2).text
            #expect(
                timeline.ranges(of: #""transferred":true"#).count == 2
                    && !timeline.contains("\"\(code)\"")
            )
            #expect(
                try report("event=digits&channel=web&sequence=3&digits=\(code)").hasSuffix(
                    #""call_verified":true}"#
                )
            )
        }
    }

    @Test("requests with a hold limit are answered while an older one without is still held")
    func holdLimit() throws {
        try withCluster(timers: VirtualCluster.quickTimers + ", request_hold_ms: 10000") {
            cluster in
            #expect(try cluster.open("va_1", at: 1).status == 201)
            let waited = try cluster.get(
                "/v1/attempts/va_1?consistency=local&wait=60&hold_ms=100",
                at: 1
            )
            #expect(waited.text.contains(#""state":"open""#), "\(waited.text)")
            for node in [2, 3] { cluster.kill(node) }

            let tokens = cluster.document.tokens
            func start(_ method: String, _ path: String, _ body: String?, prefer: String = "a")
                throws -> any TestConnection
            {
                let connection = try cluster.connect(1)
                try connection.send(
                    Wire.request(
                        method,
                        "/v1/" + path,
                        token: body == nil ? tokens.read : tokens.ingest,
                        headers: [("Prefer", prefer)],
                        body: body
                    )
                )
                return connection
            }
            let digits = #"{"event":"digits","call":"c","sequence":1,"digits":"111111"}"#
            let unlimited = try start("GET", "attempts/va_1/timeline", nil)
            let limited = [
                try start("POST", "attempts/va_2?hold_ms=100", VirtualCluster.openBody),
                try start("POST", "attempts/va_1/callbacks?hold_ms=100", digits),
                try start("POST", "attempts/va_9/callbacks", digits, prefer: "wait=0"),
                try start("POST", "attempts/va_1/callbacks?hold_ms=0", #"{"event":"poll"}"#),
                try start("GET", "attempts/va_1", nil, prefer: "wait=0"),
                try start("GET", "attempts?state=open&hold_ms=100", nil),
                try start("GET", "subjects/user?hold_ms=100", nil),
            ]
            for connection in limited {
                let response = try #require(try connection.receive().response)
                #expect(response.status == 503 && !response.text.contains("disk-stalled"))
            }
            let refused = #"verdict_http_requests_total{route="timeline",status="503"}"#
            #expect(try cluster.gauge(refused, at: 1) == 0)
            #expect(try unlimited.receive().response?.status == 503)
        }
    }

}
