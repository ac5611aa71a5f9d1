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
        #expect(result.sequences > 100)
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
            .endlessCall, .toldPassed, .silentEnd, .lockedCallAsked,
        ]
        #expect(Set(broken) == known)
    }

    @Test("the rules of level 3 let a mailbox and a guesser pass, and strand an honest person")
    func levelThree() {
        let broken = Scenario.all(at: .three).filter(\.hasProbes).flatMap {
            Exploration($0, depth: $0.hasChecker ? 5 : 4).violations.map(\.rule)
        }
        let known: Set<Rule> = [
            .mailboxPasses, .endlessChecks, .lockLiftedByOpen, .lockedCallAsked,
            .lockLiftedByErasure,
            .returnRefused, .ringRefused, .sameBrokenCarrier, .ringHarms, .toldUnverified,
            .rightEntryRefused, .backendWaits,
        ]
        #expect(Set(broken) == known)
    }
}
