@testable import TestSupport
@testable import VirtualNodes
import API
import HTTP
import Outbound
import Raft
import Testing

@Suite("ordinary faults of carriers, checkers and receivers")
struct ServiceFaultTests {
    @Test("one lost connection to the checker makes nobody type again")
    func lostConnection() throws {
        let traffic = try VirtualTraffic([.checker])
        traffic.nodes = [1]
        traffic[.checker].faults = [.init(failure: .refused, count: 1)]
        try traffic.play(perSecond: 10, seconds: 4)
        try traffic.wait(seconds: 1)
        #expect(traffic.calls.late(at: .checker) == 0)
    }

    @Test(
        "a service that fails only probes is trusted again after its outage",
        arguments: [VirtualService.Failure.status(502), .hanging]
    )
    func failsOnlyProbes(failure: VirtualService.Failure) throws {
        let traffic = try VirtualTraffic([.checker, .receiver])
        traffic.nodes = [1]
        let services = [traffic[.checker], traffic[.receiver]]
        for service in services {
            (service.probeFailure, service.faults) = (failure, [.init(failure: .refused)])
            try traffic.play(perSecond: 2, seconds: 8)
            service.faults = []
            #expect(traffic.warnings.contains { $0.contains("unreachable") })
            try traffic.play(perSecond: 1, seconds: 5)
            try traffic.wait(seconds: 15)
            #expect(!traffic.warnings.contains { $0.contains("unreachable") })
        }
    }

    @Test("a carrier that fails only probes leaves no node blamed after its outage")
    func carrierFailsOnlyProbes() throws {
        let traffic = try VirtualTraffic([.carrier])
        let carrier = traffic[.carrier]
        (carrier.probeFailure, carrier.faults) = (.status(502), [.init(failure: .refused)])
        try traffic.play(perSecond: 2, seconds: 8)
        carrier.faults = []
        #expect(traffic.warnings.contains { $0.contains("unreachable") })
        try traffic.play(perSecond: 1, seconds: 5)
        try traffic.wait(seconds: 15)
        #expect(!traffic.warnings.contains { $0.contains("unreachable") })
    }

    @Test(
        "a leader whose proxy has no route to the carrier stops dialling",
        arguments: [false, true]
    )
    func lastingCarrierFault(afterOutage: Bool) throws {
        let traffic = try VirtualTraffic([.carrier])
        let (carrier, leader) = (traffic[.carrier], try traffic.cluster.leader())
        if afterOutage {
            carrier.faults = [.init(failure: .status(502))]
            try traffic.play(perSecond: 1, seconds: 10)
        }
        carrier.faults = [.init(failure: .status(502), nodes: [leader])]
        try traffic.play(perSecond: 1, seconds: 12)
        let before = carrier.exchanges.count { $0.node == leader }
        try traffic.play(perSecond: 1, seconds: 90)
        #expect(carrier.exchanges.count { $0.node == leader } == before)
        #expect(traffic.warnings.count { $0.contains("unreachable") } == 1)
    }

    @Test("a node whose proxy has no route to the receiver stays reported")
    func lastingReceiverFault() throws {
        let traffic = try VirtualTraffic([.receiver])
        traffic[.receiver].faults = [
            .init(failure: .status(502), nodes: [try traffic.cluster.leader()])
        ]
        try traffic.play(perSecond: 1, seconds: 90)
        #expect(traffic.warnings.count { $0 == "receiver_unreachable" } == 1)
    }

    @Test("a long outage behind a load balancer moves no leader")
    func longOutage() throws {
        let traffic = try VirtualTraffic([.receiver])
        let term = traffic.term
        traffic[.receiver].faults = [.init(failure: .status(502))]
        try traffic.play(perSecond: 1, seconds: 90)
        #expect(traffic.term == term)
    }

    @Test(
        "a node that truly cannot reach the checker sends it few callers",
        arguments: [VirtualService.Failure.status(502), .refused]
    )
    func lastingFault(failure: VirtualService.Failure) throws {
        let traffic = try VirtualTraffic([.checker])
        traffic.nodes = [1]
        traffic[.checker].faults = [.init(failure: failure, nodes: [1])]
        try traffic.play(perSecond: 1, seconds: 5)
        let before = traffic[.checker].exchanges.count { $0.node == 1 }
        try traffic.play(perSecond: 1, seconds: 150)
        let further = traffic[.checker].exchanges.count { $0.node == 1 } - before
        #expect(further <= (failure == .refused ? 0 : 6))
    }

    @Test("a spare carrier's old failures are forgotten without another dial")
    func oldFailures() throws {
        let traffic = try VirtualTraffic([.carrier], carriers: 2)
        for carrier in traffic.cluster.carriers { carrier.faults = [.init(failure: .noName)] }
        try traffic.play(perSecond: 2, seconds: 3)
        for carrier in traffic.cluster.carriers { carrier.faults = [] }
        try traffic.wait(seconds: 10)
        #expect(traffic.warnings == ["failing carrier"])
        try traffic.wait(seconds: 300)
        #expect(traffic.warnings == [])
    }

    @Test("a follower that misses the removal of a carrier does not take the lead")
    func missedReload() throws {
        let traffic = try VirtualTraffic([.carrier], carriers: 2)
        let (cluster, term, leader) = (traffic.cluster, traffic.term, try traffic.cluster.leader())
        for node in [leader, leader % 3 + 1] {
            try cluster.edit(cluster.configuration(of: node)) {
                $0.replacing(/\{ name: 'c0'.*?\},/, with: "")
            }
            try cluster.reload(node)
        }
        try traffic.play(perSecond: 1, seconds: 20)
        #expect(traffic.term == term && cluster.carriers.map(\.exchanges.count) == [0, 20])
    }

    @Test(
        "a redeployed receiver or a wrong URL moves no leader, and blames no node",
        arguments: [VirtualService.Failure.reset, .refused, .status(404)]
    )
    func redeployment(failure: VirtualService.Failure) throws {
        let traffic = try VirtualTraffic([.receiver])
        let term = traffic.term
        traffic[.receiver].faults = [.init(failure: failure)]
        try traffic.play(perSecond: 3, seconds: 20)
        traffic[.receiver].faults = []
        try traffic.wait(seconds: 4)
        #expect(traffic.term == term && !traffic.warnings.contains("receiver_unreachable"))
        let probes = traffic[.receiver].probes.map(\.request)
        #expect(probes.isEmpty == (failure != .reset))
        #expect(
            probes.allSatisfy {
                $0.method == "HEAD" && $0.target == "/hook" && $0.headers.isEmpty && $0.body == nil
            }
        )
    }

    @Test(
        "calls that are declined without a ring count against their carrier",
        arguments: [false, true]
    )
    func spamBlock(hasRung: Bool) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let (main, spare) = (cluster.carrier(201), cluster.carrier(201))
            try cluster.configure([main, spare])
            try cluster.startAll()
            for place in 0..<3 {
                _ = try cluster.dial("va_\(place)", "+1202555010\(place)")
                try cluster.awaitDials(["placed"], of: "va_\(place)", [])
                for (number, status) in ((hasRung ? ["ringing"] : []) + ["failed"]).enumerated() {
                    try Phone(cluster, "va_\(place)", call: "CA\(place)").post(
                        main.query(place),
                        [
                            "CallStatus": status, "SipResponseCode": "603",
                            "SequenceNumber": "\(number)", "CallbackSource": "call-progress-events",
                        ]
                    )
                }
            }
            cluster.replicas.run(for: .seconds(1))
            #expect(cluster.nodes[1]?.dialer.failingCarriers == (hasRung ? [] : ["c0"]))
            // The restart closes the circuit breaker, so the attempt's own history chooses.
            try cluster.startAll()
            _ = try cluster.redial("va_0", key: "a")
            let again = try cluster.awaitDials(["placed", "placed"], of: "va_0", [])
            #expect(again.dials[1].carrier == (hasRung ? "c0" : "c1"))
            cluster.replicas.run(for: .seconds(31))
            let (cause, status) = hasRung ? ("busy", "busy") : ("call_failed", "failed")
            #expect(
                try cluster.get("/v1/attempts/va_1", at: 1).text.contains(#""cause":"\#(cause)""#)
            )
            #expect(
                try cluster.timelineResponse("va_1", at: 1).text.contains(#""status":"\#(status)""#)
            )
        }
    }

    @Test(
        "one bad instance of a receiver delays only its own outcomes",
        arguments: [(12, 25, VirtualService.Failure.status(502)), (50, 2, .hanging)]
    )
    func badInstance(perSecond: Int, percent: Int, failure: VirtualService.Failure) throws {
        let traffic = try VirtualTraffic([.receiver])
        traffic[.receiver].faults = [.init(failure: failure, percent: percent)]
        try traffic.play(perSecond: perSecond, seconds: 30)
        try traffic.wait(seconds: 2)
        let late = traffic.spared(by: .receiver).late(at: .receiver)
        #expect(late == 0)
    }

    @Test("dials that the only carrier answers with 429 ring a little later, once each")
    func fullCarrier() throws {
        let traffic = try VirtualTraffic([.carrier])
        traffic[.carrier].faults = [.init(failure: .status(429))]
        try traffic.play(perSecond: 5, seconds: 3)
        traffic[.carrier].faults = []
        try traffic.play(perSecond: 5, seconds: 5)
        try traffic.wait(seconds: 2)
        #expect(traffic.calls.map(\.rings) == Array(repeating: 1, count: 40))
    }

    @Test(
        "only a full carrier is asked again, and ever more seldom",
        arguments: [(429, "{}", 10...18), (429, #"{"code":21216}"#, 1...1), (401, "{}", 1...1)]
    )
    func lastingRefusal(status: Int, body: String, requests: ClosedRange<Int>) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let carrier = cluster.carrier(nil)
            carrier.handle = { $0.answer(status, body, headers: [("Retry-After", "30")]) }
            try cluster.configure([carrier])
            try cluster.startAll()
            _ = try cluster.dial("va_1")
            cluster.replicas.run(for: .seconds(121))
            #expect(try cluster.awaitDials(["refused"], []).outcome?.reason == "not_placed")
            #expect(requests.contains(carrier.exchanges.count))
            #expect(try cluster.get("/v1/attempts/va_1", at: 1).text.contains("status \(status)"))
        }
    }

    @Test("a full carrier's pause holds up no dial that has a spare")
    func pauseBesideSpare() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let (main, spare) = (cluster.carrier(nil), cluster.carrier(201))
            main.handle = { $0.answer(429, headers: [("Retry-After", "30")]) }
            try cluster.configure([main, spare])
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacing("'c1',", with: "'c1', prefixes: ['+1500'],")
            }
            try cluster.startAll()
            for number in ["+12025550101", "+15005550006"] {
                _ = try cluster.dial("va_\(number.dropFirst())", number)
                cluster.replicas.run(for: .seconds(1))
            }
            #expect(spare.requests.map { $0["To"] } == ["+15005550006"])
        }
    }

    @Test("a retry does not return to a carrier that was replaced during the request")
    func replacedCarrier() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let (old, new) = (cluster.carrier(nil), cluster.carrier(201))
            try cluster.configure([old])
            try cluster.startAll()
            _ = try cluster.dial("va_1")
            try old.awaitRequests(1, on: cluster.clock)
            try cluster.edit(cluster.configuration(of: 1)) { $0.replacing(old.api, with: new.api) }
            try cluster.reload(1)
            cluster.replicas.run(for: .seconds(1))
            old.exchanges[0].answer(429)
            try cluster.awaitDials(["placed"], [])
            #expect(old.exchanges.count == 1 && new.exchanges.count == 1)
        }
    }

    @Test("a carrier that fails its rare dials is still reported")
    func rareDials() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.configure([cluster.carrier(401)])
            try cluster.startAll()
            for place in 1...3 {
                _ = try cluster.dial("va_\(place)", "+1202555010\(place)")
                cluster.replicas.run(for: .seconds(place < 3 ? 400 : 1))
            }
            #expect(cluster.nodes[1]?.dialer.failingCarriers == ["c0"])
        }
    }

    @Test("a follower that lacks a working carrier does not take the lead when another one fails")
    func missedAddition() throws {
        let traffic = try VirtualTraffic([.carrier], carriers: 3)
        let (cluster, term, follower) = (
            traffic.cluster, traffic.term, try traffic.cluster.leader() % 3 + 1
        )
        try cluster.edit(cluster.configuration(of: follower)) {
            $0.replacing(/\{ name: 'c[01]'.*?\},/, with: "")
        }
        try cluster.reload(follower)
        traffic[.carrier].faults = [.init(failure: .refused)]
        try traffic.play(perSecond: 1, seconds: 10)
        #expect(traffic.term == term)
    }

    @Test("a 429 that arrives after a cancel is recorded as a refusal")
    func cancelledMeanwhile() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let carrier = cluster.carrier(nil)
            try cluster.configure([carrier])
            try cluster.startAll()
            _ = try cluster.dial("va_1")
            try carrier.awaitRequests(1, on: cluster.clock)
            try cluster.cancel("va_1")
            carrier.exchanges[0].answer(429)
            #expect(try cluster.awaitDials(["refused"], []).dials[0].carrier == "c0")
        }
    }

    @Test("numbers that always get 429 leave the carrier's turns to the others")
    func limitedNumbers() throws {
        let traffic = try VirtualTraffic([.carrier], callsPerSecond: 6)
        let ring = traffic[.carrier].handle
        traffic[.carrier].handle = { [unowned traffic] in
            if traffic.call(of: $0).number < 3 { $0.answer(429) } else { ring($0) }
        }
        try traffic.play(perSecond: 3, seconds: 1)
        try traffic.wait(seconds: 10)
        let others = try traffic.play(perSecond: 2, seconds: 20)
        try traffic.wait(seconds: 2)
        #expect(others.map { $0.wait[.carrier] ?? .seconds(60) }.max() ?? .zero < .seconds(5))
    }

    @Test("a carrier that drops a tenth of its connections builds no queue, and loses no call")
    func droppedConnections() throws {
        let traffic = try VirtualTraffic([.carrier], callsPerSecond: 6)
        traffic[.carrier].faults = [.init(failure: .refused, percent: 10)]
        try traffic.play(perSecond: 5, seconds: 40)
        try traffic.wait(seconds: 10)
        let late = traffic.spared(by: .carrier).late(at: .carrier)
        #expect(late == 0 && traffic.calls.allSatisfy { $0.rings == 1 })
    }

    @Test("a leader whose proxy answers 503 hands over, and later dials ring")
    func inspectingProxy() throws {
        let traffic = try VirtualTraffic([.carrier])
        traffic[.carrier].faults = [
            .init(failure: .status(503), nodes: [try traffic.cluster.leader()])
        ]
        try traffic.play(perSecond: 1, seconds: 20)
        #expect(traffic.calls[0].rings == 0 && traffic.calls[2...].allSatisfy { $0.rings == 1 })
    }
}
