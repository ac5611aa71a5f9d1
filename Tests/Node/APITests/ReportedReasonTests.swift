@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("the reason of a reported rejection")
struct ReportedReasonTests {
    private let flows = """
        ivr: { kind: 'confirm', require_subject: true, max_failures: 3, fraud_lock_seconds: 600 }
        """

    private func withIVR(_ body: (VirtualCluster) throws -> Void) throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(flows: flows)
            try body(cluster)
        }
    }

    @Test("wrong codes lock a guesser who moves between regions")
    func wrongCodes() throws {
        try withIVR { cluster in
            for node in 1...3 {
                try cluster.ask("va_\(node)", flow: "ivr")
                try cluster.reportOutcome("va_\(node)", "rejected", reason: "wrong_code", at: node)
            }
            #expect(try cluster.subject("ann").failures == 3)
            let open = #"{"flow":"ivr","subject":"ann"}"#
            #expect(try cluster.open("va_4", at: 1, body: open).status == 429)
            #expect(try cluster.items("feed").allSatisfy { $0.cause == "wrong_code" })
            #expect(try cluster.items("alerts").map(\.type) == ["subject_locked"])
        }
    }

    @Test("a waiting caller hears only that the app's fraud report has rejected the attempt")
    func waitingCaller() throws {
        try withIVR { cluster in
            for (attempt, reason) in [("va_1", nil), ("va_2", "fraud")] {
                try cluster.ask(attempt, flow: "ivr")
                try cluster.reportOutcome(attempt, "rejected", reason: reason)
            }
            let prompts = try ["va_1", "va_2"].map {
                try cluster.report($0, #"{"event":"poll","call":"c"}"#).text
                    .part(after: #""prompt":""#, before: "\"")
            }
            #expect(prompts[0] == prompts[1])
        }
    }

    @Test("a plain rejection, a retry and a late report count nothing, and a verification resets")
    func harmless() throws {
        try withIVR { cluster in
            for number in 1...3 { try cluster.ask("va_\(number)", flow: "ivr") }
            try cluster.reportOutcome("va_1", "rejected")
            try cluster.reportOutcome("va_1", "rejected", reason: "wrong_code", key: "late")
            #expect(try cluster.items("feed").map(\.cause) == ["reported"])
            #expect(try cluster.subject("ann").failures == 0)
            for node in 1...3 {
                try cluster.reportOutcome("va_2", "rejected", reason: "wrong_code", at: node)
            }
            #expect(try cluster.subject("ann").failures == 1)
            try cluster.reportOutcome("va_3", "verified")
            #expect(try cluster.subject("ann").failures == 0)
        }
    }

    @Test(
        "fraud alerts and locks, before or after the decision, and is no dispute",
        arguments: [nil, "verified", "rejected"]
    )
    func fraud(after earlier: String?) throws {
        try withIVR { cluster in
            try cluster.ask("va_1", flow: "ivr")
            if let earlier { try cluster.reportOutcome("va_1", earlier) }
            let response = try cluster.reportOutcome("va_1", "rejected", reason: "fraud", at: 2)
            #expect(response.status == 200 && response.text.contains(#""fraud_reported":true"#))
            #expect(try cluster.subject("ann").locked)
            #expect(
                try cluster.items("alerts").map(\.type) == ["fraud_reported", "subject_locked"]
            )
            #expect(try cluster.items("disputes").isEmpty)
            let outcome = try #require(cluster.items("feed").first)
            #expect(outcome.state == earlier ?? "rejected")
            #expect(outcome.reason == (earlier == nil ? "fraud" : nil))
            let again = try cluster.reportOutcome("va_1", "rejected", reason: "fraud", at: 3)
            #expect(again.disposition == "repeated" && again.body == response.body)
        }
    }

    @Test("fraud fits into a full attempt, once")
    func fullAttempt() throws {
        try withIVR { cluster in
            try cluster.ask("va_1", flow: "ivr")
            for number in 0..<256 {
                try cluster.reportOutcome("va_1", "verified", key: "k\(number)")
            }
            cluster.replicas.run(for: .seconds(1))
            #expect(try cluster.reportOutcome("va_1", "verified", key: "more").status == 429)
            #expect(try cluster.reportOutcome("va_1", "rejected", reason: "fraud").status == 200)
            #expect(try cluster.subject("ann").locked)
            let second = try cluster.reportOutcome("va_1", "rejected", reason: "fraud", key: "2")
            #expect(second.status == 429)
        }
    }

    @Test("a cut-off node queues a late report, and its other responses keep their bytes")
    func cutOff() throws {
        try withIVR { cluster in
            for attempt in ["va_1", "va_2"] {
                try cluster.ask(attempt, flow: "ivr")
                try cluster.reportOutcome(attempt, "verified")
            }
            cluster.replicas.run(for: .seconds(1))
            cluster.isolate(3)
            cluster.replicas.run(for: .seconds(5))
            let ended = #"{"event":"ended","call":"c"}"#
            let first = try cluster.report("va_1", ended, at: 3)
            #expect(
                try cluster.reportOutcome("va_2", "rejected", reason: "fraud", at: 3).status == 200
            )
            try cluster.reportOutcome("va_1", "rejected", reason: "fraud")
            cluster.endIsolation(of: 3)
            cluster.replicas.run(for: .seconds(5))
            #expect(try cluster.report("va_1", ended).body == first.body)
            let reported = try cluster.items("alerts").filter { $0.type == "fraud_reported" }
            #expect(reported.map(\.attempt) == ["va_1", "va_2"])
        }
    }

    @Test("is part of a key's meaning, also after a restart from the data files")
    func meaning() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            cluster.useDataFiles()
            try cluster.start(flows: flows)
            try cluster.ask("va_1", flow: "ivr")
            try cluster.reportOutcome("va_1", "rejected", reason: "wrong_code", key: "k")
            try cluster.addOutcomes(100..<115)
            try cluster.startAll()
            for reason in [nil, "fraud"] {
                let other = try cluster.reportOutcome("va_1", "rejected", reason: reason, key: "k")
                #expect(other.status == 422 && other.text.contains(#""differs":["outcome"]"#))
            }
            let same = try cluster.reportOutcome("va_1", "rejected", reason: "wrong_code", key: "k")
            #expect(same.disposition == "repeated")
            #expect(try cluster.items("alerts").isEmpty)
        }
    }

    @Test("is refused beside another outcome, with an unknown value, and for an unknown attempt")
    func badInput() throws {
        try withIVR { cluster in
            try cluster.ask("va_1", flow: "ivr")
            for (outcome, reason) in [("verified", "fraud"), ("rejected", "declined")] {
                let response = try cluster.reportOutcome("va_1", outcome, reason: reason)
                #expect(response.status == 400 && response.text.contains(#""field":"reason""#))
            }
            #expect(try cluster.reportOutcome("va_2", "rejected", reason: "fraud").status == 404)
            #expect(try cluster.attempt("va_1").state == "open")
        }
    }

    @Test("is refused for an attempt from before the upgrade's finish, and never dropped")
    func earlierAttempt() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startBeforeFinish(flows: flows)
            try cluster.ask("va_1", flow: "ivr")
            #expect(try cluster.reportOutcome("va_1", "rejected", reason: "fraud").status == 409)
            try cluster.finishUpgrade()
            let refused = try cluster.reportOutcome("va_1", "rejected", reason: "fraud")
            #expect(refused.status == 409 && refused.text.contains("upgrade-not-finished"))
            #expect(try cluster.attempt("va_1").state == "open")
            try cluster.ask("va_2", flow: "ivr")
            #expect(try cluster.reportOutcome("va_2", "rejected", reason: "fraud").status == 200)
        }
    }
}
