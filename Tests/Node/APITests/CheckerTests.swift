@testable import TestSupport
@testable import VirtualNodes
import Configuration
import Digest
import FoundationEssentials
import HTTP
import Providers
import Testing
import Verification

private let (pin, wrongPIN) = ("48291357", "9081726")

extension VirtualCluster {
    fileprivate func startWithChecker() throws {
        try configureChecker()
        try start(flows: "standing: { kind: 'code', checker: 'bank', digits: 8, min_digits: 4 }")
    }

    fileprivate func ask(_ attempt: String) throws { try ask(attempt, flow: "standing") }

    /// Fails if a file, a log or a response has a PIN or its digest.
    fileprivate func expectNoPIN(of attempts: [String], in responses: [Response]) throws {
        try expectAbsent(pins: [pin, wrongPIN], of: attempts, in: responses, secrets: secrets()) {
            replicas.members[$0 - 1].disk.files.values.map { Data($0) }
        }
    }
}

@Suite("digits checked by the user's service")
struct CheckerTests {
    @Test("another node asks again under the same ID when the first is killed")
    func killed() throws {
        try withCluster(starts: false) { cluster in
            let checker = cluster.checker
            try cluster.startWithChecker()
            try cluster.ask("va_1")
            let leader = try cluster.leader()
            let lost = try Phone(cluster, "va_1", at: leader).send("?step=1", ["Digits": pin])
            let first = try checker.next()
            withExtendedLifetime(lost) { cluster.kill(leader) }
            let retry = try Phone(cluster, "va_1", at: leader % 3 + 1).send(
                "?step=1",
                ["Digits": pin]
            )
            let second = try checker.next()
            second.answer(right: true)
            #expect(try retry.answer().passes && second.id == first.id)
        }
    }

    @Test("a node that has no checker and does not know the attempt keeps no PIN")
    func rollout() throws {
        try withCluster(
            timers: VirtualCluster.quickTimers + ", request_hold_ms: 500",
            starts: false
        ) { cluster in
            try cluster.start(1)
            let held = try eventually("node 1 listens", on: cluster.clock) {
                try? Phone(cluster, "va_1").post("?step=1&verdict_pin=1", ["Digits": pin])
            }
            #expect(held.headers.first("verdict-pending") == "hold")
            try cluster.expectNoPIN(of: ["va_1"], in: [held])
        }
    }

    @Test("a caller whom the agent sends back to the fixed URL has the next PIN checked")
    func backFromAgent() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let (checker, agent) = (cluster.checker, "https://bank.example/agent")
            try cluster.configureChecker()
            try cluster.start(
                flows:
                    "desk: { kind: 'code', checker: 'bank', agent_key: '0', agent_url: '\(agent)' }"
            )
            try cluster.ask("va_1", flow: "desk", #""call":"CA1","#)
            let (fixed, phone) = (Phone(cluster, ""), Phone(cluster, "va_1"))
            phone.document = try fixed.post()
            try phone.press("000000") { try checker.next().answer(right: false) }
            #expect(try phone.press("0").redirect?.hasPrefix(agent) == true)
            phone.document = try fixed.post()
            #expect(try fixed.post().body == phone.document.body)
            try phone.press("482913") { try checker.next().answer(right: true) }
            #expect(phone.document.passes)
        }
    }

    @Test("a guess counts although its sender has gone")
    func abandoned() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let checker = cluster.checker
            try cluster.startWithChecker()
            try cluster.ask("va_1")
            var connection: (any TestConnection)? = try Phone(cluster, "va_1").send(
                "",
                ["Digits": wrongPIN]
            )
            let question = try checker.next()
            connection?.resetWhenClosed()
            connection = nil
            // The check delays no other request.
            try cluster.ask("va_2")
            question.answer(right: false)
            try eventually("the guess has counted", on: cluster.clock) {
                try cluster.attempt("va_1").tries_left == 2
            }
            try cluster.expectNoPIN(of: ["va_1"], in: [])
        }
    }

    @Test(
        "the JSON API takes entries of any allowed length, and refuses a challenge or no subject"
    )
    func json() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let checker = cluster.checker
            try cluster.startWithChecker()
            for (members, field) in [
                ("", "subject"),
                (#","subject":"a","challenge":{"digits":"1234"}"#, "challenge"),
            ] {
                let refused = try cluster.open(
                    "va_1",
                    at: 1,
                    body: #"{"flow":"standing"\#(members)}"#
                )
                #expect(refused.status == 400 && refused.problem?.field == field)
            }
            try cluster.ask("va_1")
            let short = try cluster.report(
                "va_1",
                #"{"event":"digits","digits":"123#"}"#,
                key: "a"
            )
            #expect(short.text.contains(#""digits":8,"min_digits":4,"tries_left":2"#))
            let body = #"{"event":"digits","digits":"4829#","call":"c","sequence":1}"#
            let connection = try cluster.connect(1)
            try connection.send(
                Array(
                    ("POST /v1/attempts/va_1/callbacks HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer \(cluster.document.tokens.ingest)\r\n"
                        + "Content-Type: application/json\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)")
                        .utf8
                )
            )
            let question = try checker.next()
            question.answer(right: true)
            #expect(
                try connection.answer().text.contains("verified")
                    && question.digits == "4829"
            )
        }
    }

    @Test(
        "without a majority the PIN is dropped, even for an unknown attempt, and asked for again"
    )
    func outage() throws {
        try withCluster(
            timers: VirtualCluster.quickTimers + ", request_hold_ms: 2000",
            starts: false
        ) { cluster in
            let checker = cluster.checker
            try cluster.startWithChecker()
            try cluster.ask("va_1")
            for node in [2, 3] { cluster.kill(node) }
            try eventually("node 1 has no majority", on: cluster.clock) {
                try cluster.get("/readyz", at: 1).status == 503
            }
            let phone = Phone(cluster, "va_1")
            let held = try [phone, Phone(cluster, "va_2")].map {
                try $0.post("?step=1", ["Digits": wrongPIN])
            }
            #expect(held.allSatisfy { $0.headers.first("verdict-pending") == "hold" })
            let key = try Phone(cluster, "va_3").post("?step=1", ["Digits": "9"])
            #expect(key.text.contains("digest="), "a single key may be a fraud report")
            let typed = try ["va_1", "va_2"].map {
                try cluster.report($0, #"{"event":"digits","digits":"\#(wrongPIN)"}"#, key: "a")
            }
            #expect(typed.map(\.status) == [503, 503])
            try cluster.expectNoPIN(of: ["va_1", "va_2"], in: held + typed)
            for node in [2, 3] { try cluster.start(node) }
            try cluster.awaitReady()
            #expect(try phone.follow().text.contains("step=1"))
            let entered = try phone.send("?step=1", ["Digits": pin])
            let question = try checker.next()
            question.answer(right: true)
            #expect(try entered.answer().passes && question.digits == pin)
        }
    }

}
