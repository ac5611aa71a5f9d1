import Explorer
import Testing
import Verification

@Suite("the promises to callers, for every short sequence of events")
struct PromiseTests {
    private static let impatience: Set<Rule> = [.earlyEntryLost, .earlyReportLost, .askedAfterLock]

    @Test("no sequence breaks one", arguments: Scenario.all())
    func hold(scenario: Scenario) {
        let result = Exploration(scenario, depth: explorationDepth)
        for violation in result.violations { Issue.record("\(violation)") }
        #expect(result.sequences > (explorationDepth > 3 ? 100 : 20))
    }

    /// Attempts of level 2 keep their rules, so they show that the checks can fail.
    @Test("the rules of level 2 break them", .enabled(if: explorationDepth >= 4, "needs Tests/run"))
    func levelTwo() {
        let broken = Scenario.all(at: .two).flatMap {
            Exploration($0, depth: 4).violations.map(\.rule)
        }
        let known: Set<Rule> = [
            .unpromptedKey, .interruptiblePrompt, .unentitledCall, .unearnedTarget, .otherAttempt,
            .reportNotSent, .reasonMissing, .reportNotAcknowledged, .lateGuesses, .guessesByOpen,
            .endlessCall, .toldPassed, .silentEnd, .lockedCallAsked, .askedAfterLock,
            .typedEntryUnmarked,
        ]
        #expect(Set(broken) == known)
    }

    @Test(
        "the rules of level 3 let a mailbox and a guesser pass, and strand an honest person",
        .enabled(if: explorationDepth >= 5, "needs Tests/run --deep")
    )
    func levelThree() {
        let broken = Scenario.all(at: .three).filter(\.hasProbes).flatMap {
            Exploration($0, depth: $0.hasChecker ? 5 : 4).violations.map(\.rule)
        }
        let known: Set<Rule> = [
            .mailboxPasses, .endlessChecks, .lockLiftedByOpen, .lockedCallAsked,
            .lockLiftedByErasure,
            .returnRefused, .ringRefused, .sameBrokenCarrier, .ringHarms, .toldUnverified,
            .rightEntryRefused, .backendWaits, .typedEntryUnmarked,
        ]
        #expect(Set(broken) == known.union(Self.impatience))
    }

    @Test("the rules of level 4 fail an impatient person")
    func levelFour() {
        let broken = Exploration(.transfer(at: .four), depth: 2).violations.map(\.rule)
        #expect(Set(broken) == Self.impatience.union([.slipReportsFraud, .pauseReportsFraud]))
    }

    @Test("the rules of level 5 take a pause in a generated code for a fraud report")
    func levelFive() {
        let broken = Exploration(.unluckyPayment(at: .five), depth: 2).violations.map(\.rule)
        #expect(broken == [.pauseReportsFraud])
    }

    @Test("the rules of level 8 do not tell a page that its entry was right")
    func levelEight() {
        let broken = Scenario.all(at: .eight).flatMap {
            Exploration($0, depth: 2).violations.map(\.rule)
        }
        #expect(Set(broken) == [.typedEntryUnmarked])
    }
}
