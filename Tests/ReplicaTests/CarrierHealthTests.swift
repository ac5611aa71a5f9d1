import Raft
import Requests
import Testing
import Verification

@Suite("a carrier's circuit breaker")
struct CarrierHealthTests {
    private var health = CarrierHealth()
    private var now = Instant(nanoseconds: 0)

    private mutating func dial(
        _ outcome: DialDispatcher.Outcome = .placed(call: nil),
        _ progress: DialProgress = .waiting,
        times: Int = 1
    ) throws {
        let call = CarrierHealth.Call(attempt: try #require(AttemptID("va_1")), dial: 1)
        for _ in 0..<times { health.record(outcome, of: call) }
        health.update(at: now) { _ in progress }
    }

    @Test(
        "it opens after three failures in a row, probes once in 30 s, and closes after a success",
        arguments: [DialDispatcher.Outcome.declined, .unknown, .placed(call: nil)]
    )
    mutating func cycle(failure: DialDispatcher.Outcome) throws {
        try dial(failure, .failed, times: 2)
        try dial(.placed(call: nil), .reachedPhone)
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
        try dial(.placed(call: nil), .reachedPhone)
        #expect(health.status == .working)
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
