import Chaos
import Testing

@Suite("the checks of the feed and the webhooks")
struct OutcomeTests {
    private static let gapless = "one gapless feed"
    private static let decisions = "feed equals decisions"
    private static let webhooks = "webhooks deliver the feed"
    private static let evidence = "evidence verifies offline"

    /// Three attempts: a client was told the first outcome, a deadline decided the second, the third is open.
    private struct Run {
        var story = Story { _ in true }
        var views: [[FinalView]] = []
        var outcomes = OutcomeHistory(nodes: 3)
        var dials = DialHistory()

        init() {
            story.history.scripts += (1...2).map { AttemptScript(seed: 1, number: $0, regions: 3) }
            story.read(.ended(.verified), at: 10)
            for state in ["verified", "expired", "open"] {
                story.end(state, triesLeft: 1, [])
                views.append(story.views)
            }
            publish([item(0, of: 0, "verified"), item(1, of: 1, "expired")])
        }

        func item(_ sequence: Int, of attempt: Int, _ state: String) -> ObservedItem {
            ObservedItem(
                sequence: sequence,
                attempt: story.history.scripts[attempt].name,
                flow: "chaos",
                state: state,
                index: 9,
                decidedAt: "now",
                leaf: "AA=="
            )
        }

        /// Gives every observer the same feed.
        mutating func publish(_ feed: [ObservedItem]) {
            outcomes.consumed = feed
            outcomes.feeds = [feed, feed, feed]
            outcomes.deliveries = feed.map(OutcomeTests.delivery)
        }

        mutating func edit(_ change: (inout [ObservedItem]) -> Void) {
            var feed = outcomes.consumed
            change(&feed)
            publish(feed)
        }

        var failed: [String] {
            Judgement(story.history, views: views, outcomes: outcomes, dials: dials, story.facts)
                .checks
                .filter { !$0.holds }.map(\.name).filter {
                    [gapless, decisions, webhooks, evidence].contains($0)
                }
        }
    }

    private static func delivery(of item: ObservedItem) -> ObservedDelivery {
        ObservedDelivery(
            id: "msg_\(item.sequence)",
            body: Array("\(item)".utf8),
            item: item,
            hasValidSignature: true,
            isAccepted: true
        )
    }

    private func failed(after change: (inout Run) -> Void) -> [String] {
        var run = Run()
        change(&run)
        return run.failed
    }

    @Test("failed tries, repeats and any order of deliveries are allowed")
    func good() {
        var run = Run()
        run.outcomes.deliveries += run.outcomes.deliveries.reversed()
        run.outcomes.deliveries[0].isAccepted = false
        #expect(run.failed == [])
    }

    @Test("an evidence file that is refused")
    func refusedEvidence() {
        var run = Run()
        let item = run.outcomes.consumed[0]
        run.outcomes.evidence = [ObservedEvidence(item: item, problem: nil)]
        #expect(run.failed == [])
        run.outcomes.evidence.append(ObservedEvidence(item: item, problem: "refused"))
        #expect(run.failed == [Self.evidence])
    }

    @Test("a consumer that sees a gap, a duplicate or another feed than a node")
    func consumer() {
        let changes: [(inout Run) -> Void] = [
            { $0.edit { $0[1].sequence = 2 } },
            { $0.outcomes.consumed.append($0.outcomes.consumed[1]) },
            { $0.outcomes.consumed.removeLast() },
            { $0.outcomes.feeds[2].removeLast() },
            { $0.outcomes.feeds[1][0].leaf = "AQ==" },
            { $0.outcomes.wrongResponses = ["410"] },
        ]
        for (number, change) in changes.enumerated() {
            #expect(failed(after: change) == [Self.gapless], "change \(number)")
        }
    }

    @Test("a feed that all observers share, but that differs from the decisions")
    func feed() {
        let changes: [(inout Run) -> Void] = [
            { $0.edit { $0.removeLast() } },
            { run in
                run.views[0] = []
                run.publish([run.item(0, of: 1, "expired")])
            },
            { $0.publish($0.outcomes.consumed + [$0.item(2, of: 1, "expired")]) },
            { $0.publish($0.outcomes.consumed + [$0.item(2, of: 2, "expired")]) },
            { run in
                var stranger = run.item(2, of: 2, "expired")
                stranger.attempt = "unknown"
                run.publish(run.outcomes.consumed + [stranger])
            },
            { $0.edit { $0[1].state = "abandoned" } },
            { $0.edit { $0[1].index = 10 } },
            { $0.story.read(.ended(.rejected), at: 20) },
            { $0.views[1] = [] },
            { run in
                for node in 0..<3 { run.views[1][node].decidedAt = 8 }
                run.edit { $0[1].index = 8 }
            },
        ]
        for (number, change) in changes.enumerated() {
            #expect(failed(after: change) == [Self.decisions], "change \(number)")
        }
    }

    @Test("a dialled attempt is in the feed at most once, and as verified if its call was")
    func dialled() {
        let cases: [(isVerified: Bool, states: [String], holds: Bool)] = [
            (false, [], true), (false, ["unreachable"], true), (true, ["verified"], true),
            (true, [], false), (true, ["unreachable"], false),
            (false, ["expired", "expired"], false),
        ]
        for (isVerified, states, holds) in cases {
            var run = Run()
            run.dials.attempts = [DialledAttempt(name: "dialled")]
            run.dials.attempts[0].isVerified = isVerified
            for state in states {
                var item = run.item(run.outcomes.consumed.count, of: 0, state)
                item.attempt = "dialled"
                run.edit { $0.append(item) }
            }
            #expect(run.failed == (holds ? [] : [Self.decisions]), "\(isVerified) \(states)")
        }
    }

    @Test("deliveries that are missing, foreign, unsigned or inconsistent")
    func deliveries() {
        let changes: [(inout [ObservedDelivery]) -> Void] = [
            { $0.removeSubrange(1...2) },
            { $0[0].isAccepted = false },
            { $0[2].item?.state = "rejected" },
            { $0[2].item = nil },
            { $0[2].hasValidSignature = false },
            { $0[2].id = "msg_other" },
            { $0[2].body.append(0x20) },
            { $0[0].id = $0[1].id },
        ]
        for (number, change) in changes.enumerated() {
            var run = Run()
            run.outcomes.deliveries.append(run.outcomes.deliveries[1])
            change(&run.outcomes.deliveries)
            #expect(run.failed == [Self.webhooks], "change \(number)")
        }
    }

    @Test("an outcome that a deadline decides after the end is left out everywhere")
    func lateDeadline() {
        var run = Run()
        let length = run.outcomes.length
        let late = run.item(2, of: 2, "expired")
        run.outcomes.deliveries.append(Self.delivery(of: late))
        #expect(length == 2 && run.outcomes.length == 3)
        run.outcomes.feeds[0].append(late)
        #expect(run.outcomes.isComplete(upTo: 2) && !run.outcomes.isComplete(upTo: 3))
        run.outcomes.truncate(to: length)
        #expect(run.failed == [])
        run.outcomes.deliveries[0].isAccepted = false
        #expect(!run.outcomes.isComplete(upTo: 2))
    }
}
