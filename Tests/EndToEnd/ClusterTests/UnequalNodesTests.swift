@testable import TestSupport
import FoundationEssentials
import HTTP
import Testing

extension ClusterTests {
    @Suite("nodes that differ")
    struct UnequalNodes {
        /// Node 2's clock is an hour ahead, and node 3 has neither the checker nor the limit on guesses.
        @Test("a wrong clock or an older configuration neither stops a caller nor lifts a lock")
        func rollout() throws {
            try withCluster(starts: false) { cluster in
                let (checker, clock) = try (FakeChecker(), WrongClock(in: cluster.directory))
                try clock.advance(hours: 1)
                try cluster.configure(checker: checker, at: [1, 2])
                let newer =
                    "pin: { kind: 'code', checker: 'bank' }, guarded: { kind: 'code', require_subject: false, max_failures: 2 }"
                try cluster.add(flows: newer, at: [1, 2])
                try cluster.add(flows: "guarded: { kind: 'code' }", at: [3])
                for node in cluster.numbers {
                    try cluster.start(node, variables: node == 2 ? clock.variables : [:])
                }
                try cluster.awaitReady()
                try signsWithClusterTime(cluster, checker)
                try movesToChecker(cluster, checker)
                try keepsLock(cluster)
            }
        }

        private func signsWithClusterTime(_ cluster: LocalCluster, _ checker: FakeChecker) throws {
            try cluster.awaitLog("clock skew detected", at: 2)
            try cluster.ask("va_1", flow: "pin")
            let phone = Phone(cluster, "va_1", at: 2)
            try phone.post()
            try phone.press(LocalCluster.digits) {
                let question = try checker.next()
                let stamp = try #require(
                    Double(question.request.headers.first("webhook-timestamp") ?? "")
                )
                #expect(abs(stamp - Date().timeIntervalSince1970) < 60)
                question.answer(right: true)
            }
            #expect(phone.document.passes)
        }

        private func movesToChecker(_ cluster: LocalCluster, _ checker: FakeChecker) throws {
            try cluster.ask("va_2", flow: "pin")
            let phone = Phone(cluster, "va_2", call: "CA2", at: 3)
            try phone.post()
            let typed = #"{"event":"digits","digits":"\#(LocalCluster.digits)"}"#
            // More entries than the attempt has checks.
            for key in 1...7 {
                #expect(try cluster.report("va_2", typed, key: "\(key)", at: 3).status == 503)
            }
            #expect(try phone.press(LocalCluster.digits).isHold)
            try phone.follow()
            try #require(phone.node != 3)
            try phone.press(LocalCluster.digits) { try checker.next().answer(right: true) }
            #expect(phone.document.passes)
            #expect(try cluster.timeline("va_2", at: 1).entries.compactMap(\.code) == ["right"])
        }

        private func keepsLock(_ cluster: LocalCluster) throws {
            try cluster.begin("va_3", flow: "guarded", #""subject":"bob","#)
            let phone = Phone(cluster, "va_3", call: "CA3")
            try phone.post()
            for guess in ["000000", "111111"] { try phone.press(guess) }
            func open(at node: Int) throws -> Response {
                try cluster.open("va_4", at: node, body: #"{"flow":"guarded","subject":"bob"}"#)
            }
            for node in [3, 1] { #expect(try open(at: node).problem?.name == "subject-locked") }
            phone.node = 3
            #expect(try !phone.post("?step=3", ["Digits": LocalCluster.digits]).passes)

            #expect(try cluster.erase("attempts/va_3").text == #"{"erased":1}"#)
            for node in [3, 1] { #expect(try open(at: node).problem?.name == "subject-locked") }
            #expect(try cluster.erase("subjects/bob").status == 200)
            #expect(try open(at: 1).status == 201)
        }
    }
}
