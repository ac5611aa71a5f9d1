import Chaos
import Testing

@Suite("the checks of placed calls")
struct DialTests {
    private static let rung = "rung no more than asked"
    private static let once = "no dial is requested twice"
    private static let failover = "no failover after unknown"
    private static let placed = "calls are placed"

    private func first(_ dial: Int, _ handling: CarrierRequest.Handling) -> CarrierRequest {
        CarrierRequest(attempt: "a", dial: dial, isFailover: false, handling)
    }

    private func second(_ dial: Int) -> CarrierRequest {
        CarrierRequest(attempt: "a", dial: dial, isFailover: true, .placed)
    }

    private func history(asked: Int, _ requests: [CarrierRequest]) -> DialHistory {
        var dials = DialHistory()
        dials.attempts = [DialledAttempt(name: "a")]
        dials.attempts[0].asked = Set((0..<asked).map { "key-\($0)" })
        dials.requests = requests
        return dials
    }

    private func failed(_ dials: DialHistory) -> [String] {
        Judgement(History(), views: [], dials: dials, Story { _ in true }.facts).checks
            .filter { !$0.holds }.map(\.name)
    }

    private func failed(asked: Int, _ requests: CarrierRequest...) -> [String] {
        failed(history(asked: asked, requests))
    }

    @Test(
        "failovers after refusals, further calls after unknown results and lost dials are allowed"
    )
    func good() {
        let dials = history(
            asked: 4,
            [first(1, .unknown(rang: true)), first(2, .refused), second(3), first(5, .placed)]
        )
        #expect(failed(dials) == [])
        #expect(
            dials.summary.hasPrefix("4 calls were asked for, 3 rung, 1 failed over and 1 unknown")
        )
        // The first carrier could not be reached.
        #expect(failed(asked: 1, second(2)) == [])
    }

    @Test("more calls than were asked for")
    func tooMany() {
        #expect(failed(asked: 1, first(1, .placed), first(2, .placed)) == [Self.rung])
        #expect(failed(asked: 1, first(1, .unknown(rang: true)), first(2, .placed)) == [Self.rung])
        #expect(failed(asked: 0, first(1, .placed)) == [Self.rung])
        let stranger = CarrierRequest(attempt: "b", dial: 1, isFailover: false, .placed)
        #expect(failed(asked: 1, stranger) == [Self.rung])
    }

    @Test("a dial that is requested twice, even if it rings once")
    func twice() {
        #expect(failed(asked: 1, first(1, .unknown(rang: false)), first(1, .placed)) == [Self.once])
        #expect(failed(asked: 1, first(1, .refused), second(1)) == [Self.once])
    }

    @Test("a failover without a refusal, even if enough calls were asked for")
    func failoverAfterUnknown() {
        for handling in [
            CarrierRequest.Handling.unknown(rang: false), .unknown(rang: true), .placed,
        ] {
            #expect(failed(asked: 2, first(1, handling), second(2)) == [Self.failover])
        }
    }

    @Test("a run without a call, or with a rejected request")
    func vacuous() {
        #expect(failed(DialHistory()) == [Self.placed])
        #expect(failed(asked: 1, first(1, .refused)) == [Self.placed])
        var dials = history(asked: 1, [first(1, .placed)])
        dials.problems = ["429"]
        #expect(failed(dials) == [Self.placed])
    }
}
