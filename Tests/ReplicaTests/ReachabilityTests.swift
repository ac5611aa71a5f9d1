import Raft
import Replica
import Requests
import Testing

@Suite("Whether a node can call out")
struct ReachabilityTests {
    private func at(_ seconds: UInt64) -> Instant { Instant(nanoseconds: seconds * 1_000_000_000) }

    @Test("a working service is probed once per change, and a failing one until it connects")
    func probes() {
        var service = Reachability()
        func probes(_ seconds: Range<UInt64>, failures: Int) -> [UInt64] {
            seconds.filter { service.takeProbe(failures: failures, at: at($0)) }
        }
        #expect(probes(0..<10, failures: 0) == [])
        #expect(probes(10..<20, failures: 1) == [10])
        service.record(.notConnected, at: at(20))
        #expect(probes(20..<27, failures: 1) == [22, 24, 26])
        service.record(.connected, at: at(27))
        #expect(probes(27..<40, failures: 0) == [] && !service.isUnreachable)
    }

    @Test("silence counts only behind a local forwarder, while nothing else works, and for minutes")
    func silence() {
        var (direct, forwarded) = (Reachability(), Reachability(isForwarded: true))
        for _ in 0..<3 {
            #expect(Reachability.count([forwarded], at: at(1)).unreachable == 0)
            direct.record(.notAnswered, at: at(1))
            forwarded.record(.notAnswered, at: at(1))
        }
        let counts = [[direct], [forwarded], [direct, forwarded], []].map {
            Reachability.count($0, at: at(2)).unreachable
        }
        #expect(counts == [0, 1, 0, 0])
        #expect(Reachability.count([forwarded], at: at(301)).unreachable == 0)
        forwarded.record(.answered, at: at(3))
        #expect(Reachability.count([forwarded], at: at(3)).unreachable == 0)
    }
}
