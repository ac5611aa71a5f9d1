@testable import TestSupport
@testable import VirtualNodes
import API
import Raft
import Testing

@Suite("the only carrier answers 429")
struct FullCarrierTests {
    private func traffic(
        retryAfter: String?,
        refuses: @escaping (_ call: Int, _ requests: Int) -> Bool
    ) throws -> VirtualTraffic {
        let traffic = try VirtualTraffic(
            [.carrier],
            callsPerSecond: 2,
            dialing: "max_wait_seconds: 20,"
        )
        let ring = traffic[.carrier].handle
        traffic[.carrier].handle = { [unowned traffic] in
            guard refuses(traffic.call(of: $0).number, traffic[.carrier].exchanges.count) else {
                return ring($0)
            }
            $0.answer(429, headers: retryAfter.map { [("Retry-After", $0)] } ?? [])
        }
        return traffic
    }

    @Test("one long Retry-After loses no dial")
    func longPause() throws {
        let traffic = try traffic(retryAfter: "60") { $1 == 1 }
        try traffic.play(perSecond: 1, seconds: 16)
        try traffic.wait(seconds: 5)
        #expect(traffic.calls.allSatisfy { $0.rings == 1 })
    }

    @Test("a pause that is meant gets one dial every three seconds")
    func lastingPause() throws {
        let traffic = try traffic(retryAfter: "60") { _, _ in true }
        try traffic.play(perSecond: 2, seconds: 60)
        #expect(traffic[.carrier].exchanges.count <= 21)
    }

    @Test("the dials that try a pause keep their place")
    func trials() throws {
        let traffic = try traffic(retryAfter: "10") { $1 <= 4 }
        try traffic.play(perSecond: 2, seconds: 40)
        #expect(traffic.calls[..<20].allSatisfy { $0.rings == 1 })
    }

    @Test("a first retry keeps its place at a busy carrier")
    func firstRetry() throws {
        let traffic = try traffic(retryAfter: nil) { $1 == 1 }
        try traffic.burst(5)
        try traffic.play(perSecond: 2, seconds: 25)
        #expect(traffic.calls[..<40].allSatisfy { $0.rings == 1 })
    }

    @Test("a number that is always refused pauses the others only once")
    func refusedNumber() throws {
        let traffic = try traffic(retryAfter: "60") { call, _ in call == 0 }
        try traffic.play(perSecond: 1, seconds: 25)
        try traffic.wait(seconds: 2)
        #expect(
            traffic.calls[1...].lost(at: .carrier) == []
                && traffic.calls[5...].late(at: .carrier) == 0
        )
    }
}
