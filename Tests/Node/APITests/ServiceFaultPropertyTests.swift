@testable import TestSupport
@testable import VirtualNodes
import FoundationEssentials
import Raft
import Testing

/// Seeds that have found a bug.
private let pinnedSeeds: [UInt64] = [12_300_122, 13_500_564, 14_900_040, 14_900_082, 14_900_391]

/// `FAULT_SEED` and `FAULT_RUNS` select other seeds.
private func seeds() -> [UInt64] {
    let environment = ProcessInfo.processInfo.environment
    let chosen = environment["FAULT_SEED"].flatMap { UInt64($0) }
    let first = chosen ?? 1
    let runs = environment["FAULT_RUNS"].flatMap { UInt64($0) } ?? 24
    return Array(first..<first + runs) + (chosen == nil ? pinnedSeeds : [])
}

@Suite("a small fault of another service does small harm")
struct ServiceFaultPropertyTests {
    struct Draw: CustomTestStringConvertible {
        enum Extent {
            case oneRequest, share, shareAtLeader, total, restart, totalAtLeader, realLimit
        }

        let seed: UInt64
        let kind: VirtualTraffic.Kind
        let extent: Extent
        let failure: VirtualService.Failure
        let percent, seconds, responseMilliseconds, carriers: Int
        var perSecond: Int
        /// All nodes reload unchanged files during the fault, or restart in turn after it.
        let reloads, restarts: Bool
        /// What the service does with anything but its own `POST`.
        let probeFailure: VirtualService.Failure?
        /// A second service of the kind fails in this way at every node.
        let otherFailure: VirtualService.Failure?
        let hasIdleNodes: Bool

        init(seed: UInt64) {
            var random = SeededGenerator(seed: seed)
            func pick<Value>(_ values: Value...) -> Value { values[random.below(values.count)] }
            self.seed = seed
            kind = pick(.carrier, .checker, .receiver)
            extent = pick(
                .oneRequest,
                .share,
                .share,
                .share,
                .share,
                .shareAtLeader,
                .total,
                .restart,
                .totalAtLeader,
                .realLimit
            )
            switch extent {
            // After a 503 a dial may be ringing, so only 429 tells of a carrier's limit.
            case .realLimit: failure = .status(kind == .carrier ? 429 : pick(429, 503))
            case .restart: failure = pick(.noName, .refused, .reset, .status(502))
            case .totalAtLeader:
                failure = pick(.noName, .refused, .droppedPackets, .reset, .hanging, .status(503))
            default:
                failure = pick(
                    .noName,
                    .refused,
                    .droppedPackets,
                    .reset,
                    .hanging,
                    .status(429),
                    .status(500),
                    .status(502)
                )
            }
            percent = [.share, .shareAtLeader].contains(extent) ? pick(2, 10, 25, 50) : 100
            seconds = extent == .restart ? pick(1, 2) : pick(3, 20, 40)
            responseMilliseconds = pick(5, 50, 300)
            carriers = pick(1, 2)
            perSecond = pick(1, 3, 6, kind == .receiver ? 24 : 12)
            reloads = pick(true, false)
            restarts = pick(true, false, false)
            // Without HEAD, an idle peer cannot show that it gets responses.
            let needsHead = extent == .totalAtLeader && failure.arrives
            probeFailure = needsHead ? nil : pick(nil, nil, nil, .status(502), .reset, .hanging)
            otherFailure = kind == .carrier ? nil : pick(nil, nil, .refused, .status(502))
            hasIdleNodes = pick(true, false)
            // Hanging requests and their retries must leave room in max_in_flight.
            if hangs, percent < 100, kind != .checker { perSecond = min(perSecond, 75 / percent) }
        }

        var hangs: Bool { failure == .hanging || failure == .droppedPackets }

        var testDescription: String {
            "seed \(seed): \(kind), \(extent), \(percent) % \(failure) for \(seconds) s, "
                + "\(perSecond)/s, \(responseMilliseconds) ms, \(carriers) carriers"
                + (reloads ? ", reloads" : "") + (restarts ? ", restarts" : "")
                + ", HEAD: \(probeFailure as Any), other: \(otherFailure as Any), idle: \(hasIdleNodes)"
        }
    }

    @Test("the harm is in proportion to the fault", arguments: seeds().map(Draw.init))
    func property(draw: Draw) throws {
        let traffic = try VirtualTraffic([draw.kind], carriers: draw.carriers)
        try playFault(traffic, draw)
        guard draw.restarts else { return }
        let earlier = traffic.calls.count
        try traffic.restartInTurn(perSecond: draw.perSecond)
        try traffic.wait(seconds: 5)
        #expect(traffic.calls[earlier...].lost(at: draw.kind) == [])
        #expect(traffic.calls.map(\.rings).max() ?? 0 <= 1)
    }

    private func playFault(_ traffic: VirtualTraffic, _ draw: Draw) throws {
        let service = traffic[draw.kind]
        if draw.hasIdleNodes { traffic.nodes = [1] }
        service.random = SeededGenerator(seed: ~draw.seed)
        service.responseTime = .milliseconds(draw.responseMilliseconds)
        try traffic.play(perSecond: draw.perSecond, seconds: 3)
        let term = traffic.term
        service.probeFailure = draw.probeFailure
        if let failure = draw.otherFailure {
            try traffic.addFailingService(draw.kind, failure, usedAt: 1)
        }
        #expect(service.probes.isEmpty, "another service's fault causes no probe")
        traffic.reloadsHalfway = draw.reloads
        switch draw.extent {
        case .totalAtLeader: try loseEgress(traffic, draw)
        case .realLimit: try exceedLimit(traffic, draw)
        default:
            var fault = VirtualService.Fault(failure: draw.failure, percent: draw.percent)
            if draw.extent == .oneRequest { fault.count = 1 }
            if draw.extent == .shareAtLeader { fault.nodes = [try traffic.cluster.leader()] }
            service.faults = [fault]
            try traffic.play(perSecond: draw.perSecond, seconds: draw.seconds)
        }
        (service.faults, service.capacity) = ([], nil)
        if draw.extent == .restart { try recover(traffic, draw) }
        traffic.cluster.service(port: 3).faults = []
        traffic.cluster.service(port: 3).answer(200)
        try traffic.wait(seconds: 60)
        traffic.nodes = traffic.cluster.numbers

        // Half of the runs must become clean without traffic.
        if draw.seed.isMultiple(of: 2) {
            let later = try traffic.play(perSecond: draw.perSecond, seconds: 4)
            try traffic.wait(seconds: 3)
            let late = later.late(at: draw.kind)
            #expect(late == 0, "new requests are prompt")
        }
        try traffic.awaitNoWarnings(seconds: 830)
        #expect(traffic.warnings == [])
        #expect(traffic.calls.map(\.rings).max() ?? 0 <= 1)
        if draw.extent != .totalAtLeader { #expect(traffic.term == term, "the leader stays") }

        if draw.kind == .receiver || draw.kind == .carrier && draw.failure == .status(429) {
            let lost = traffic.calls.count { $0.wait[draw.kind] == nil }
            #expect(lost == 0)
        }
        if !draw.failure.arrives { #expect(service.probes.isEmpty, "a probe only connects") }
        guard ![.total, .restart, .totalAtLeader].contains(draw.extent) else { return }
        // Without HEAD, five failures in a row are all that shows a node's lost route.
        if draw.kind == .checker, draw.probeFailure != nil, service.hasFailed(inARow: 5) { return }
        let (moved, others) = (
            traffic.calls.count(where: \.wasMoved), traffic.spared(by: draw.kind)
        )
        #expect(moved == 0)
        guard draw.kind == .checker || draw.failure != .status(429) && draw.extent != .realLimit
        else { return }
        // If HEAD cannot clear a few failures in a row, the leader's work waits for its peers' probes.
        let leader = try traffic.cluster.leader()
        let waitsForPeers =
            draw.probeFailure != nil && service.probes.contains { $0.node != leader }
        var limit = Duration.seconds(draw.kind != .checker && waitsForPeers ? 5 : 2)
        // The manual says that a webhook slows down when over two thirds fail, as a smaller share can by chance.
        if draw.kind == .receiver, service.hasMostlyFailed(by: 20) { limit = .seconds(15) }
        let late = others.late(at: draw.kind, after: limit)
        let allowed = others.count / 100
        #expect(late <= allowed, "only the failed requests suffer")
    }

    private func recover(_ traffic: VirtualTraffic, _ draw: Draw) throws {
        // Without HEAD, no probe tells the outage from a limit, so slow start must find the rate.
        try traffic.play(perSecond: draw.perSecond, seconds: draw.probeFailure == nil ? 1 : 3)
        let later = try traffic.play(perSecond: draw.perSecond, seconds: 6)
        try traffic.wait(seconds: 3)
        #expect(
            later.filter { !$0.wasMoved }.late(at: draw.kind) == 0,
            "a short outage delays no later request"
        )
    }

    /// The bounds are in seconds; a request that hangs after it has connected must time out first.
    private func loseEgress(_ traffic: VirtualTraffic, _ draw: Draw) throws {
        let leader = try traffic.cluster.leader()
        traffic.nodes = [leader]
        for service in traffic.cluster.carriers + [traffic[draw.kind]] {
            service.faults = [.init(failure: draw.failure, nodes: [leader])]
        }
        let hanging = [VirtualTraffic.Kind.carrier: 19, .receiver: 24, .checker: 5][draw.kind] ?? 0
        let (quick, dropped) = draw.kind == .checker ? (2, 4) : (7, 12)
        // A 503 may be a rate limit, so its probes are slower.
        let slower = draw.failure == .status(503) && draw.kind != .carrier ? 3 : 0
        // A call moves after three responses in a row: to the check, to the last probe, and to a peer's probe.
        let responses = draw.kind == .checker && draw.failure.arrives ? 3 : 0
        let responseSeconds = Int((Double(responses * draw.responseMilliseconds) / 1000).rounded())
        let afterError = quick + slower + responseSeconds
        let bound = draw.failure == .hanging ? hanging : draw.hangs ? dropped : afterError
        let first = try traffic.play(perSecond: draw.perSecond, seconds: bound)
        #expect(
            draw.kind == .checker || traffic.cluster.replicas.leader != leader - 1,
            "the leader has moved"
        )
        let later = try traffic.play(perSecond: draw.perSecond, seconds: 2)
        try traffic.wait(seconds: 25)
        let stranded = ((draw.failure.arrives ? [] : first) + later).count {
            !$0.hasPassed && !$0.wasMoved
        }
        #expect(stranded == 0)
        for carrier in traffic.cluster.carriers { carrier.faults = [] }
    }

    private func exceedLimit(_ traffic: VirtualTraffic, _ draw: Draw) throws {
        guard case .status(let status) = draw.failure else { return }
        let (service, limit) = (traffic[draw.kind], max(2, draw.perSecond / 2))
        // It takes about 100 tries to tell a receiver's bare 503 from a bad instance.
        let seconds = draw.kind == .receiver && status == 503 ? max(30, 200 / limit) : 30
        let before = service.exchanges.count
        service.capacity = (limit, status)
        // A check cannot wait, so a checker gets every entry.
        try traffic.play(
            perSecond: draw.kind == .checker ? limit * 3 / 2 : limit * 3,
            seconds: seconds
        )
        var requests = service.exchanges.count - before
        if draw.probeFailure == nil {
            requests += service.probes.count
        } else {
            // Only a real request can end a series of probes, whatever the limit.
            let steady = 2 * seconds * traffic.cluster.numbers.count
            let oneSeries = 17
            #expect(service.probes.count < steady + oneSeries, "no storm")
        }
        // A bare 503 lowers the rate only once two thirds of the tries fail.
        let allowed = draw.kind == .receiver && status == 503 ? 7 * limit / 2 : 2 * limit
        guard draw.kind != .carrier || draw.carriers == 1 else {
            // A dial that can fail over does not wait for a full carrier, but asks it only once.
            let dials = service.exchanges[before...].map { traffic.call(of: $0).number }
            #expect(Set(dials).count == dials.count && service.probes.isEmpty, "no storm")
            return
        }
        #expect(requests < allowed * seconds, "no storm")
    }
}
