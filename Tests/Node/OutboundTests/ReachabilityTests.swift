import Outbound
import Raft
import Replica
import Testing

@Suite("Whether a node can call out")
struct ReachabilityTests {
    private var service = Reachability()
    private var now = Instant(nanoseconds: 0)

    /// The probes of each sweep that sends any.
    private mutating func sweep(
        _ count: Int,
        asked: Set<Reachability.Step> = [],
        result: Reachability.Event?
    )
        -> [Int]
    {
        (0..<count).compactMap { _ in
            now = now.advanced(by: .milliseconds(250))
            let probes = service.takeProbes(asked: asked, at: now).count
            for _ in 0..<probes { if let result { service.record(result, at: now) } }
            return probes > 0 ? probes : nil
        }
    }

    @Test("a working service gets one probe after a failure, here or at a peer")
    mutating func working() {
        #expect(sweep(40, result: nil) == [])
        for _ in 1...100 { service.record(.requestFailed(.response), at: now) }
        #expect(service.isSuspect)
        #expect(sweep(80, result: .probePassed(.response)) == [1])
        #expect(sweep(40, asked: [.response], result: .probePassed(.response)) == [1])
        #expect(!service.isSuspect && !service.isUnreachable)
    }

    @Test("probes that failed before an answered request do not count after it")
    mutating func answeredInBetween() {
        let failure = Reachability.Event.probeFailed(.response, at: .response)
        service.record(.requestFailed(.response), at: now)
        #expect(sweep(3, result: failure) == [1, 4, 12])
        #expect(service.isUnreachable)
        service.record(.answered, at: now)
        service.record(.requestFailed(.response), at: now)
        #expect(!service.isUnreachable)
        #expect(sweep(3, result: failure) == [1, 4, 12])
        #expect(service.isUnreachable)
    }

    @Test(
        "only all probes' failure or silence makes it unreachable",
        arguments: [Reachability.Event.probeFailed(.connection, at: .connection), nil]
    )
    mutating func failing(result: Reachability.Event?) {
        service.record(.requestFailed(.connection), at: now)
        #expect(sweep(3, result: result) == [1, 4, 12])
        #expect(service.isUnreachable == (result != nil))
        #expect(sweep(18, result: result) == [1, 1])
        #expect(service.isUnreachable)
        service.probeSoon(wasShared: false, at: now)
        #expect(sweep(1, result: .probePassed(.connection)) == [1])
        #expect(!service.isUnreachable)
    }
}
