import Raft
import Replica
import Requests
import Testing
import Verification

@Suite("the leader delivers each outcome to a webhook at least once")
struct WebhookDispatcherTests {
    /// A cluster whose nodes each run a dispatcher that retries after 2 and 10 seconds.
    private final class Rig {
        let cluster: Cluster
        private var dispatchers: [WebhookDispatcher]
        /// Nil: the receiver hangs.
        var respond: (_ sequence: UInt64) -> WebhookDispatcher.Outcome? = { _ in .delivered }

        init(schedule: [UInt32] = [2, 10]) throws {
            cluster = try Cluster.withFeed(isPaged: false)
            dispatchers = (0..<3).map { _ in
                WebhookDispatcher(name: "crm", states: [.verified], schedule: schedule, context: 0)
            }
        }

        /// - Returns: the sequences that were sent.
        @discardableResult
        func run(seconds: Double) -> [UInt64] {
            var sent: [UInt64] = []
            for _ in 0..<Int(seconds * 10) {
                for node in 0..<3 {
                    let (now, wall) = (cluster.now, cluster.wall(node))
                    let due = cluster.with(node) {
                        dispatchers[node].turn(&$0, at: now, wall: wall)
                    }
                    for delivery in due ?? [] {
                        sent.append(delivery.item.sequence)
                        guard let outcome = respond(delivery.item.sequence) else { continue }
                        dispatchers[node].finish(delivery.id, outcome, wall: wall)
                    }
                }
                cluster.run(for: .milliseconds(100))
            }
            return sent
        }

        func fail(_ sequence: UInt64, retryAfter: UInt64? = nil) {
            let failure = WebhookDispatcher.Outcome.failed(
                reason: "status 503",
                retryAfterSeconds: retryAfter
            )
            respond = { $0 == sequence ? failure : .delivered }
        }

        func operate(_ action: WebhookState.Action) throws {
            try cluster.perform(.webhook(WebhookCommand(action, name: "crm")), at: 2)
            cluster.run(for: .milliseconds(100))
        }

        /// As a follower has it.
        var committed: WebhookState? { cluster.look(2) { $0.machine.webhook("crm") } ?? nil }
    }

    @Test("a failing item backs off, blocks no other, becomes a dead letter and is replayed")
    func deadLetter() throws {
        let rig = try Rig()
        try rig.cluster.decide(0..<2)
        try rig.cluster.decide(2..<3, isVerified: false)
        rig.fail(0)
        #expect(rig.run(seconds: 1.9) == [0, 1])
        #expect(rig.committed?.cursor == 3 && rig.committed?.retries.map(\.sequence) == [0])
        #expect(rig.run(seconds: 9.9) == [0])
        #expect(rig.run(seconds: 20) == [0])
        #expect(rig.committed?.deadLetters == [0] && rig.committed?.retries == [])
        #expect(rig.committed?.lastFailure?.reason == "status 503")
        rig.respond = { _ in .delivered }
        try rig.operate(.replayDeadLetters)
        #expect(rig.run(seconds: 3) == [0])
        #expect(rig.committed?.deadLetters == [] && rig.committed?.retries == [])
    }

    @Test("a receiver that is back gets its backlog within a minute, though no retry is due")
    func recovery() throws {
        let rig = try Rig(schedule: [7200])
        try rig.cluster.decide(0..<1100)
        rig.respond = { _ in .failed(reason: "connection refused", retryAfterSeconds: nil) }
        #expect(rig.run(seconds: 30).count < 1100)
        rig.respond = { _ in .delivered }
        #expect(Set(rig.run(seconds: 60)).count == 1100)
        #expect(rig.committed?.cursor == 1100 && rig.committed?.retries == [])
    }

    @Test("Retry-After holds back the retry and new items")
    func retryAfter() throws {
        let rig = try Rig()
        try rig.cluster.decide(0..<1)
        rig.fail(0, retryAfter: 6)
        #expect(rig.run(seconds: 0.1) == [0])
        try rig.cluster.decide(1..<2)
        #expect(rig.run(seconds: 5.5) == [])
        #expect(rig.run(seconds: 1) == [0, 1])
    }

    @Test("the cursor waits for a try that hangs, so the next leader sends the item again")
    func leaderChange() throws {
        let rig = try Rig()
        try rig.cluster.decide(0..<3)
        rig.respond = { $0 == 1 ? nil : .delivered }
        #expect(rig.run(seconds: 3) == [0, 1, 2])
        #expect(rig.committed?.cursor == 1)
        rig.respond = { _ in .delivered }
        try rig.cluster.elect(1)
        #expect(rig.run(seconds: 5) == [1, 2])
        #expect(rig.committed?.cursor == 3)
    }

    @Test("a leader whose clock is ahead does not put off the next leader's retries")
    func wrongClock() throws {
        let rig = try Rig()
        try rig.cluster.decide(0..<1)
        rig.cluster.members[0].skew = 86_400_000
        rig.fail(0)
        #expect(rig.run(seconds: 1.5) == [0])
        try #require(rig.committed?.retries.count == 1)
        rig.respond = { _ in .delivered }
        try rig.cluster.elect(1)
        #expect(rig.run(seconds: 5) == [0])
    }

    @Test("a paused endpoint gets nothing, and a rewind sends items again")
    func operators() throws {
        let rig = try Rig()
        try rig.operate(.pause)
        try rig.cluster.decide(0..<4)
        #expect(rig.run(seconds: 2) == [])
        try rig.operate(.resume)
        #expect(rig.run(seconds: 2) == [0, 1, 2, 3])
        try rig.operate(.rewind(to: 2))
        #expect(rig.run(seconds: 2) == [2, 3])
    }

    @Test("progress from before an operator's action is ignored")
    func staleProgress() throws {
        var state = try #require(try Rig().committed)
        var progress = WebhookState.Progress(from: state)
        progress.cursor = 9
        state.apply(.rewind(to: 0))
        state.apply(.progress(progress))
        #expect(state.cursor == 0)
    }
}
