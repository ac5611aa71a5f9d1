import Outbound
import Providers
import Raft
import Testing
import Verification

@Suite("a carrier's circuit breaker")
struct CarrierHealthTests {
    private var health = CarrierHealth()
    private var number: UInt8 = 0
    private var now = Instant(nanoseconds: 0)

    private mutating func dial(
        _ outcome: CarrierResult.Kind = .placed(call: nil),
        _ progress: CallResult = .unknown,
        times: Int = 1,
        isSameNumber: Bool = false
    ) throws {
        for _ in 0..<times {
            if !isSameNumber { number += 1 }
            health.record(
                outcome,
                of: .init(attempt: try #require(AttemptID("va_1")), dial: 1, number: [number])
            )
        }
        health.update(at: now) { _ in progress }
    }

    @Test(
        "it opens after three failures in a row, probes once in 30 s, and closes after a success",
        arguments: [CarrierResult.Kind.declined, .unknown, .placed(call: nil)]
    )
    mutating func cycle(failure: CarrierResult.Kind) throws {
        try dial(failure, .failed, times: 2)
        try dial(.placed(call: nil), .answered)
        try dial(failure, .failed, times: 2)
        #expect(health.rank(at: now) == .working)
        for _ in 0..<2 {
            try dial(failure, .failed)
            #expect(health.rank(at: now.advanced(by: .seconds(29))) != .working)
            now = now.advanced(by: .seconds(30))
            #expect(health.rank(at: now) == .working)
            health.noteChosen(at: now)
            #expect(health.rank(at: now) != .working)
        }
        try dial(.placed(call: nil), .answered)
        #expect(health.status == .working)
    }

    @Test(
        "one dead number does not open it",
        arguments: [CarrierResult.Kind.declined, .placed(call: nil)]
    )
    mutating func deadNumber(outcome: CarrierResult.Kind) throws {
        try dial(outcome, .failed, times: 9, isSameNumber: true)
        #expect(health.status == .working)
    }

    @Test(
        "calls that first look unanswered count by their final result",
        arguments: [CallResult.failedAfterRing: 3, .busy: 10]
    )
    mutating func overtaken(result: CallResult, calls: Int) throws {
        for _ in 0..<calls {
            #expect(health.status == .working)
            try dial(.placed(call: nil), .unanswered)
            health.update(at: now) { _ in result }
        }
        #expect(health.status == .callsFail)
    }

    @Test("blocked numbers are no failures, and an accepted request does not excuse failed calls")
    mutating func neutralResults() throws {
        try dial(.blocked, times: 9)
        #expect(health.status == .working)
        try dial(.placed(call: nil), .failed, times: 3)
        try dial()
        #expect(health.status == .callsFail)
    }
}
