@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Raft
import Testing

extension VirtualCluster {
    /// Opens an attempt for `ann`, and enters what `entries` makes of its drawn digits.
    @discardableResult
    fileprivate func call(in flow: String, entries: (_ drawn: String) -> [String]) throws -> String
    {
        let attempt = "va_\(replicas.now.nanoseconds)"
        try ask(attempt, flow: flow)
        let prompt = try report(attempt, #"{"event":"answered","call":"c"}"#).text
        let drawn = prompt.part(after: #""drawn_digits":""#, before: "\"") ?? "1"
        for (step, digits) in entries(drawn).enumerated() {
            try report(
                attempt,
                #"{"event":"digits","call":"c","digits":"\#(digits)","sequence":\#(step + 1)}"#
            )
        }
        return attempt
    }
}

@Suite("wrong drawn digits")
struct DrawnGuessTests {
    private let flows = """
        pay: { kind: 'approve', drawn_digits: 3, require_subject: true, max_failures: 3 },
        spoken: { kind: 'speak', drawn_digits: 3, require_subject: true, max_failures: 3 },
        key: { kind: 'approve', on_machine: 'continue', require_subject: true, max_failures: 3 },
        unlimited: { kind: 'approve', drawn_digits: 3 }, okta: { kind: 'speak', drawn_digits: 3 }
        """

    private func wrong(_ drawn: String) -> [String] { [drawn == "123" ? "124" : "123"] }

    @Test("lock a recording out of a flow with its own limit", arguments: ["pay", "spoken"])
    func recording(flow: String) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: flows)
            let attempts = try (0..<3).map { _ in try cluster.call(in: flow, entries: wrong) }
            #expect(try cluster.subject("ann").locked)
            #expect(
                try attempts.map { try cluster.attempt($0).state } == ["open", "open", "rejected"]
            )
            #expect(try cluster.items("feed").map(\.cause) == ["locked"])
            let open = #"{"flow":"\#(flow)","subject":"ann"}"#
            #expect(try cluster.open("va_more", at: 1, body: open).status == 429)
        }
    }

    @Test(
        "count, and the right ones approve, at an IVR that may only report",
        arguments: ["", "#"]
    )
    func reportingClient(terminator: String) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.add(clients: ["ivr": "scopes: ['report']"])
            try cluster.start(flows: flows)
            func report(_ body: String) throws -> String {
                try cluster.send(as: "ivr", "POST", "/v1/attempts/va_1/callbacks", body).text
            }
            try cluster.ask("va_1", flow: "pay")
            let prompt = try report(#"{"event":"answered","call":"c"}"#)
            let drawn = try #require(prompt.part(after: #""drawn_digits":""#, before: "\""))
            for (step, digits) in (wrong(drawn) + [drawn]).enumerated() {
                #expect(try cluster.subject("ann").failures == step)
                let entry = #""digits":"\#(digits + terminator)","sequence":\#(step + 1)"#
                _ = try report(#"{"event":"digits","call":"c",\#(entry)}"#)
            }
            #expect(try cluster.attempt("va_1").state == "verified")
        }
    }

    @Test("are forgotten once the payer has approved")
    func reset() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: flows)
            try cluster.call(in: "pay", entries: wrong)
            #expect(try cluster.subject("ann").failures == 1)
            try cluster.call(in: "pay") { wrong($0) + [$0] }
            #expect(try cluster.subject("ann").failures == 0)
        }
    }

    @Test(
        "count nothing without the flow's own limit, and neither do fixed keys, short entries or silence"
    )
    func harmless() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: flows)
            for flow in ["unlimited", "okta"] { try cluster.call(in: flow, entries: wrong) }
            try cluster.call(in: "key") { _ in ["5", "6"] }
            for flow in ["pay", "spoken"] { try cluster.call(in: flow) { _ in ["1", "", "12"] } }
            #expect(try cluster.subject("ann").failures == 0)
        }
    }

    @Test("count nothing in an attempt from before the upgrade's finish")
    func earlierAttempt() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startBeforeFinish(flows: flows)
            try cluster.call(in: "pay", entries: wrong)
            #expect(try cluster.subject("ann").failures == 0)
            try cluster.finishUpgrade()
            try cluster.call(in: "pay", entries: wrong)
            #expect(try cluster.subject("ann").failures == 1)
        }
    }
}
