@testable import TestSupport
@testable import VirtualNodes
import API
import Findings
import HTTP
import Raft
import Replica
import Testing
import Verification

extension [VirtualTraffic.Call] {
    fileprivate var accepted: Self { filter { $0.refusal == nil } }
    fileprivate var rung: Int { count { $0.rings == 1 } }
    fileprivate var longestWait: Duration { compactMap { $0.wait[.carrier] }.max() ?? .zero }
}

@Suite("the dial queue takes only what it can ring")
struct DialQueueTests {
    @Test("of a bulk job at all nodes, what cannot ring is refused and costs no allowance")
    func bulkJob() throws {
        let traffic = try VirtualTraffic([.carrier], callsPerSecond: 1, dialing: "")
        let bulk = try traffic.burst(1200)
        try traffic.wait(seconds: 125)
        let (accepted, rung) = (bulk.accepted.count, bulk.rung)
        #expect((120...122).contains(accepted) && rung == accepted)

        let refused = try #require(bulk.last { $0.refusal != nil })
        #expect(refused.refusal?.problem?.name == "dial-limit")
        #expect(refused.refusal?.headers.first("retry-after") == "1")
        #expect(refused.refusal?.text.contains("carrier c0") == true)
        #expect(try traffic.cluster.get("/v1/attempts/\(refused.attempt)", at: 1).status == 404)
        let login = try traffic.burst(1)
        try traffic.wait(seconds: 2)
        #expect(login.rung == 1)
    }

    @Test("a burst that rings in time is accepted whole", arguments: [(1, 20), (7, 140)])
    func timelyBurst(rate: Int, count: Int) throws {
        let traffic = try VirtualTraffic(
            [.carrier],
            callsPerSecond: rate,
            dialing: "max_wait_seconds: 20,"
        )
        try traffic.burst(count)
        try traffic.wait(seconds: 22)
        let rung = traffic.calls.rung
        #expect(rung == count)
    }

    @Test("a short attempt rings unless it would have to wait")
    func shortAttempt() throws {
        let traffic = try VirtualTraffic([.carrier], callsPerSecond: 1)
        traffic.expiresIn = 10
        let alone = try traffic.burst(1)
        try traffic.wait(seconds: 2)
        traffic.expiresIn = 600
        try traffic.burst(12)
        try traffic.wait(seconds: 1)
        traffic.expiresIn = 20
        let behind = try traffic.burst(1)
        try traffic.wait(seconds: 1)
        #expect(alone.rung == 1 && behind.accepted.isEmpty)
    }

    @Test("flows take turns, and a dial that loses its turn blames nobody")
    func turns() throws {
        let traffic = try VirtualTraffic(
            [.carrier],
            callsPerSecond: 1,
            dialing: "max_wait_seconds: 20,"
        )
        traffic.flow = "bulk"
        let bulk = try traffic.burst(40)
        try traffic.wait(seconds: 1)
        traffic.flow = "played"
        for _ in 0..<5 {
            let login = try traffic.burst(1)
            try traffic.wait(seconds: 3)
            #expect(login.rung == 1)
        }
        try traffic.wait(seconds: 6)
        let displaced = bulk.accepted.filter { $0.rings == 0 }
        #expect((4...6).contains(displaced.count))
        for call in displaced {
            let text = try traffic.cluster.get("/v1/attempts/\(call.attempt)", at: 1).text
            #expect(
                text.contains(#""cause":"not_placed""#) && text.contains(#""detail":"not sent""#)
            )
            #expect(!text.contains("carrier"))
        }
        #expect(traffic.warnings == [])
    }

    @Test("a login that meets one 429 is tried again ahead of another flow's bulk job")
    func retryTakesItsTurn() throws {
        let traffic = try VirtualTraffic([.carrier], callsPerSecond: 1)
        traffic.flow = "bulk"
        try traffic.burst(60)
        try traffic.wait(seconds: 1)
        traffic.flow = "played"
        let login = try traffic.burst(1)
        let ring = traffic[.carrier].handle
        var refusals = 0
        traffic[.carrier].handle = { [unowned traffic] in
            guard traffic.call(of: $0) === login[0], refusals == 0 else { return ring($0) }
            refusals += 1
            $0.answer(429)
        }
        try traffic.wait(seconds: 15)
        #expect(refusals == 1 && login.rung == 1)
    }

    @Test("dials whose claims a stall has outdated keep their place")
    func stalledClaims() throws {
        let traffic = try VirtualTraffic([.carrier], callsPerSecond: 1)
        traffic.nodes = [1]
        let bulk = try traffic.burst(60)
        try traffic.wait(seconds: 2)
        let replicas = traffic.cluster.replicas
        for node in 0..<3 { replicas.members[node].holdsDisk = true }
        try traffic.wait(seconds: 7)
        for node in 0..<3 { replicas.releaseDisk(node) }
        try traffic.wait(seconds: 30)
        let (early, late) = (Array(bulk.prefix(9)).rung, Array(bulk.suffix(3)).rung)
        #expect(early == 9 && late == 0)
    }

    @Test(
        "in a lasting surge, the carrier's whole rate goes to calls with time left",
        arguments: [1, 3]
    )
    func surge(configuredRate: Int) throws {
        let traffic = try VirtualTraffic([.carrier], callsPerSecond: configuredRate)
        traffic[.carrier].capacity = configuredRate == 1 ? nil : (1, 429)
        traffic.expiresIn = 60
        try traffic.play(perSecond: 3, seconds: 100)
        let (rung, longestWait) = (traffic.calls.rung, traffic.calls.longestWait)
        #expect(rung >= 90 && longestWait <= .seconds(45))
        guard configuredRate == 1 else { return }
        try traffic.wait(seconds: 46)
        let lost = traffic.calls.accepted.count { !$0.hasPassed }
        #expect(lost == 0)
    }

    @Test("a full queue refuses a further ring but no repeat, and outlasts a restart")
    func repeats() throws {
        try withCluster(starts: false) { cluster in
            let carrier = cluster.carrier(503)
            try cluster.configure([carrier], "max_wait_seconds: 30,", rate: 1)
            try cluster.startAll()
            _ = try cluster.dial("va_1")
            try cluster.awaitDials(["unknown"], [])
            carrier.answer(201)
            let statuses = try (10..<50).map {
                try cluster.dial("va_\($0)", "+120255501\($0)").status
            }
            #expect(statuses.last == 429)
            let last = 10 + (try #require(statuses.lastIndex(of: 201)))
            for node in cluster.numbers {
                #expect(try cluster.dial("va_\(last)", "+120255501\(last)", at: node).status == 200)
            }
            _ = try cluster.dial("filler", "+12025550199")
            #expect(try cluster.redial("va_1", key: "a").problem?.name == "dial-limit")

            try cluster.startAll()
            _ = try cluster.get("/v1/attempts/va_1", at: 2)
            let backlog = cluster.replicas.look(1) {
                $0.machine.dialQueue.backlog(of: "c0", at: $0.machine.time)
            }
            #expect((20...30).contains(backlog?.dials ?? 0) && backlog?.seconds == backlog?.dials)
            cluster.replicas.run(for: .seconds(5))
            #expect(try cluster.redial("va_1", key: "a").status == 201)
        }
    }

    @Test("a node that has fallen behind does not report a queue that has since drained")
    func staleQueue() throws {
        try withCluster(starts: false) { cluster in
            func reportsQueue(_ node: Int) throws -> Bool {
                try cluster.findings(at: node).contains { $0.code == "dials_waiting" }
            }
            try cluster.configure([cluster.carrier(201)], rate: 1)
            try cluster.startAll()
            let leader = try cluster.leader()
            let follower = leader % 3 + 1
            for place in 10..<30 { _ = try cluster.dial("va_\(place)", "+120255501\(place)") }
            cluster.replicas.run(for: .seconds(2))
            #expect(try reportsQueue(follower))

            cluster.replicas.cutOff(follower - 1)
            cluster.replicas.run(for: .seconds(10))
            #expect(try reportsQueue(leader))
            cluster.replicas.run(for: .seconds(15))
            #expect(try !reportsQueue(leader))
            #expect(try !reportsQueue(follower))
        }
    }

}
