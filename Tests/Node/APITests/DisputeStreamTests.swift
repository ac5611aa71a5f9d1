@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Outbound
import Testing

extension VirtualCluster {
    fileprivate func dispute(_ attempt: String, at node: Int = 1) throws {
        try ask(attempt, flow: "app")
        try reportOutcome(attempt, "verified", key: "first")
        try reportOutcome(attempt, "rejected", key: "late", at: node)
    }
}

@Suite("the stream of disputes")
struct DisputeStreamTests {
    @Test("has one item for each attempt and claim, on every node and without the subject")
    func items() throws {
        try withCluster { cluster in
            try cluster.dispute("va_1", at: 2)
            try cluster.reportOutcome("va_1", "rejected", key: "again", at: 3)
            try cluster.ask("va_2", flow: "app")
            try cluster.cancel("va_2")
            for outcome in ["verified", "rejected"] {
                try cluster.reportOutcome("va_2", outcome, key: outcome)
            }
            for node in cluster.numbers {
                let lines = try cluster.items("disputes", at: node).map {
                    "\($0.attempt) \($0.flow) \($0.state ?? "") \($0.claimed ?? "")"
                }
                #expect(
                    lines.sorted() == [
                        "va_1 app verified rejected", "va_2 app cancelled rejected",
                        "va_2 app cancelled verified",
                    ]
                )
            }
            #expect(try !cluster.get("/v1/disputes", at: 1).text.contains("ann"))
        }
    }

    @Test("has no item for an agreement, a late cancel or a hang-up")
    func harmless() throws {
        try withCluster { cluster in
            try cluster.ask("va_1", flow: "app")
            for key in ["a", "b"] { try cluster.reportOutcome("va_1", "verified", key: key) }
            try cluster.cancel("va_1")
            try cluster.report("va_1", #"{"event":"ended","call":"c"}"#)
            #expect(try cluster.items("disputes").isEmpty)
        }
    }

    @Test("ends a long poll, and reaches only its own webhook")
    func consumers() throws {
        try withCluster(starts: false) { cluster in
            try cluster.configureWebhook("stream: 'disputes'")
            cluster.receiver.answer(204, "")
            try cluster.startAll()
            let poll = try cluster.startWaiting("/v1/disputes?wait=30", at: 3)
            try cluster.dispute("va_1")
            #expect(try poll.answer().text.contains(#""claimed":"rejected""#))
            cluster.replicas.run(for: .seconds(2))
            let bodies = cluster.receiver.exchanges.map {
                String(decoding: $0.request.body ?? [], as: UTF8.self)
            }
            #expect(bodies.count == 1 && bodies[0].hasPrefix(#"{"type":"dispute.raised""#))
        }
    }

    @Test("is read from the data files after a restart")
    func paged() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            cluster.useDataFiles()
            try cluster.startAll()
            for number in 0..<23 { try cluster.dispute("va_\(number)") }
            let before = try cluster.items("disputes")
            try cluster.startAll()
            #expect(try before.count == 23 && cluster.items("disputes") == before)
            try cluster.reportOutcome("va_0", "rejected", key: "again")
            #expect(try cluster.items("disputes?after=22").isEmpty)
        }
    }

    @Test("begins with the upgrade's finish, also for earlier attempts")
    func upgrade() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startBeforeFinish(flows: "other: { kind: 'confirm' }")
            try cluster.dispute("va_1")
            let refused = try cluster.get("/v1/disputes", at: 1)
            #expect(refused.status == 409 && refused.text.contains("feature level 11"))
            cluster.replicas.run(for: .seconds(1))
            try cluster.finishUpgrade()
            #expect(try cluster.items("disputes").isEmpty)
            try cluster.reportOutcome("va_1", "rejected", key: "later")
            #expect(try cluster.items("disputes").map(\.attempt) == ["va_1"])
        }
    }
}
