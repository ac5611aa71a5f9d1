@testable import TestSupport
@testable import VirtualNodes
import API
import HTTP
import Raft
import Testing

@Suite("a caller at a node that loses its majority")
struct CutOffCallTests {
    /// A call at its gather, with production's timers.
    private func call(isDialled: Bool, in cluster: VirtualCluster) throws -> Phone {
        let carrier = cluster.carrier(201, #"{"sid":"CA1"}"#)
        try cluster.configure([carrier])
        try cluster.startAll()
        if isDialled {
            _ = try cluster.dial("va_1")
            try cluster.awaitDials(["placed"], [])
        } else {
            try cluster.begin("va_1")
        }
        cluster.replicas.run(for: .seconds(3))
        let phone = Phone(cluster, "va_1", at: try cluster.leader() % 3 + 1)
        try phone.post()
        return phone
    }

    @Test(
        "gets a hold early if it can leave, and only a fallback URL that surely exists right after it",
        arguments: [true, false],
        [PeerHealth.unreachable, .notReady]
    )
    func cutOff(isDialled: Bool, peers: PeerHealth) throws {
        let cluster = try VirtualCluster(nodes: 3, timers: "")
        let phone = try call(isDialled: isDialled, in: cluster)
        cluster.healthOfDeadNodes = peers
        for node in cluster.numbers where node != phone.node { cluster.kill(node) }
        let start = cluster.replicas.now
        #expect(try phone.press(VirtualCluster.digits).isHold)
        #expect((cluster.replicas.now < start.advanced(by: .seconds(3))) == (peers == .unreachable))
        #expect(try phone.follow().status == (isDialled && peers == .unreachable ? 503 : 200))
    }

    @Test(
        "stays if the peers were lost in turn, since the fallback URL's node has no majority either"
    )
    func lostInTurn() throws {
        let cluster = try VirtualCluster(nodes: 3, timers: "")
        let phone = try call(isDialled: true, in: cluster)
        cluster.healthOfDeadNodes = .unreachable
        for node in cluster.numbers where node != phone.node {
            cluster.replicas.run(for: .seconds(5))
            cluster.kill(node)
        }
        #expect(try phone.press(VirtualCluster.digits).isHold)
        #expect(try phone.follow().isHold)
    }

    @Test(
        "neither reports by a slip nor types twice while the others pause",
        arguments: [(2.5, 0), (6, 0), (6, 3)]
    )
    func pause(seconds: Double, entryAfter: Int) throws {
        let cluster = try VirtualCluster(nodes: 3, timers: "")
        try cluster.configureChecker()
        cluster.checker.service.handle = { $0.answer(right: true) }
        try cluster.start(
            flows:
                "pin: { kind: 'code', checker: 'bank' }, pay: { kind: 'code', full_prompt: true, fraud_key: '9' }"
        )
        try cluster.begin("pay", flow: "pay")
        _ = try cluster.open("pin", at: 1, body: #"{"flow":"pin","subject":"ann"}"#)
        cluster.replicas.run(for: .seconds(5))
        let node = try cluster.leader() % 3 + 1
        let payer = Phone(cluster, "pay", at: node)
        try payer.post()
        for other in cluster.numbers where other != node {
            cluster.nodes[other]?.pause(for: .seconds(seconds))
        }
        cluster.replicas.run(for: .seconds(entryAfter))
        let slip = try payer.send("?step=1", ["Digits": "9", "FinishedOnKey": ""])
        let pin = try Phone(cluster, "pin", call: "CA2", at: node).post(
            "?step=1",
            ["Digits": "135790"]
        )
        #expect(!pin.isHold)
        #expect(try slip.answer().text.contains("<Gather"))
        #expect(try cluster.attempt("pay").state == "open")
        #expect(try cluster.attempt("pin").state == "verified")
    }

    @Test("notices nothing of an election")
    func election() throws {
        let cluster = try VirtualCluster(nodes: 3, timers: "")
        let phone = try call(isDialled: true, in: cluster)
        cluster.healthOfDeadNodes = .unreachable
        cluster.replicas.cutOff(try cluster.leader() - 1)
        let response = try phone.press(VirtualCluster.digits)
        #expect(response.status == 200 && !response.isHold)
    }
}
