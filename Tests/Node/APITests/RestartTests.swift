@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Raft
import Testing

@Suite("graceful stops")
struct RestartTests {
    @Test("a rolling restart loses no call and rings no phone twice", arguments: [20, 700])
    func rolling(responseMilliseconds: Int) throws {
        let kinds = VirtualTraffic.Kind.allCases
        let traffic = try VirtualTraffic(kinds)
        for kind in kinds { traffic[kind].responseTime = .milliseconds(responseMilliseconds) }
        try traffic.play(perSecond: 8, seconds: 2)
        try traffic.restartInTurn(perSecond: 8)
        try traffic.wait(seconds: 10)
        for kind in kinds { #expect(traffic.calls.lost(at: kind) == []) }
        #expect(traffic.calls.allSatisfy { $0.rings == 1 })
        for node in traffic.cluster.numbers {
            #expect(try traffic.cluster.log(node).contains("drained=true"))
        }
    }

    @Test(
        "a stopping leader records the dial in flight, and leaves the others to the next one",
        arguments: [1, 3]
    )
    func dials(nodes: Int) throws {
        try withCluster(nodes: nodes, starts: false) { cluster in
            let carrier = cluster.carrier(201, #"{"sid":"CA1"}"#)
            carrier.responseTime = .seconds(2)
            try cluster.configure([carrier], rate: 1)
            try cluster.startAll()
            let leader = try cluster.leader()
            for number in 1...8 {
                try cluster.begin("va_\(number)", #""dial":{"to":"+1500555010\#(number)"},"#)
            }
            let inFlight = carrier.exchanges.count
            try #require((1..<8).contains(inFlight))
            cluster.nodes[leader]?.beginStopping()
            try eventually("the leader has exited", on: cluster.clock) {
                !cluster.isRunning(leader)
            }
            #expect(carrier.exchanges.count { $0.node == leader } == inFlight)
            try cluster.start(leader)
            cluster.replicas.run(for: .seconds(15))
            #expect(carrier.exchanges.count == 8)
            for number in 1...8 {
                #expect(
                    try cluster.get("/v1/attempts/va_\(number)", at: 1).text.contains(
                        #""status":"placed""#
                    )
                )
            }
        }
    }
}
