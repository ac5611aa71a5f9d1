@testable import TestSupport
import Outbound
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
        /// When the receiver's response to a request arrives.
        var responseTime: (_ now: Instant) -> Instant = { $0 }
        private(set) var mostInFlight = 0
        private var pending: [(at: Instant, node: Int, id: UInt64, WebhookDispatcher.Outcome)] = []

        init(
            schedule: [UInt32] = [2, 10],
            maxInFlight: Int = 32,
            retention: RetentionSettings? = nil
        ) throws {
            cluster = try Cluster.withFeed(isPaged: false, retention: retention)
            dispatchers = (0..<3).map { _ in
                WebhookDispatcher(
                    name: "crm",
                    states: [.verified],
                    schedule: schedule,
                    maxInFlight: maxInFlight,
                    context: 0
                )
            }
        }

        /// - Returns: the sequences that were sent.
        @discardableResult
        func run(seconds: Double, stepMilliseconds step: Int = 100) -> [UInt64] {
            var sent: [UInt64] = []
            for _ in 0..<Int(seconds * 1000) / step {
                for node in 0..<3 {
                    let (now, wall) = (cluster.now, cluster.wall(node))
                    let due = cluster.with(node) {
                        dispatchers[node].turn(&$0, at: now, wall: wall)
                    }
                    for delivery in due ?? [] {
                        sent.append(delivery.item.sequence)
                        guard let outcome = respond(delivery.item.sequence) else { continue }
                        pending.append((responseTime(now), node, delivery.id, outcome))
                    }
                }
                mostInFlight = max(mostInFlight, pending.count)
                for (at, node, id, outcome) in pending where at <= cluster.now {
                    dispatchers[node].finish(id, outcome, at: cluster.now)
                }
                pending.removeAll { $0.at <= cluster.now }
                cluster.run(for: .milliseconds(step))
            }
            return sent
        }

        func fail(
            _ sequence: UInt64,
            _ cause: WebhookDispatcher.Cause = .overloaded,
            retryAfter: UInt64? = nil
        ) {
            let failure = WebhookDispatcher.Outcome.failed(
                cause,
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

    @Test("a receiver that is down costs few tries, and gets its backlog when it is back")
    func recovery() throws {
        let rig = try Rig(schedule: [7200])
        try rig.cluster.decide(0..<400)
        rig.respond = { _ in .failed(.unavailable, reason: "connection refused") }
        let failed = Set(rig.run(seconds: 30))
        #expect(failed.count < 60)
        rig.respond = { _ in .delivered }
        // The others keep to their schedule.
        #expect(Set(rig.run(seconds: 30)) == Set(0..<400).subtracting(failed))
        #expect(rig.committed?.cursor == 400 && rig.committed?.retries.count == failed.count)
    }

    @Test("a replay on a quiet cluster passes over unwanted items at once")
    func quietReplay() throws {
        let rig = try Rig()
        try rig.cluster.decide(0..<600, isVerified: false)
        try rig.cluster.decide(600..<601)
        #expect(rig.run(seconds: 0.001, stepMilliseconds: 1) == [600])
    }

    @Test("a replay beside calls passes over unwanted items in steps, and reaches the wanted one")
    func pacedReplay() throws {
        let rig = try Rig(maxInFlight: 1)
        try rig.cluster.decide(0..<1)
        try rig.cluster.decide(1..<600, isVerified: false)
        try rig.cluster.decide(600..<601)
        #expect(rig.run(seconds: 0.001, stepMilliseconds: 1) == [0])
        try rig.cluster.decide(601..<602, isVerified: false)
        #expect(rig.run(seconds: 0.002, stepMilliseconds: 1) == [])
        #expect(rig.run(seconds: 0.001, stepMilliseconds: 1) == [600])
    }

    @Test("each wanted item between unwanted ones is sent once", arguments: [1, 32])
    func mixedItems(maxInFlight: Int) throws {
        let rig = try Rig(maxInFlight: maxInFlight)
        let wanted: [UInt64] = [1, 2, 3, 8, 15, 17, 19]
        for number in 0..<20 {
            try rig.cluster.decide(number..<number + 1, isVerified: wanted.contains(UInt64(number)))
        }
        #expect(rig.run(seconds: 5) == wanted)
        #expect(rig.committed?.cursor == 20 && rig.committed?.skipped == 0)
    }

    @Test("items that are forgotten count as skipped, also right after an unwanted one")
    func forgottenAfterUnwanted() throws {
        let rig = try Rig(retention: RetentionSettings(retentionSeconds: 5, forgetAfterSeconds: 5))
        try rig.cluster.decide(0..<1, isVerified: false)
        #expect(rig.run(seconds: 0.1) == [])
        try rig.cluster.decide(1..<9, isVerified: false, pause: .seconds(1))
        try rig.cluster.decide(9..<10, pause: .seconds(1))
        #expect(rig.run(seconds: 2) == [9])
        #expect(rig.committed?.cursor == 10 && rig.committed?.skipped == 4)
    }

    enum RateLimit: CaseIterable { case perSecond, perSecondWithRetryAfter, withoutBursts }

    @Test("a backlog goes out at about the receiver's rate", arguments: RateLimit.allCases)
    func rateLimit(_ limit: RateLimit) throws {
        let rig = try Rig(schedule: [5, 300])
        try rig.cluster.decide(0..<1200)
        var (accepted, times) = (Set<UInt64>(), [UInt64]())
        rig.respond = { [cluster = rig.cluster] sequence in
            let now = cluster.now.nanoseconds / 1_000_000
            let isOver =
                limit == .withoutBursts
                ? times.last.map { now < $0 + 20 } == true
                : times.suffix(50).count { $0 / 1000 == now / 1000 } == 50
            let retryAfter: UInt64? = limit == .perSecondWithRetryAfter ? 1 : nil
            if isOver { return .failed(.overloaded, reason: "429", retryAfterSeconds: retryAfter) }
            accepted.insert(sequence)
            times.append(now)
            return .delivered
        }
        // The limit itself needs 24 seconds.
        #expect(rig.run(seconds: 36, stepMilliseconds: 2).count < 1600)
        #expect(accepted.count == 1200 && rig.committed?.deadLetters == [])
    }

    @Test("items that the receiver refuses delay no others, and keep to their schedule")
    func refusals() throws {
        let rig = try Rig(schedule: [600])
        try rig.cluster.decide(0..<1200)
        rig.respond = { $0 < 1100 ? .failed(.refused, reason: "status 400") : .delivered }
        #expect(rig.run(seconds: 15) == Array(0..<1200))
        #expect(rig.committed?.retries.count == 1100 && rig.committed?.deadLetters == [])
    }

    @Test("occasional failures do not slow the endpoint down")
    func occasionalFailures() throws {
        let rig = try Rig(schedule: [600])
        try rig.cluster.decide(0..<400)
        rig.respond = { $0 % 20 == 19 ? .failed(.unavailable, reason: "status 502") : .delivered }
        #expect(Set(rig.run(seconds: 2)).count == 400)
    }

    @Test("with the most retries pending, new items are probes until one is delivered")
    func fullRetries() throws {
        let rig = try Rig(schedule: [7200])
        var progress = WebhookState.Progress(from: try #require(rig.committed))
        progress.retries = (0..<WebhookDispatcher.maxRetries).map {
            .init(sequence: UInt64(1000 + $0), tries: 1, dueAt: WallTime(milliseconds: 1 << 50))
        }
        try rig.operate(.progress(progress))
        try rig.cluster.decide(0..<30)
        rig.respond = { $0 < 9 ? .failed(.refused, reason: "status 400") : .delivered }
        #expect(rig.run(seconds: 110, stepMilliseconds: 5000) == Array(0..<9))
        #expect(rig.run(seconds: 40, stepMilliseconds: 5000) == Array(9..<30))
    }

    @Test("requests do not queue up at a receiver with one worker", arguments: [1, 32])
    func oneWorker(maxInFlight: Int) throws {
        let rig = try Rig(maxInFlight: maxInFlight)
        try rig.cluster.decide(0..<100)
        var idleAt = rig.cluster.now
        rig.responseTime = { now in
            idleAt = max(idleAt, now).advanced(by: .milliseconds(600))
            return idleAt
        }
        #expect(rig.run(seconds: 75) == Array(0..<100))
        // 25 would reach the timeout.
        #expect(rig.mostInFlight <= min(maxInFlight, 20))
    }

    @Test("Retry-After without overload delays only its item")
    func retryAfterOfOneItem() throws {
        let rig = try Rig()
        try rig.cluster.decide(0..<1)
        rig.fail(0, .refused, retryAfter: 86_400)
        #expect(rig.run(seconds: 0.1) == [0])
        try rig.cluster.decide(1..<2)
        #expect(rig.run(seconds: 20) == [1])
        #expect(rig.committed?.lastFailure?.pausedUntil == nil)
    }

    @Test("a receiver's pause is committed, outlasts the leader, and ends with resume")
    func committedPause() throws {
        let rig = try Rig()
        try rig.cluster.decide(0..<1)
        rig.fail(0, retryAfter: 600)
        #expect(rig.run(seconds: 2) == [0])
        let failure = try #require(rig.committed?.lastFailure)
        #expect(failure.pausedUntil?.milliseconds == failure.at.milliseconds + 600_000)
        rig.respond = { _ in .delivered }
        try rig.cluster.elect(1)
        try rig.cluster.decide(1..<2)
        #expect(rig.run(seconds: 5) == [])
        try rig.operate(.resume)
        #expect(rig.run(seconds: 1) == [0, 1])
        #expect(rig.committed?.lastFailure?.reason == "status 503")
    }

    @Test("a receiver that is gone pauses the endpoint, at no cost to the item")
    func gone() throws {
        let rig = try Rig(schedule: [])
        try rig.cluster.decide(0..<1)
        rig.fail(0, .gone)
        #expect(rig.run(seconds: 0.1) == [0])
        try rig.cluster.decide(1..<2)
        #expect(rig.run(seconds: 10) == [])
        #expect(rig.committed?.isPaused == true && rig.committed?.deadLetters == [])
        rig.respond = { _ in .delivered }
        try rig.operate(.resume)
        #expect(rig.run(seconds: 2) == [0, 1])
    }

    @Test("Retry-After holds back the retry and new items")
    func retryAfter() throws {
        let rig = try Rig()
        try rig.cluster.decide(0..<1)
        rig.fail(0, retryAfter: 6)
        #expect(rig.run(seconds: 0.1) == [0])
        try rig.cluster.decide(1..<2)
        rig.respond = { _ in .delivered }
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
