import Explorer
import Testing
import Verification

@Suite("the promises to callers, for every short sequence of events")
struct PromiseTests {

    @Test("no sequence breaks one", arguments: zip(Scenario.all().indices, Scenario.all()))
    func hold(number: Int, scenario: Scenario) {
        let result = Exploration(scenario, depth: explorationDepth)
        for violation in result.violations { Issue.record("\(violation)") }
        #expect(result.sequences > (explorationDepth > 3 ? 100 : 20))
        guard let pinned = PinnedBehaviorTests.hashes(at: .newest) else { return }
        #expect(pinned.count == Scenario.all().count)
        #expect(result.hash == pinned.dropFirst(number).first, "a released level has changed")
    }
}
