import Explorer
import Testing
import Verification

@Suite("the promises to callers, for every short sequence of events")
struct PromiseTests {
    #if DEBUG
    private static let depth = 4
    #else
    private static let depth = 5
    #endif

    @Test("no sequence breaks one", arguments: Scenario.all())
    func hold(scenario: Scenario) {
        let result = Exploration(scenario, depth: Self.depth)
        for violation in result.violations { Issue.record("\(violation)") }
        #expect(result.sequences > 1000)
    }

    /// Attempts of level 2 keep their rules, so they show that the checks can fail.
    @Test("the rules of level 2 break them")
    func levelTwo() {
        let broken = Scenario.all(at: .two).flatMap {
            Exploration($0, depth: 4).violations.map(\.rule)
        }
        let known: Set<Rule> = [
            .unpromptedKey, .interruptiblePrompt, .unentitledCall, .unearnedTarget, .otherAttempt,
            .reportNotSent, .reasonMissing, .reportNotAcknowledged, .lateGuesses, .guessesByOpen,
            .endlessCall, .toldPassed, .silentEnd,
        ]
        #expect(Set(broken) == known)
    }
}
