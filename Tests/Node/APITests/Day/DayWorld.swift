@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Replica

/// Draws what happens to nodes, links and services; on some days two events overlap.
final class DayWorld {
    enum Event: CaseIterable {
        case rollingRestart, leaderTransfer, nodeDown, majorityPause, serviceRestart, stranger
        case quickRestarts, leaderDiesBeforeDial, regionCutOff, oneWayCut, majorityDown

        /// The manual promises safety to a call that meets it, but not success.
        var isOutage: Bool {
            [.quickRestarts, .leaderDiesBeforeDial, .regionCutOff, .oneWayCut, .majorityDown]
                .contains(self)
        }

        var takesNode: Bool { ![.leaderTransfer, .serviceRestart, .stranger].contains(self) }
    }

    static let overlap = "two events overlap"
    private static let longestCallSeconds = 40.0
    private static let overlapPercent = 35

    private unowned let day: Day
    private let events: [Event]
    /// Each lane plays one event at a time.
    private var current: [Event?] {
        willSet { day.findings.noteCauses() }
        didSet { followOutage() }
    }
    private var finishedLanes = 0
    /// The nodes that cannot exchange messages with a majority, by the lane that cut them off.
    private var cutOff: [Int: Int] = [:] { willSet { day.findings.noteCauses() } }
    private var outages: [ClosedRange<Double>] = []
    private var cluster: VirtualCluster { day.cluster }

    init(_ day: Day) {
        self.day = day
        events = day.some(of: Event.allCases)
        current = day.chance(percent: Self.overlapPercent) ? [nil, nil] : [nil]
    }

    var isDone: Bool { finishedLanes == current.count }
    var lacksNode: Bool { nodeEvents > 0 }

    func isCutOff(_ node: Int) -> Bool {
        cutOff.values.contains(node) && cluster.nodes[node]?.process.replica.canCommit != true
    }

    func hadOutage(during span: ClosedRange<Double>) -> Bool {
        outages.contains { $0.overlaps(span) }
    }

    private var nodeEvents: Int { current.count { $0?.takesNode == true } }
    private var isOutage: Bool { nodeEvents > 1 || current.contains { $0?.isOutage == true } }
    var lacksMajority: Bool {
        nodeEvents > 1 || current.contains(.majorityPause) || current.contains(.majorityDown)
    }

    private func followOutage() {
        let isOpen = outages.last?.upperBound == .infinity
        if isOutage, !isOpen { outages.append(day.agenda.now ... .infinity) }
        if !isOutage, isOpen { outages.append(outages.removeLast().lowerBound...day.agenda.now) }
        if nodeEvents > 1 { day.count(Self.overlap) }
    }

    func start() {
        let findings = day.findings
        findings.allow(["node_unreachable", "link_broken", "node_behind", "no_leader"]) {
            [unowned self] _ in lacksNode
        }
        findings.allow(["no_leader"]) { [unowned self] _ in current.contains(.leaderTransfer) }
        findings.allow(["callbacks_queued", "dials_waiting"]) { [unowned self] _ in
            lacksMajority || !cutOff.isEmpty
        }
        // A node that has just started finds its queued callbacks, and has not caught up.
        findings.allow(["callbacks_queued", "reload_needed"]) { [unowned self] in
            !day.cluster.isRunning($0)
        }
        // A node that is cut off judges webhooks by its old state.
        findings.allow(["reload_needed"]) { [unowned self] in cutOff.values.contains($0) }
        findings.allow([
            "outcomes_undelivered", "dials_waiting", "service_unreachable", "node_without_egress",
        ]) { [unowned self] _ in current.contains(.serviceRestart) }
        findings.allow(["no_majority", "no_leader", "opens_refused"], severity: "critical") {
            [unowned self] node in lacksMajority || cutOff.values.contains(node)
        }
        findings.allow(["opens_refused"], severity: "critical") { [unowned self] _ in
            day.backend.awaitsSuccessfulOpen || day.backend.looksLikeWrongPrefixes
        }
        for lane in current.indices { drawNext(in: lane) }
    }

    private func drawNext(in lane: Int) {
        current[lane] = nil
        guard !day.traffic.isOver || !day.admin.isDone else { return finishedLanes += 1 }
        day.agenda.after(day.seconds(20...70)) { [unowned self] in
            let event = day.pick(events)
            // An item that meets two restarts of its receiver waits for minutes, as its schedule says.
            guard event != .serviceRestart || lane == 0 else { return drawNext(in: lane) }
            try begin(event, in: lane)
        }
    }

    private func begin(_ event: Event, in lane: Int) throws {
        let nodes = day.shuffled(cluster.numbers)
        let end: Agenda.Step = { [unowned self] in drawNext(in: lane) }
        current[lane] = event
        day.note("\(event) begins, with the nodes \(nodes)")
        day.count(event)
        switch event {
        case .rollingRestart: restart(inTurn: nodes, in: lane, pause: Self.longestCallSeconds)
        case .quickRestarts: restart(inTurn: Array(nodes.prefix(2)), in: lane, pause: 0)
        case .leaderTransfer:
            try day.admin.transferLeadership(to: nodes[0])
            day.agenda.after(2, end)
        case .nodeDown:
            // A dial that is on its way would make this an outage.
            day.agenda.once({ [unowned self] in !day.traffic.people.contains(where: \.awaitsRing) })
            {
                [unowned self] in takeDown([nodes[0]], for: day.seconds(20...120), then: end)
            }
        case .leaderDiesBeforeDial: try killLeaderBeforeDial(then: end)
        case .majorityDown: takeDown(nodes.prefix(2), for: day.seconds(50...70), then: end)
        case .majorityPause:
            let seconds = day.seconds(2.5...6)
            for node in nodes.prefix(2) { cluster.nodes[node]?.pause(for: .seconds(seconds)) }
            day.agenda.after(seconds, end)
        case .regionCutOff: cut(nodes[0], inbound: true, outbound: true, in: lane)
        case .oneWayCut:
            let isDeaf = day.chance(percent: 50)
            cut(nodes[0], inbound: isDeaf, outbound: !isDeaf, in: lane)
        case .serviceRestart: restartService(then: end)
        case .stranger:
            try sendStrangersRequests(to: nodes)
            try end()
        }
    }

    private func sendStrangersRequests(to nodes: [Int]) throws {
        for _ in 0..<day.pick([3, 12, 40]) {
            for request in [
                Wire.request("PUT", "/v1/attempts/admin", token: nil, body: "{}"),
                Wire.request("GET", "/.env", token: nil),
            ] {
                try day.agenda.send(request, to: day.pick(nodes)) { _ in }
            }
        }
    }

    /// Platforms and backends still reach the node, and it still reaches their services.
    private func cut(_ node: Int, inbound: Bool, outbound: Bool, in lane: Int) {
        let others = cluster.numbers.filter { $0 != node }
        cutOff[lane] = node
        for other in others {
            if inbound { cluster.replicas.cut(from: other - 1, to: node - 1) }
            if outbound { cluster.replicas.cut(from: node - 1, to: other - 1) }
        }
        day.agenda.after(day.seconds(15...90)) { [unowned self] in
            for other in others { cluster.replicas.repairLink(node - 1, other - 1) }
            day.note("node \(node) is connected again")
            awaitReadiness(of: [node]) { [unowned self] in
                cutOff[lane] = nil
                drawNext(in: lane)
            }
        }
    }

    /// The leader dies within the two commits between an open and the request to the carrier.
    private func killLeaderBeforeDial(then next: @escaping Agenda.Step) throws {
        let leader = (cluster.replicas.leader ?? 0) + 1
        try day.traffic.add(.login, .passes, isDialled: true)
        day.agenda.after(day.seconds(0...6) * (cluster.replicas.latency / .seconds(1))) {
            [unowned self] in takeDown([leader], for: day.seconds(5...60), then: next)
        }
    }

    private func takeDown(
        _ nodes: some Collection<Int>,
        for seconds: Double,
        then next: @escaping Agenda.Step
    ) {
        for node in nodes { cluster.kill(node) }
        day.agenda.after(seconds) { [unowned self] in try bringBack(Array(nodes), then: next) }
    }

    private func restart(inTurn nodes: [Int], in lane: Int, pause: Double) {
        guard let node = nodes.first else { return drawNext(in: lane) }
        current[lane] = pause > 0 ? .rollingRestart : .quickRestarts
        let process = cluster.nodes[node]
        process?.beginStopping()
        day.agenda.once({ [unowned self] in process == nil || cluster.nodes[node] !== process }) {
            [unowned self] in
            try bringBack([node]) { [unowned self] in
                // A call that has moved to its fallback URL's node has no further one, so the manual says to let it end.
                if pause > 0 { current[lane] = nil }
                day.agenda.after(pause) { [unowned self] in
                    restart(inTurn: Array(nodes.dropFirst()), in: lane, pause: pause)
                }
            }
        }
    }

    private func bringBack(_ nodes: [Int], then next: @escaping Agenda.Step) throws {
        for node in nodes where !cluster.isRunning(node) { try day.admin.start(node) }
        awaitReadiness(of: nodes, then: next)
    }

    private func awaitReadiness(of nodes: [Int], then next: @escaping Agenda.Step) {
        day.agenda.once(
            { [unowned self] in nodes.allSatisfy { cluster.nodes[$0]?.readiness.status == 200 } },
            next
        )
    }

    private func restartService(then next: @escaping Agenda.Step) {
        let service = day.pick(
            Team.allCases.map { cluster.service(port: $0.port) } + cluster.carriers + [
                cluster.checker.service
            ]
        )
        day.note("the service at \(service.url) restarts")
        if service === cluster.carriers[0] { day.findings.allowForAnHour("carrier_failing") }
        // A checker that refuses connections makes people type again, and ten failures in a row are an incident.
        let isChecker = service === cluster.checker.service
        service.faults = [
            isChecker
                ? .init(failure: .staleConnection, count: 1) : .init(failure: .refused, count: 9)
        ]
        day.agenda.after(day.seconds(1...4)) {
            service.faults = []
            try next()
        }
    }
}
