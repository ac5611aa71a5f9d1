/// One promise, held against a run.
package struct Check: Hashable, Sendable {
    package let name: String
    package let promise: String
    /// How many things were looked at.
    package private(set) var judged = 0
    package private(set) var violations = 0
    /// The first few.
    package private(set) var examples: [String] = []

    package static let maxExamples = 20

    package init(_ name: String, _ promise: String) {
        self.name = name
        self.promise = promise
    }

    package var holds: Bool { violations == 0 }

    /// Counts one thing that was looked at; `problem` says what is wrong with it.
    package mutating func note(_ problem: @autoclosure () -> String?) {
        judged += 1
        if let text = problem() { object(text) }
    }

    /// Counts one more violation.
    package mutating func object(_ text: String) {
        violations += 1
        if examples.count < Check.maxExamples { examples.append(text) }
    }
}

/// What is known besides the history when a run is judged.
package struct RunFacts: Sendable {
    /// Nanoseconds since the run began, when the last fault had ended.
    package var healed: UInt64 = 0
    /// From then until the cluster decided again, or `nil` if it did not in time.
    package var decidedAfter: UInt64?
    /// From then until all nodes said that they can commit.
    package var readyAfter: UInt64?
    /// Nanoseconds that it may take.
    package var recoveryBound: UInt64 = 0
    /// Nodes that ended though nothing was done to them that may end one, in words.
    package var unexpectedEnds: [String] = []
    /// Why nodes could not be asked in the end, in words.
    package var unread: [String] = []
    /// Why a target with the true time would refuse a new proof.
    package var proofProblem: String?
    package var faults: [InjectedFault] = []
    /// When each node was started, in nanoseconds since the run began.
    package var starts: [Int: [UInt64]] = [:]

    package init() {}
}

/// Holds the whole of a run against what is promised.
package struct Judgement: Sendable {
    package private(set) var checks: [Check]
    package var holds: Bool { checks.allSatisfy(\.holds) }
    package var violations: Int { checks.reduce(0) { $0 + $1.violations } }

    /// A line for each check, and the verdict.
    package var text: String {
        var text = ""
        for check in checks {
            let pad = String(repeating: " ", count: max(1, 32 - check.name.count))
            text += "  \(check.holds ? "ok  " : "FAIL")  \(check.name)\(pad)\(check.judged) judged"
            text += check.holds ? "\n" : ", \(check.violations) violations\n"
            for example in check.examples.prefix(5) { text += "          \(example)\n" }
        }
        let (all, failed) = (checks.count, checks.count { !$0.holds })
        return text + "\n"
            + (failed == 0 ? "All \(all) checks passed." : "\(failed) of \(all) checks failed.")
    }

    /// Judges a run against a user's cluster, whose requests it does not know.
    ///
    /// `feeds` are the nodes' feeds, in the order in which they were read. `recovery` has the result of the wait for all nodes.
    package init(feeds: [NodeFeed], recovery: Check, _ facts: RunFacts) {
        checks = [
            recovery, Check.nodesStayUp(facts), Check.equalFeeds(feeds),
            Check.eachAttemptOnce(feeds),
        ]
    }

    /// - Parameters:
    ///   - history: what clients saw.
    ///   - views: for each attempt, what the nodes said of it in the end.
    ///   - outcomes: what the feed and the webhook showed; without it they are not checked.
    ///   - dials: the calls that were asked for and placed; without it they are not checked.
    ///   - facts: the rest.
    package init(
        _ history: History,
        views: [[FinalView]],
        outcomes: OutcomeHistory? = nil,
        dials: DialHistory? = nil,
        _ facts: RunFacts
    ) {
        let places = history.byAttempt()
        checks = [
            Check.sameAnswer(history, places),
            Check.answeredOnce(history, places, facts),
            Check.rightAnswers(history),
            Check.oneTerminalState(history, places, views),
            Check.oneCallGetsThrough(history, places),
            Check.linearizability(history, places),
            Check.nothingLost(history, places, views),
            Check.noTryTwice(history, views),
            Check.equalTimelines(history, views),
            Check.everyEventDecides(history, places, views),
            Check.recovery(facts),
            Check.nodesStayUp(facts),
        ]
        if facts.faults.contains(where: \.plan.kind.isLasting) {
            checks.append(Check.progress(history, during: facts.faults))
        }
        if let dials {
            checks += [
                Check.rungAsAsked(dials),
                Check.dialRequestedOnce(dials),
                Check.noFailoverAfterUnknown(dials),
                Check.callsArePlaced(dials),
            ]
        }
        guard let outcomes else { return }
        let feed = outcomes.feeds.first ?? []
        checks += [
            Check.oneFeed(outcomes),
            Check.feedHasDecisions(history, places, views, dials?.attempts ?? [], feed),
            Check.webhooksDeliver(feed, outcomes),
            Check.evidenceVerifies(outcomes),
        ]
    }
}
