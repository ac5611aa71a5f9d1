import Chaos
import Testing

@Suite("the checks of a run against a user's cluster")
struct LocalRunTests {
    /// Each letter is an attempt, and a capital one is verified.
    private func failedChecks(_ feeds: String..., problem: String? = nil) -> [String] {
        var read = zip(1..., feeds).map { node, letters in
            var feed = NodeFeed(node: node)
            feed.items = letters.enumerated().filter { $1 != "-" }.map { sequence, letter in
                ObservedItem(
                    sequence: sequence,
                    attempt: letter.lowercased(),
                    flow: "app",
                    state: letter.isUppercase ? "verified" : "rejected",
                    index: UInt64(sequence),
                    decidedAt: "",
                    leaf: ""
                )
            }
            return feed
        }
        read[0].problem = problem
        let judgement = Judgement(feeds: read, recovery: Check("recovers", ""), RunFacts())
        return judgement.checks.filter { !$0.holds }.map(\.name)
    }

    @Test("a feed may grow, and lose its oldest items, while the others are read")
    func harmless() {
        #expect(failedChecks("", "", "") == [])
        #expect(failedChecks("aB", "aBc", "-Bcd") == [])
    }

    @Test("another outcome, a missing one and an unread feed are violations")
    func differences() {
        #expect(failedChecks("aB", "aB", "ab") == ["equal feeds"])
        #expect(failedChecks("aB", "a", "aB") == ["equal feeds"])
        #expect(failedChecks("a", "aB", "aB", problem: "503") == ["equal feeds"])
    }

    @Test("an attempt that all nodes list twice is a violation")
    func repeated() { #expect(failedChecks("aBA", "aBA", "aBA") == ["each attempt once"]) }
}
