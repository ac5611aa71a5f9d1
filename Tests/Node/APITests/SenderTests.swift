@testable import TestSupport
@testable import VirtualNodes
import API
import HTTP
import Outbound
import Testing
import Verification

@Suite("checks and webhooks on their way to a service")
struct SenderTests {
    @Test(
        "a checker that withholds its verdict on wrong PINs sees four entries per allowed failure"
    )
    func withheldVerdicts() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.configureChecker(timeout: 200)
            try cluster.start(
                flows: "standing: { kind: 'code', checker: 'bank', max_failures: 2 }"
            )
            for number in 1...9 { try cluster.ask("va_\(number)", flow: "standing") }
            for number in 1...9 {
                let phone = Phone(cluster, "va_\(number)")
                try phone.post()
                for _ in 1...4 where phone.document.text.contains("<Gather") {
                    try phone.press("000000")
                }
                if number == 2 {
                    let subject = try cluster.get("/v1/subjects/ann", at: 1).text
                    #expect(subject.contains(#""locked":false"#), "two calls in an outage")
                }
            }
            #expect(
                cluster.nodes[1]?.checkers.statistics["bank"]?.results == [.failed: 8]
            )
            #expect(cluster.checker.service.exchanges.count == 8)
            #expect(try cluster.attempt("va_9").state == "rejected")
            #expect(try cluster.get("/v1/alerts", at: 1).text.contains("subject_locked"))
        }
    }

    @Test(
        "a check counts as a guess only if the checker may have got it",
        arguments: [true, false]
    )
    func resentCheck(isResent: Bool) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.configureChecker()
            try cluster.start(flows: "standing: { kind: 'code', checker: 'bank', max_failures: 1 }")
            let attempts = (1...5).map { "va_\($0)" }
            for attempt in attempts { try cluster.ask(attempt, flow: "standing") }
            for attempt in attempts {
                cluster.checker.service.faults = [
                    .init(failure: .staleConnection, count: isResent ? 1 : 0),
                    .init(failure: .refused),
                ]
                try Phone(cluster, attempt).post("?step=1", ["Digits": "000000"])
            }
            #expect(
                try cluster.get("/v1/subjects/ann", at: 1).text.contains(#""locked":\#(isResent)"#)
            )
        }
    }

    @Test(
        "a stale connection costs a webhook no try, but a reset does",
        arguments: [VirtualService.Failure.staleConnection, .reset]
    )
    func staleConnection(failure: VirtualService.Failure) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.configureWebhook("retry_schedule: []")
            cluster.receiver.answer(200)
            cluster.receiver.faults = [.init(failure: failure, count: 1)]
            try cluster.startAll()
            try cluster.addOutcomes(0..<1)
            cluster.replicas.run(for: .seconds(3))
            let endpoint = try #require(cluster.nodes[1]?.webhooks.endpoints.first)
            #expect(
                [endpoint.delivered, endpoint.failed] == (failure == .reset ? [0, 1] : [1, 0])
            )
        }
    }

    @Test("ten minutes of whole calls go on while two leaders lose their egress")
    func wholeCalls() throws {
        let traffic = try VirtualTraffic(VirtualTraffic.Kind.allCases)
        for _ in 1...2 {
            try traffic.play(perSecond: 1, seconds: 150)
            let leader = try traffic.cluster.leader()
            traffic[.carrier].faults = [.init(failure: .refused, nodes: [leader])]
            try traffic.play(perSecond: 1, seconds: 150)
            #expect(try traffic.cluster.leader() != leader)
        }
        try traffic.wait(seconds: 2)
        #expect(
            traffic.calls.count { $0.rings == 1 && $0.hasPassed && $0.wait[.receiver] != nil }
                == 600
        )
    }
}
