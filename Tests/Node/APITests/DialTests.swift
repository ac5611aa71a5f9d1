@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Replica
import Testing
import Verification

@Suite("placing calls")
struct DialTests {
    @Test("a burst of dials leaves a carrier that answers 503, and none is sent twice")
    func outage() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let carriers = [cluster.carrier(503), cluster.carrier(201)]
            try cluster.configure(carriers, rate: 5)
            try cluster.startAll()
            for place in 10..<50 {
                _ = try cluster.dial("va_\(place)", "+120255501\(place)")
            }
            let numbers = try eventually("all are sent", within: .seconds(45), on: cluster.clock) {
                let numbers = carriers.flatMap(\.requests).map { $0["To"] }
                return numbers.count >= 40 ? numbers : nil
            }
            #expect(Set(numbers).count == 40 && (3..<20).contains(carriers[0].requests.count))
            #expect(try cluster.log(1).contains("the carrier keeps failing"))
        }
    }

    @Test("a placed call without a callback is found by its ID, until it is erased")
    func placedCall() throws {
        try withCluster(starts: false) { cluster in
            let carrier = cluster.carrier(201, #"{"sid":"CA1"}"#)
            try cluster.configure([carrier])
            cluster.useDataFiles()
            try cluster.startAll()
            _ = try cluster.dial("va_1")
            try cluster.awaitDials(["placed"], [carrier])
            #expect(try cluster.find("call=CA1") == ["va_1"])
            try cluster.cancel("va_1")
            try cluster.addOutcomes(10..<40)
            try cluster.restart(afterSeconds: 0)
            #expect(try cluster.find("call=CA1") == ["va_1"])
            // The carrier's callback names another call.
            try Phone(cluster, "va_1", call: "CA2").post(carrier.query(0))
            cluster.replicas.run(for: .seconds(1))
            #expect(
                try cluster.find("call=CA1") == ["va_1"] && cluster.find("call=CA2") == ["va_1"]
            )
            #expect(try cluster.erase("attempts/va_1").status == 200)
            #expect(cluster.replicas.look(0) { $0.machine.attemptIDs(ofCall: "CA1") } == [])
            cluster.replicas.expectEqualStates()
        }
    }

    @Test("a dial that waits for its turn is not sent once its prefix is blocked")
    func blockedWhileQueued() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let carrier = cluster.carrier(201, #"{"sid":"CA1"}"#)
            try cluster.configure([carrier], rate: 1)
            try cluster.startAll()
            for place in 10...60 {
                #expect(try cluster.dial("va_\(place)", "+190055501\(place)").status == 201)
            }
            cluster.kill(1)
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacing("'+1876'", with: "'+1900'")
            }
            try cluster.startAll()
            try cluster.awaitDials(["refused"], of: "va_60", [carrier])
            #expect(!carrier.requests.contains { $0["To"] == "+19005550160" })
        }
    }

    @Test("a leader without dialing leaves a dial to a leader that has it")
    func rollout() throws {
        try withCluster(starts: false) { cluster in
            let carrier = cluster.carrier(201, #"{"sid":"CA1"}"#)
            try cluster.configure([carrier])
            for node in [2, 3] {
                try cluster.edit(cluster.configuration(of: node)) {
                    $0.replacing(/dialing: \{.*\] \},/, with: "")
                }
            }
            try cluster.startAll()
            try cluster.replicas.elect(1)
            #expect(try cluster.dial("va_1").status == 201)
            // The leader has had a turn with the dial once it has committed a later entry.
            #expect(try cluster.dial("va_2").status == 201)
            try cluster.awaitDials(["placed"], [carrier])
            #expect(try cluster.leader() == 1)
        }
    }

    @Test("a hanging carrier's backlog holds up no other carrier, and is sent afterwards")
    func backlog() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let (slow, other) = (cluster.carrier(nil), cluster.carrier(201, #"{"sid":"CA1"}"#))
            try cluster.configure([slow, other], rate: 30)
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacing("name: 'c0',", with: "name: 'c0', prefixes: ['+1900'],").replacing(
                    "name: 'c1',",
                    with: "name: 'c1', prefixes: ['+1500'],"
                )
            }
            try cluster.startAll()
            for place in 100..<200 {
                #expect(try cluster.dial("va_\(place)", "+19005550\(place)").status == 201)
            }
            try slow.awaitRequests(64, on: cluster.clock)
            #expect(try cluster.dial("va_1").status == 201)
            try cluster.awaitDials(["placed"], [slow, other])
            slow.answer(201, #"{"sid":"CA2"}"#)
            try cluster.awaitDials(["placed"], of: "va_199", [slow])
            #expect(slow.requests.count == 100 && other.requests.count == 1)
        }
    }

    @Test("after an unknown dial, further rings start with another carrier")
    func furtherRings() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let (main, spare) = (cluster.carrier(503), cluster.carrier(201, #"{"sid":"CA1"}"#))
            try cluster.configure([main, spare])
            try cluster.startAll()
            #expect(try cluster.dial("va_1").status == 201)
            try cluster.awaitDials(["unknown"], [main, spare])
            #expect(try cluster.redial("va_1", key: "a").status == 201)
            try cluster.awaitDials(["unknown", "placed"], [main, spare])
            try Phone(cluster, "va_1").hangUp()
            spare.answer(201, #"{"sid":"CA2"}"#)
            #expect(try cluster.redial("va_1", key: "b").status == 201)
            let shown = try cluster.awaitDials(["unknown", "placed", "placed"], [main, spare])
            #expect(shown.dials.map(\.carrier) == ["c0", "c1", "c1"])
            let phone = Phone(cluster, "va_1", call: "CA2")
            try phone.post(spare.query(1))
            #expect(try phone.press("482913").passes)
        }
    }

    @Test(
        "a new leader does not send its predecessor's dial again, and the call is still served"
    )
    func leaderDies() throws {
        try withCluster(starts: false) { cluster in
            let carrier = cluster.carrier(nil)
            try cluster.configure([carrier, carrier])
            try cluster.startAll()
            #expect(try cluster.dial("va_1").status == 201)
            try carrier.awaitRequests(1, on: cluster.clock)
            let leader = try cluster.leader()
            let other = leader % 3 + 1
            cluster.kill(leader)
            try cluster.start(leader)
            #expect(try cluster.dial("va_1", at: other).status == 200)
            try cluster.awaitDials(["unknown"], [carrier], at: other)
            let phone = Phone(cluster, "va_1", at: other)
            try phone.post(carrier.query(0))
            #expect(try phone.press("482913").passes && carrier.requests.count == 1)
        }
    }

    @Test("bad numbers, missing scopes and limits open nothing, at any node")
    func refusals() throws {
        try withCluster(starts: false) { cluster in
            let carrier = cluster.carrier(500)
            try cluster.configure(
                [carrier],
                "max_calls: { count: 2, seconds: 600 }, max_calls_per_hour: 3,"
            )
            try cluster.add(clients: ["web": "scopes: ['open']"])
            try cluster.startAll()
            for bad in [
                "15005550006", "sip:a@b.example", "+15005550006<+15005550007", "+0123456789",
                "+1234", "", "+118765550100",
            ] {
                #expect(try cluster.dial("va_0", bad).problem?.field == "dial.to")
            }
            for barred in ["+4930123456", "+18765550100"] {
                #expect(
                    try cluster.dial("va_0", barred).problem?.name == "destination-not-allowed"
                )
            }
            let unscoped = try cluster.send(
                as: "web",
                "PUT",
                "/v1/attempts/va_0",
                #"{"dial":{"to":"+15005550006"}}"#
            )
            #expect(unscoped.status == 403 && unscoped.text.contains("scope dial"))
            #expect(
                try (1...3).map { try cluster.dial("va_\($0)", at: $0).status } == [
                    201, 201, 429,
                ]
            )
            #expect(try cluster.dial("va_4", "+15005550007").status == 201)
            let limited = try cluster.dial("va_5", "+15005550008", at: 2)
            #expect(
                limited.problem?.name == "dial-limit"
                    && Int(limited.headers.first("retry-after") ?? "") ?? 0 > 3000
            )
            for attempt in [0, 3, 5] {
                #expect(try cluster.get("/v1/attempts/va_\(attempt)", at: 1).status == 404)
            }
            #expect(try cluster.redial("va_0", key: "a").status == 404)
        }
    }

    @Test(
        "a request that may have been sent goes to no other carrier",
        arguments: [VirtualService.Failure.reset, .hanging, .status(500)]
    )
    func noFailover(failure: VirtualService.Failure) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            let (main, spare) = (cluster.carrier(201), cluster.carrier(201))
            main.faults = [.init(failure: failure, count: 1)]
            try cluster.configure([main, spare])
            try cluster.startAll()
            _ = try cluster.dial("va_1")
            try cluster.awaitDials(["unknown"], [])
            #expect(main.exchanges.count == 1 && spare.exchanges.isEmpty)
        }
    }

    @Test("a leader that loses its egress leaves only unsent dials to the next one")
    func handOver() throws {
        try withCluster(starts: false) { cluster in
            let carrier = cluster.carrier(nil)
            try cluster.configure([carrier])
            try cluster.startAll()
            _ = try cluster.dial("sent", "+12025550101")
            try carrier.awaitRequests(1, on: cluster.clock)
            carrier.answer(201)
            carrier.faults = [.init(failure: .refused, nodes: [try cluster.leader()])]
            _ = try cluster.dial("unsent", "+12025550102")
            cluster.replicas.run(for: .seconds(2))
            carrier.exchanges[0].fail(.reset)
            try cluster.awaitDials(["placed"], of: "unsent", [])
            try cluster.awaitDials(["unknown"], of: "sent", [])
            #expect(carrier.requests.count { $0["To"] == "+12025550101" } == 1)
        }
    }
}
