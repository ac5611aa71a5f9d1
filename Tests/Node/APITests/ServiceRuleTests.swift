@testable import TestSupport
@testable import VirtualNodes
import API
import Raft
import Testing

@Suite("the rules that find a service unreachable, and move its work")
struct ServiceRuleTests {
    @Test("a checker that fails HEAD keeps its callers at idle nodes while another one is down")
    func headCondemnsNothing() throws {
        let traffic = try VirtualTraffic([.checker])
        traffic[.checker].probeFailure = .status(502)
        traffic.nodes = [1]
        try traffic.addFailingService(.checker, .refused, usedAt: 1)
        #expect(traffic[.checker].probes.isEmpty)
        traffic.nodes = [2, 3]
        try traffic.play(perSecond: 2, seconds: 5)
        try traffic.wait(seconds: 1)
        #expect(traffic.calls.lost(at: .checker) == [])
    }

    @Test(
        "a node whose gateway fails only HEAD keeps its callers while a peer has lost the checker"
    )
    func headForPeer() throws {
        let traffic = try VirtualTraffic([.checker])
        let checker = traffic[.checker]
        checker.faults = [.init(failure: .status(502), nodes: [1, 2])]
        traffic.nodes = [1]
        try traffic.play(perSecond: 1, seconds: 5)
        #expect(try traffic.cluster.get("/readyz", at: 1).text.contains("cannot reach"))
        #expect(try traffic.cluster.get("/readyz", at: 2).text == "ready\n")
    }

    @Test(
        "a receiver that restarts gets only webhooks, also if it has reset one",
        arguments: [0, 1]
    )
    func onlyConnects(resets: Int) throws {
        let traffic = try VirtualTraffic([.receiver])
        let receiver = traffic[.receiver]
        receiver.faults = [.init(failure: .reset, count: resets), .init(failure: .refused)]
        try traffic.burst(1)
        try traffic.wait(seconds: 3)
        #expect(traffic.warnings.contains("receiver_unreachable"))
        receiver.faults = []
        try traffic.wait(seconds: 10)
        #expect(receiver.probes.allSatisfy { $0.failure == .refused })
        #expect(traffic.warnings == [] && traffic.calls.lost(at: .receiver) == [])
    }

    @Test(
        "callers move for their own checker, whatever becomes of another one",
        arguments: [VirtualService.Failure.refused, .status(502)],
        [nil, VirtualService.Failure.status(502)]
    )
    func byName(failure: VirtualService.Failure, probeFailure: VirtualService.Failure?) throws {
        let traffic = try VirtualTraffic([.checker])
        traffic[.checker].probeFailure = probeFailure
        try traffic.addFailingService(.checker, .refused, usedAt: 2)
        // Every node lacks one checker, so their counts are equal.
        traffic.cluster.service(port: 3).faults = [.init(failure: .refused, nodes: [2, 3])]
        traffic[.checker].faults = [.init(failure: failure, nodes: [1])]
        try traffic.play(perSecond: 3, seconds: 6)
        let later = try traffic.play(perSecond: 3, seconds: 5)
        try traffic.wait(seconds: 1)
        #expect(later.allSatisfy { $0.node == 1 ? $0.wasMoved : $0.hasPassed })
    }

    @Test("the leader does not give way to a node that lacks the failing carrier")
    func lackingPeer() throws {
        let traffic = try VirtualTraffic([.carrier], carriers: 2)
        let cluster = traffic.cluster
        let term = traffic.term
        let follower = try cluster.leader() % 3 + 1
        try cluster.edit(cluster.configuration(of: follower)) {
            $0.replacing(/\{ name: 'c0'.*?\},/, with: "")
        }
        try cluster.reload(follower)
        traffic[.carrier].faults = [.init(failure: .refused)]
        try traffic.play(perSecond: 1, seconds: 10)
        #expect(traffic.term == term)
    }

    @Test("all nodes try a checker again once their shared outage ends, although HEAD still fails")
    func sharedOutage() throws {
        let traffic = try VirtualTraffic([.checker])
        traffic[.checker].probeFailure = .status(502)
        traffic[.checker].faults = [.init(failure: .status(502))]
        try traffic.play(perSecond: 6, seconds: 6)
        traffic[.checker].faults = []
        traffic.nodes = [1]
        try traffic.burst(1)
        try traffic.wait(seconds: 2)
        traffic.nodes = [2, 3]
        let later = try traffic.play(perSecond: 2, seconds: 3)
        try traffic.wait(seconds: 2)
        #expect(later.lost(at: .checker) == [])
    }

    @Test("a judgement expires without another request", arguments: VirtualTraffic.Kind.allCases)
    func expiry(kind: VirtualTraffic.Kind) throws {
        let traffic = try VirtualTraffic([kind])
        let leader = try traffic.cluster.leader()
        traffic.nodes = [leader]
        traffic[kind].faults = [.init(failure: .status(502), nodes: [leader])]
        try traffic.burst(1)
        try traffic.wait(seconds: 20)
        #expect(traffic.warnings.contains { $0.contains("unreachable") })
        try traffic.wait(seconds: kind == .checker ? 20 : 600)
        #expect(traffic.warnings == [])
        #expect(try traffic.cluster.log(leader).contains("trying real requests again"))
    }

    @Test(
        "a receiver's restart of two seconds delays no other outcome for longer",
        arguments: [5, 50, 130]
    )
    func shortOutage(responseMilliseconds: Int) throws {
        let traffic = try VirtualTraffic([.receiver])
        traffic[.receiver].responseTime = .milliseconds(responseMilliseconds)
        try traffic.play(perSecond: 25, seconds: 2)
        traffic[.receiver].faults = [.init(failure: .status(502))]
        try traffic.play(perSecond: 25, seconds: 2)
        traffic[.receiver].faults = []
        try traffic.play(perSecond: 25, seconds: 8)
        try traffic.wait(seconds: 20)
        let waits = traffic.spared(by: .receiver).map { $0.wait[.receiver] ?? .seconds(60) }
        let longest = try #require(waits.max())
        #expect(longest < .seconds(2))
    }

}
