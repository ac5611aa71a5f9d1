import Benchmarks
import Testing

@Suite("load: whole verifications")
struct BenchCallTests {
    private let attempt = BenchCall(7, run: 1).attempt

    private func judge(
        _ kind: BenchWorkload.Kind,
        _ header: String,
        _ body: String,
        isRetried: Bool = false
    ) -> BenchWorkload.Judgement? {
        let head = "HTTP/1.1 200 OK\r\nVerdict-\(header)\r\nContent-Length: \(body.utf8.count)"
        let bytes = Array("\(head)\r\n\r\n\(body)".utf8)
        guard case .answer(let answer) = BenchAnswer.scan(bytes, bytes.indices) else { return nil }
        return CallWorkload(hosts: [], origins: [], ingestToken: "", twilioSecret: "s", run: 1)
            .judge(answer, in: bytes, to: kind, attempt: 7, isRetried: isRetried)
    }

    @Test(
        "a callback needs its own disposition and document",
        arguments: BenchCall.steps.dropFirst()
    )
    func judgements(kind: BenchWorkload.Kind) {
        let body =
            switch kind {
            case .voice: #"<Response><Gather action="../twilio/\#(attempt)?step=1"/></Response>"#
            case .decide:
                #"<Response><Redirect method="POST">https://bank.example/ivr/\#(attempt)</Redirect></Response>"#
            default: "<Response/>"
            }
        let right = kind == .completed ? "late" : "accepted"
        for word in ["accepted", "late", "repeated", "stale", "contradicted"] {
            #expect(judge(kind, "Disposition: \(word)", body) == (word == right ? .right : .wrong))
        }
        #expect(judge(kind, "Disposition: repeated", body, isRetried: true) == .right)
        #expect(judge(kind, "Disposition: \(right)", "<Response><Hangup/></Response>") == .wrong)
        #expect(judge(kind, "Pending: hold", body) == .unavailable)
        let isStatus = kind != .voice && kind != .decide
        #expect(judge(kind, "Pending: intake", body) == (isStatus ? .right : .wrong))
        guard !isStatus else { return }
        let foreign = body.replacing(attempt, with: BenchCall(8, run: 1).attempt)
        #expect(judge(kind, "Disposition: accepted", foreign) == .wrong)
    }

    @Test("a verification's requests go round the nodes, and it counts after the last")
    func schedule() throws {
        var schedule = BenchSchedule(name: .call, nodes: 3, backlog: 8, prepared: 0, seed: 1)
        for (step, kind) in BenchCall.steps.enumerated() {
            #expect(schedule.decided.isEmpty)
            let next = schedule.next(at: step % 3)
            let job = try #require(next)
            #expect(job == BenchSchedule.Job(kind: kind, attempt: 1))
            schedule.complete(job, at: step % 3)
        }
        #expect(schedule.decided == [1])
    }

    @Test("half of the subjects return, and IDs are as long as real ones")
    func names() {
        let calls = (0..<1000).map { BenchCall($0, run: .max) }
        #expect(Set(calls.map(\.subject)).count == 500)
        #expect(Set(calls.map(\.call)).count == 1000)
        #expect(calls.allSatisfy { $0.call.count == 34 && $0.attempt.count == 35 })
    }
}
