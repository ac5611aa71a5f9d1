@testable import TestSupport
@testable import VirtualNodes
import API
import HTTP
import Outbound
import Raft
import Replica
import Testing
import Verification

@Suite("the busiest hour")
struct LoadTests {
    @Test(
        "a service that takes a second sets no fixed ceiling",
        arguments: VirtualTraffic.Kind.allCases
    )
    func slowService(kind: VirtualTraffic.Kind) throws {
        let rate = kind == .checker ? 150 : kind == .carrier ? 100 : 50
        let traffic = try VirtualTraffic([kind], callsPerSecond: rate, maxInFlight: 256)
        (traffic.nodes, traffic[kind].responseTime) = ([1], .seconds(1))
        // A webhook's window has to grow first.
        try traffic.play(perSecond: rate, seconds: kind == .receiver ? 7 : 1)
        let calls = try traffic.play(perSecond: rate, seconds: 1)
        try traffic.wait(seconds: 2)
        let late = calls.count {
            !$0.hasPassed || $0.wait[kind] ?? .seconds(1) > .milliseconds(200)
        }
        #expect(late == 0)
    }

    @Test(
        "a leader that is short of processor time keeps the carrier's rate, and does not exceed it"
    )
    func busyLeader() throws {
        let traffic = try VirtualTraffic([.carrier], callsPerSecond: 100)
        try traffic.cluster.nodes[traffic.cluster.leader()]?.turnTime = .milliseconds(40)
        try traffic.burst(300)
        try traffic.wait(seconds: 4)
        let times = traffic[.carrier].exchanges.map(\.sentAt)
        try #require(times.count == 300)
        let shortest = zip(times, times.dropFirst(105)).map { $1.nanoseconds(since: $0) }.min()
        #expect(shortest ?? 0 >= 1_000_000_000)
    }

    @Test("the dispatcher examines as few dials with 10,000 waiting as with 100")
    func longQueue() throws {
        func examined(waiting: Int) throws -> Int {
            let traffic = try VirtualTraffic([.carrier], callsPerSecond: 100)
            let leader = try #require(traffic.cluster.nodes[traffic.cluster.leader()])
            for _ in 0..<(waiting + 200) / 100 {
                try traffic.burst(100)
                traffic.cluster.replicas.run(for: .milliseconds(10))
            }
            try traffic.wait(seconds: 1)
            let before = leader.dialer.examinedDials
            try traffic.wait(seconds: 1)
            let left = leader.process.replica.machine.pendingDialCount
            #expect(left > waiting * 8 / 10)
            return leader.dialer.examinedDials - before
        }
        let few = try examined(waiting: 100)
        let many = try examined(waiting: 10_000)
        #expect(few >= 100 && many < few * 12 / 10)
    }

    @Test("claims that a slow commit has bunched are not examined while they wait")
    func bunchedClaims() throws {
        let traffic = try VirtualTraffic([.carrier], callsPerSecond: 1000)
        let leader = try #require(traffic.cluster.nodes[traffic.cluster.leader()])
        try traffic.burst(600)
        traffic.cluster.replicas.run(for: .milliseconds(50))
        for node in 0..<3 { traffic.cluster.replicas.members[node].holdsDisk = true }
        traffic.cluster.replicas.run(for: .milliseconds(200))
        for node in 0..<3 { traffic.cluster.replicas.releaseDisk(node) }
        try traffic.wait(seconds: 3)
        #expect(traffic.calls.allSatisfy { $0.rings == 1 })
        #expect(leader.dialer.examinedDials < 6 * 600)
    }

    @Test("a leader with long turns starts few calls in each")
    func longTurns() throws {
        let traffic = try VirtualTraffic([.carrier], callsPerSecond: 1000)
        try traffic.cluster.nodes[traffic.cluster.leader()]?.turnTime = .milliseconds(50)
        try traffic.burst(600)
        try traffic.wait(seconds: 1)
        #expect((100...320).contains(traffic[.carrier].exchanges.count))
    }

    @Test("an overloaded node refuses new attempts, but serves repeats and begun calls")
    func overload() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let carrier = cluster.carrier(201, #"{"sid":"CA1"}"#)
            try cluster.configure([carrier])
            try cluster.startAll()
            _ = try cluster.dial("va_1")
            try cluster.awaitDials(["placed"], [])
            cluster.nodes[1]?.sockets.isOverloaded = true
            let refused = try cluster.open("va_2", at: 1, body: #"{"flow":"login"}"#)
            #expect(
                refused.problem?.name == "overloaded" && refused.headers.first("retry-after") == "1"
            )
            #expect(try cluster.dial("va_1").status == 200)
            let phone = Phone(cluster, "va_1")
            try phone.post(carrier.query(0))
            #expect(try phone.press("482913").passes)
            #expect(try cluster.get("/v1/attempts/va_2", at: 1).status == 404)
        }
    }

    @Test("clients and services share a low descriptor limit", arguments: [1024, 4096, 65_536])
    func descriptors(limit: Int) throws {
        let traffic = try VirtualTraffic(
            [.carrier, .checker, .receiver],
            callsPerSecond: 1000,
            maxInFlight: 1024
        )
        let budget = ConnectionBudget(try traffic.cluster.settings(of: 1), descriptors: limit)
        let total = budget.clients + budget.share(of: 2000) + 2 * budget.share(of: 1024)
        #expect(budget.neededDescriptors == 384 + 10_000 + 4048)
        #expect(budget.clients >= min(10_000, limit / 4))
        #expect(budget.share(of: 32) == 32 && budget.share(of: 100) == 100)
        #expect(limit > budget.neededDescriptors ? total == 14_048 : total <= limit - 384)
    }
}
