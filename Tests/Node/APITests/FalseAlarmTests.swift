@testable import TestSupport
@testable import VirtualNodes
import Findings
import HTTP
import Replica
import Testing

extension VirtualCluster {
    fileprivate func criticalCodes() throws -> [String] {
        try findings().filter { $0.severity == .critical }.map(\.code)
    }

    fileprivate func cancelNew(_ numbers: Range<Int>, in flow: String) throws {
        for number in numbers {
            _ = try open("\(flow)_\(number)", at: 1, body: #"{"flow":"\#(flow)"}"#)
            try cancel("\(flow)_\(number)")
        }
    }
}

@Suite("a harmless event is not critical, and the fault that resembles it is")
struct FalseAlarmTests {
    @Test("attempts that expire after the last success of their batch")
    func closingTime() throws {
        try withCluster { cluster in
            for number in 0..<100 { try cluster.begin("va_\(number)", #""expires_in":30,"#) }
            for number in 0..<88 {
                try Phone(cluster, "va_\(number)", call: "CA\(number)").post(
                    "?step=1",
                    ["Digits": VirtualCluster.digits]
                )
            }
            cluster.replicas.run(for: .seconds(60))
            #expect(try cluster.criticalCodes() == [])
            for number in 100..<110 { try cluster.begin("va_\(number)", #""expires_in":30,"#) }
            cluster.replicas.run(for: .seconds(31))
            #expect(try cluster.criticalCodes() == ["nobody_verifies"])
        }
    }

    @Test("those who were not reached are rung again after the last success of their batch")
    func secondRing() throws {
        try withCluster(starts: false) { cluster in
            let carrier = cluster.carrier(nil)
            var calls = 0
            carrier.handle = { request in
                calls += 1
                request.answer(201, #"{"sid":"CA\#(calls)"}"#)
            }
            try cluster.configure([carrier])
            try cluster.startAll()
            for number in 1...12 {
                let body =
                    #"{"flow":"login","challenge":{"generate":true},"expires_in":60,"dial":{"to":"+150055501\#(number + 10)"}}"#
                try #require(try cluster.open("va_\(number)", at: 1, body: body).status == 201)
                cluster.replicas.run(for: .seconds(1))
                try Phone(cluster, "va_\(number)", call: "CA\(number)").post(
                    "",
                    ["CallStatus": "no-answer"]
                )
            }
            try cluster.begin("reached")
            try Phone(cluster, "reached", call: "CA0").post(
                "?step=1",
                ["Digits": VirtualCluster.digits]
            )
            let token = cluster.document.tokens.ingest
            for number in 1...12 {
                let response = try cluster.send(
                    "POST",
                    "/v1/attempts/va_\(number)/dials",
                    at: 1,
                    token: token,
                    headers: [("Idempotency-Key", "again")],
                    body: "{}"
                )
                try #require(response.status == 201, "\(response.text)")
                cluster.replicas.run(for: .seconds(1))
                try Phone(cluster, "va_\(number)", call: "CA\(number + 12)").post("")
            }
            cluster.replicas.run(for: .seconds(60))
            #expect(try cluster.criticalCodes() == [])
        }
    }

    @Test(
        "one person's number is refused again and again",
        arguments: [
            #""subject":"ann","dial":{"to":"+442079460000"}"#, #""dial":{"to":"+442079460000"}"#,
            #""dial":{"to":"12"}"#, #""dial":{"to":"+15005550006","extension":"x y"}"#,
        ]
    )
    func mistypedNumber(members: String) throws {
        try withCluster(starts: false) { cluster in
            try cluster.configure([cluster.carrier(201, #"{"sid":"CA1"}"#)])
            try cluster.startAll()
            for number in 0..<20 {
                let body = #"{"flow":"app",\#(members)}"#
                #expect(
                    try cluster.open("va_\(number)", at: number % 3 + 1, body: body).status >= 400
                )
                cluster.replicas.run(for: .seconds(1))
            }
            for number in 1...6 {
                #expect(try cluster.criticalCodes() == [])
                let body = #"{"flow":"app","dial":{"to":"+44207946010\#(number)"}}"#
                _ = try cluster.open("other_\(number)", at: 1, body: body)
            }
            #expect(try cluster.criticalCodes() == ["opens_refused"])
        }
    }

    @Test("a regular test call for one subject meets a flow that is gone")
    func oneSubjectsInvalidOpens() throws {
        try withCluster { cluster in
            for _ in 0..<10 {
                #expect(try cluster.criticalCodes() == [])
                _ = try cluster.open("va_1", at: 1, body: #"{"flow":"gone","subject":"probe"}"#)
            }
            #expect(try cluster.criticalCodes() == ["opens_refused"])
        }
    }

    @Test("a batch that is run again meets its own attempts, and the limits of its numbers")
    func repeatedDials() throws {
        try withCluster(starts: false) { cluster in
            let carrier = cluster.carrier(201, #"{"sid":"CA1"}"#)
            try cluster.configure([carrier], "max_calls: { count: 1, seconds: 600 },")
            try cluster.startAll()
            for (batch, status) in [("a", 201), ("a", 409), ("b", 429)] {
                for number in 10..<22 {
                    let body =
                        #"{"flow":"app","subject":"s\#(status)-\#(number)","dial":{"to":"+150055500\#(number)"}}"#
                    #expect(
                        try cluster.open("\(batch)_\(number)", at: 1, body: body).status == status
                    )
                }
                cluster.replicas.run(for: .seconds(5))
                #expect(try cluster.criticalCodes() == [])
            }
        }
    }

    @Test("a batch that is run again meets the limits of its subjects")
    func repeatedBatch() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(
                flows: "once: { kind: 'confirm', max_attempts: { count: 1, seconds: 600 } }"
            )
            for status in [201, 429] {
                for number in 0..<12 {
                    let body = #"{"flow":"once","subject":"s\#(number)"}"#
                    let response = try cluster.open("va_\(status)_\(number)", at: 1, body: body)
                    #expect(response.status == status)
                }
            }
            cluster.replicas.run(for: .seconds(60))
            #expect(try cluster.criticalCodes() == [])
        }
    }

    @Test(
        "a node that was cut off has refused opens, and the node that served the next one restarts"
    )
    func refusalsOfEndedOutage() throws {
        try withCluster { cluster in
            cluster.replicas.cutOff(2)
            cluster.replicas.run(for: .seconds(5))
            for number in 0..<10 {
                let response = try cluster.open("va_\(number)", at: 3)
                #expect(response.status == 503)
            }
            let findings = try cluster.findings(at: 3)
            #expect(findings.contains { $0.code == "opens_refused" })
            _ = try cluster.open("served", at: 1)
            cluster.replicas.heal()
            try cluster.start(1)
            cluster.replicas.run(for: .seconds(5))
            #expect(try cluster.criticalCodes() == [])
        }
    }

    @Test("a backend with a wrong token repeats its first open")
    func stuckBackend() throws {
        try withCluster { cluster in
            for _ in 0..<10 {
                _ = try cluster.send("PUT", "/v1/attempts/va_1", at: 2, token: "a-revoked-token")
            }
            #expect(try cluster.criticalCodes() == ["opens_refused"])
        }
    }

    @Test("a locked person who asks again and again")
    func lockedSubject() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(
                flows:
                    "pin: { kind: 'code', require_subject: false, max_locks: 0, max_failures: 2, lock_seconds: 900 }"
            )
            try cluster.begin("va_0", flow: "pin", #""subject":"ann","#)
            for digits in ["000001", "000002"] {
                try cluster.report(
                    "va_0",
                    #"{"event":"digits","digits":"\#(digits)"}"#,
                    key: digits
                )
            }
            let body = #"{"flow":"pin","subject":"ann"}"#
            for number in 1...20 {
                #expect(try cluster.open("va_\(number)", at: 1, body: body).status == 429)
                cluster.replicas.run(for: .seconds(1))
            }
            #expect(try cluster.criticalCodes() == [])
        }
    }

    @Test("opens without an Authorization header", arguments: [nil, "", "a-revoked-token"])
    func stranger(token: String?) throws {
        try withCluster { cluster in
            for number in 0..<10 {
                _ = try cluster.send("PUT", "/v1/attempts/va_\(number)", at: 2, token: token)
            }
            #expect(try cluster.criticalCodes() == (token == nil ? [] : ["opens_refused"]))
        }
    }

    @Test("only other nodes get a refused person's hash, which depends on the cluster's key")
    func hashOfPerson() throws {
        var hashes: Set<String> = []
        for key in [SecretsFixture.key, String(repeating: "c7", count: 32)] {
            try withCluster(starts: false) { cluster in
                try cluster.edit(cluster.secretsFile) {
                    $0.replacing(/digest_key: "\w+"/, with: "digest_key:  '\(key)'")
                }
                try cluster.configure([cluster.carrier(201, #"{"sid":"CA1"}"#)])
                try cluster.startAll()
                var report = ""
                cluster.replicas.intercept = { from, _, message in
                    if from == 0, case .diagnostics(let bytes) = message {
                        report = String(decoding: bytes, as: UTF8.self)
                    }
                    return message
                }
                var shown = ""
                for name in ["annabel"] + (1...6).map({ "other-\($0)" }) {
                    shown += try cluster.open(
                        "va_1",
                        at: 1,
                        body: #"{"flow":"app","subject":"\#(name)","dial":{"to":"12"}}"#
                    ).text
                }
                #expect(try cluster.criticalCodes() == ["opens_refused"])
                let hash = try #require(report.part(after: #""person":""#, before: "\""))
                for node in cluster.numbers {
                    shown += try cluster.get("/v1/cluster", at: node).text + cluster.log(node)
                }
                #expect(!report.contains("annabel") && !shown.contains(hash))
                hashes.insert(hash)
            }
        }
        #expect(hashes.count == 2)
    }

    @Test("other flows' outcomes behind a paused webhook")
    func pausedWebhook() throws {
        try withCluster(starts: false) { cluster in
            try cluster.configureWebhook("flows: ['app']")
            try cluster.startAll()
            _ = try cluster.send(
                "POST",
                "/v1/webhooks/crm/pause",
                at: 1,
                token: cluster.document.tokens.operate
            )
            try cluster.cancelNew(0..<9, in: "app")
            try cluster.cancelNew(0..<50, in: "otp")
            #expect(try cluster.criticalCodes() == [])
            try cluster.cancelNew(9..<10, in: "app")
            #expect(try cluster.criticalCodes() == ["webhook_paused"])
        }
    }

    @Test("the first five minutes of a pause that a receiver has asked for")
    func retryAfter() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            cluster.receiver.handle = { $0.answer(429, headers: [("Retry-After", "3600")]) }
            try cluster.configureWebhook()
            try cluster.startAll()
            try cluster.cancelNew(0..<1, in: "app")
            cluster.replicas.run(for: .seconds(2))
            try cluster.cancelNew(1..<11, in: "app")
            cluster.replicas.run(for: .seconds(290))
            #expect(try cluster.criticalCodes() == [])
            cluster.replicas.run(for: .seconds(10))
            #expect(try cluster.criticalCodes() == ["outcomes_undelivered"])
        }
    }

    @Test("an election")
    func election() throws {
        try withCluster(timers: "") { cluster in
            cluster.replicas.latency = .milliseconds(40)
            cluster.replicas.run(for: .seconds(5))
            let leader = try cluster.leader()
            cluster.kill(leader)
            var seen: [Finding] = []
            for _ in 0..<100 {
                seen += try cluster.findings(in: cluster.get("/v1/cluster", at: leader % 3 + 1))
                cluster.replicas.run(for: .milliseconds(20))
            }
            #expect(seen.contains { $0.code == "no_leader" })
            #expect(!seen.contains { $0.severity == .critical })
        }
    }
}
