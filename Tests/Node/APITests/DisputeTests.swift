@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Raft
import Replica
import Testing
import Verification

extension VirtualCluster {
    /// The audit lines of all nodes, once the intakes have drained.
    fileprivate func disputes() throws -> [Substring] {
        replicas.run(for: .seconds(5))
        return try numbers.flatMap { try log($0).split(separator: "\n") }.filter {
            $0.contains("outcome disputed")
        }
    }
}

@Suite("senders that disagree or are reordered")
struct DisputeTests {
    private static let verified = #"{"event":"outcome","outcome":"verified","call":"c"}"#
    private static let rejected = #"{"event":"outcome","outcome":"rejected","call":"c"}"#

    @Test("a contradiction is reported once; an agreement, a retry, a cancel and a replay are not")
    func contradiction() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startWithClients()
            try cluster.ask("va_1", flow: "app")
            try cluster.report("va_1", Self.verified, key: "a")
            try cluster.report("va_1", Self.verified, key: "b")
            try cluster.cancel("va_1")
            #expect(try cluster.disputes().isEmpty)
            #expect(try !cluster.get("/v1/attempts/va_1", at: 1).text.contains("disputes"))
            for node in cluster.numbers {
                _ = try cluster.report(as: "shop", "va_1", Self.rejected, key: "c", at: node)
            }
            let line = try #require(try cluster.disputes().first)
            #expect(
                line.contains("attempt=va_1 flow=app outcome=verified claimed=rejected client=shop")
            )
            #expect(
                try cluster.get("/v1/attempts/va_1", at: 1).text.contains(
                    #""event":"outcome","claimed":"rejected","client":"shop"}]"#
                )
            )
            cluster.kill(try cluster.leader())
            #expect(try cluster.disputes() == [line])
            for node in cluster.numbers { try cluster.start(node) }
            #expect(try cluster.disputes() == [line])
        }
    }

    @Test(
        "no dispute is lost with its leader",
        arguments: Array(stride(from: 0, through: 40, by: 2))
    )
    func leaderDies(afterMilliseconds delay: Int) throws {
        try withCluster { cluster in
            try cluster.ask("va_1", flow: "app")
            let leader = try cluster.leader()
            try cluster.report("va_1", Self.verified, key: "a", at: leader % 3 + 1)
            try cluster.report("va_1", Self.rejected, key: "b", at: leader % 3 + 1)
            cluster.replicas.run(for: .milliseconds(delay))
            cluster.kill(leader)
            #expect(try !cluster.disputes().isEmpty)
        }
    }

    @Test(
        "a second sender without a key learns the state, and only another outcome is a dispute"
    )
    func sharedKey() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startWithClients()
            try cluster.ask("va_1", flow: "app")
            try cluster.report("va_1", Self.verified)
            let otherChannel = Self.verified.replacing("{", with: #"{"channel":"app","#)
            for (body, disputes) in [(otherChannel, 0), (Self.rejected, 1), (Self.rejected, 1)] {
                let response = try cluster.report(as: "shop", "va_1", body)
                #expect(response.status == 422)
                #expect(response.text.contains(#""state":"verified""#))
                #expect(try cluster.disputes().count == disputes)
            }
        }
    }

    @Test("a success after the grace period is a dispute, which the sender of digits is not told")
    func lateSuccess() throws {
        try withCluster { cluster in
            try cluster.begin("va_1")
            try cluster.report("va_1", #"{"event":"ended","call":"c"}"#)
            cluster.replicas.run(for: .seconds(31))
            let responses = try ["111111", VirtualCluster.digits].map { (digits: String) in
                try cluster.report(
                    "va_1",
                    #"{"event":"digits","digits":"\#(digits)"}"#,
                    key: digits
                )
            }
            #expect(responses[0].body == responses[1].body && responses[1].disposition == "late")
            try cluster.report("va_1", Self.verified)
            #expect(
                try cluster.disputes().count { $0.contains("outcome=abandoned claimed=verified") }
                    == 2
            )
        }
    }

    @Test(
        "a key that answers no prompt is said to be ignored",
        arguments: [["9", "answered", "ended"], ["ended", "answered", "1"], ["cancel", "9"]]
    )
    func ignoredKey(order: [String]) throws {
        func body(_ step: String) -> String {
            step.count == 1
                ? #"{"event":"digits","call":"c","sequence":1,"digits":"\#(step)"}"#
                : #"{"event":"\#(step)","call":"c"}"#
        }
        try withCluster(starts: false) { cluster in
            try cluster.startWithClients()
            try cluster.pay("va_1")
            let responses = try order.map { try cluster.report("va_1", body($0)) }
            cluster.replicas.run(for: .seconds(31))
            for (step, first) in zip(order, responses) {
                #expect(
                    first.text.contains(#""ignored":true"#) == (step.count == 1)
                )
                #expect(try cluster.report("va_1", body(step), at: 2).body == first.body)
            }
            try cluster.pay("va_2")
            for step in ["answered", "ended", "1"] {
                #expect(try !cluster.report("va_2", body(step)).text.contains("ignored"))
            }
            #expect(try cluster.attempt("va_2").state == "verified")
        }
    }

    @Test("a callback before its open, and a second open, are told what to do")
    func nextSteps() throws {
        try withCluster { cluster in
            #expect(
                try cluster.report("va_1", #"{"event":"cancel"}"#).text.contains("without dial")
            )
            #expect(try cluster.report("va_1", Self.verified).text.contains("send this again"))
            try cluster.ask("va_1", flow: "app")
            #expect(try cluster.open("va_1", at: 1).text.contains("use another ID"))
        }
    }
}
