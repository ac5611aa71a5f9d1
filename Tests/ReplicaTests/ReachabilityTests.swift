import Raft
import Replica
import Requests
import Testing

@Suite("Whether a node can call out")
struct ReachabilityTests {
    private var service = Reachability()
    private var now = Instant(nanoseconds: 0)

    /// The probes of each sweep that sends any.
    private mutating func sweep(_ count: Int, failures: Int = 0, result: Reachability.Event?)
        -> [Int]
    {
        (0..<count).compactMap { _ in
            now = now.advanced(by: .milliseconds(250))
            let probes = service.takeProbes(failures: failures, at: now)
            for _ in 0..<probes { if let result { service.record(result, at: now) } }
            return probes > 0 ? probes : nil
        }
    }

    @Test("a working service gets one probe after a failure, here or at a peer")
    mutating func working() {
        #expect(sweep(40, result: .answered) == [])
        for _ in 1...100 { service.record(.requestFailed, at: now) }
        #expect(service.isSuspect)
        #expect(sweep(40, result: .answered) == [1])
        #expect(sweep(40, failures: 1, result: .answered) == [1])
        #expect(!service.isSuspect && !service.isUnreachable)
    }

    @Test(
        "only all probes' failure or silence makes it unreachable",
        arguments: [Reachability.Event.probeFailed, nil]
    )
    mutating func failing(result: Reachability.Event?) {
        service.record(.requestFailed, at: now)
        #expect(sweep(3, result: result) == [1, 4, 12])
        #expect(service.isUnreachable == (result != nil))
        #expect(sweep(18, failures: 3, result: result) == [1, 1])
        #expect(service.isUnreachable)
        #expect(sweep(1, failures: 2, result: .answered) == [1], "a peer has reached it again")
        #expect(!service.isUnreachable)
    }
}
