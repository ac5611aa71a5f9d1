import Explorer
import Testing

@Suite("the promises to callers, for every short sequence of events")
struct PromiseTests {

    @Test("no sequence breaks one", arguments: Scenario.all())
    func hold(scenario: Scenario) {
        let result = Exploration(scenario, depth: explorationDepth)
        for violation in result.violations { Issue.record("\(violation)") }
        #expect(result.sequences > (explorationDepth > 3 ? 100 : 20))
    }
}
