import Chaos
import Testing

@Suite("the checks of placed calls")
struct DialTests {
    private static let rung = "rung no more than asked"
    private static let once = "no dial is requested twice"
    private static let failover = "no failover after unknown"
    private static let placed = "calls are placed"

    private func sent(_ dial: Int, _ handling: CarrierRequest.Handling) -> CarrierRequest {
        CarrierRequest(attempt: "a", dial: dial, handling)
    }

    /// `asked` includes the open; `given` are the numbers of the further calls whose response arrived.
    private func history(asked: Int, given: [Int] = [], _ requests: [CarrierRequest]) -> DialHistory
    {
        var dials = DialHistory()
        let keys = (0..<asked).map { $0 == 0 ? "" : "key-\($0)" }
        dials.attempts = [DialledAttempt(name: "a")]
        dials.attempts[0].asked = Set(keys)
        dials.attempts[0].dialNumbers = Dictionary(
            uniqueKeysWithValues: zip(keys.dropFirst(), given)
        )
        dials.requests = requests
        return dials
    }

    private func failed(_ dials: DialHistory) -> [String] {
        Judgement(History(), views: [], dials: dials, Story { _ in true }.facts).checks
            .filter { !$0.holds }.map(\.name)
    }

    private func failed(asked: Int, given: [Int] = [], _ requests: CarrierRequest...) -> [String] {
        failed(history(asked: asked, given: given, requests))
    }

    @Test(
        "failovers after refusals, further calls after unknown results and lost dials are allowed"
    )
    func good() {
        let dials = history(
            asked: 4,
            given: [2, 4, 5],
            [sent(1, .unknown(rang: true)), sent(2, .refused), sent(3, .placed), sent(5, .placed)]
        )
        #expect(failed(dials) == [])
        #expect(
            dials.summary.hasPrefix("4 calls were asked for, 3 rung, 1 refused and 1 unknown")
        )
        // The first carrier could not be reached.
        #expect(failed(asked: 1, sent(2, .placed)) == [])
    }

    @Test("more calls than were asked for")
    func tooMany() {
        #expect(failed(asked: 1, sent(1, .placed), sent(3, .placed)) == [Self.rung])
        #expect(failed(asked: 1, sent(1, .unknown(rang: true)), sent(3, .placed)) == [Self.rung])
        #expect(failed(asked: 0, sent(1, .placed)) == [Self.rung])
        let stranger = CarrierRequest(attempt: "b", dial: 1, .placed)
        #expect(failed(asked: 1, stranger) == [Self.rung])
    }

    @Test("a dial that is requested twice, even if it rings once")
    func twice() {
        #expect(failed(asked: 1, sent(1, .unknown(rang: false)), sent(1, .placed)) == [Self.once])
        #expect(failed(asked: 1, sent(1, .refused), sent(1, .placed)) == [Self.once])
    }

    @Test("a failover without a refusal, even if enough calls were asked for")
    func failoverAfterUnknown() {
        for handling in [
            CarrierRequest.Handling.unknown(rang: false), .unknown(rang: true), .placed,
        ] {
            #expect(
                failed(asked: 2, given: [3], sent(1, handling), sent(2, .placed)) == [Self.failover]
            )
            #expect(failed(asked: 2, given: [2], sent(1, handling), sent(2, .placed)) == [])
        }
    }

    @Test("each lost response explains one further dial")
    func lostResponses() {
        let unknown = CarrierRequest.Handling.unknown(rang: false)
        let requests = [sent(1, unknown), sent(2, unknown), sent(3, .placed)]
        #expect(failed(history(asked: 3, requests)) == [])
        #expect(failed(history(asked: 3, given: [3], requests)) == [])
        #expect(failed(history(asked: 2, requests)) == [Self.failover])
        #expect(failed(history(asked: 2, given: [2], requests)) == [Self.failover])
    }

    @Test("a run without a call, or with a rejected request")
    func vacuous() {
        #expect(failed(DialHistory()) == [Self.placed])
        #expect(failed(asked: 1, sent(1, .refused)) == [Self.placed])
        var dials = history(asked: 1, [sent(1, .placed)])
        dials.problems = ["429"]
        #expect(failed(dials) == [Self.placed])
    }
}
