@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Raft
import Replica

/// Draws what happens to nodes, links and services; on some days two events overlap.
final class DayWorld {
    enum Event: CaseIterable {
        case rollingRestart, leaderTransfer, nodeDown, majorityPause, serviceRestart, stranger
        case quickRestarts, leaderDiesBeforeDial, regionCutOff, oneWayCut, majorityDown
        case regionIsolated, failoverTargetDies, flippedBit, slowReads, fullDisk

        /// `DayPlan` draws these.
        static let hard: [Event] = [
            .regionIsolated, .failoverTargetDies, .flippedBit, .slowReads, .fullDisk,
        ]

        /// The manual promises safety to a call that meets it, but not success.
        var isOutage: Bool {
            [
                .quickRestarts, .leaderDiesBeforeDial, .regionCutOff, .oneWayCut, .majorityDown,
                .regionIsolated, .failoverTargetDies,
            ].contains(self)
        }

        var isStorageFault: Bool { [.flippedBit, .slowReads, .fullDisk].contains(self) }

        /// The node that it hits may not count towards a majority.
        var takesVoter: Bool {
            ![.leaderTransfer, .serviceRestart, .stranger, .slowReads].contains(self)
        }
    }

    static let overlap = "two events overlap"
    static let longestCallSeconds = 40.0
    private static let overlapPercent = 35
    /// A response can be so old when its client sees it.
    private static let responseAge = Duration.milliseconds(50)

    private unowned let day: Day
    private let events: [Event]
    /// Each lane plays one event at a time.
    private var current: [Event?] {
        willSet { day.findings.noteCauses() }
        didSet { followOutage() }
    }
    private var finishedLanes = 0
    /// A lane also counts between the steps of a rolling restart.
    private var busyLanes: Set<Int> = []
    /// No event begins, because the operator works on a node or is about to.
    private var isReserved = false
    private(set) lazy var storage = StorageFaults(day)
    /// The nodes that cannot exchange messages with a majority, by the lane that cut them off.
    private var cutOff: [Int: Int] = [:] { willSet { day.findings.noteCauses() } }
    private var outages = Spans()
    private var cluster: VirtualCluster { day.cluster }

    init(_ day: Day) {
        self.day = day
        events =
            day.some(of: Event.allCases.filter { !Event.hard.contains($0) }) + day.plan.hardEvents
        current = day.chance(percent: Self.overlapPercent) ? [nil, nil] : [nil]
    }

    var isDone: Bool { finishedLanes == current.count }
    var lacksNode: Bool { nodeEvents > 0 || day.admin.maintenance.subject != nil }

    func hadOutage(during span: ClosedRange<Double>) -> Bool { outages.overlap(span) }

    /// Whether `observer` has had the time to see the connection of `node` close.
    func hasSeenDeath(of node: Int, from observer: Int) -> Bool {
        guard !cluster.isRunning(node), let end = cluster.endedAt[node] else { return false }
        return end.advanced(by: Self.responseAge) < cluster.replicas.now
            && cluster.passesProbes(between: node, observer)
    }

    /// Holds further events back until `release`, and goes on once those in progress have ended.
    func reserve(then next: @escaping Agenda.Step) {
        isReserved = true
        day.agenda.once({ [unowned self] in busyLanes.isEmpty }) { [unowned self] in
            day.agenda.after(Self.longestCallSeconds, next)
        }
    }

    func release() {
        // A call that has moved to its fallback URL's node has no further one.
        day.agenda.after(Self.longestCallSeconds) { [unowned self] in isReserved = false }
    }

    /// As `systemctl stop` does.
    func stop(_ node: Int, then next: @escaping Agenda.Step) {
        let process = cluster.nodes[node]
        process?.beginStopping()
        day.agenda.once(
            { [unowned self] in process == nil || cluster.nodes[node] !== process },
            next
        )
    }

    private var nodeEvents: Int { current.count { $0?.takesVoter == true } }
    private var isOutage: Bool { nodeEvents > 1 || current.contains { $0?.isOutage == true } }
    var lacksMajority: Bool {
        nodeEvents > 1 || current.contains(.majorityPause) || current.contains(.majorityDown)
            || current.contains(.failoverTargetDies)
    }

    /// A leader stays, but is held up: it reads slowly, or a full disk and another fault leave no majority that writes.
    var leaderIsHeldUp: Bool {
        nodeEvents > 1 && current.contains(.fullDisk) || storage.leaderReadsSlowly
    }

    private func followOutage() {
        outages.follow(isOutage, at: day.agenda.now)
        if nodeEvents > 1 { day.count(Self.overlap) }
    }

    func start() {
        let findings = day.findings
        findings.allow(["node_unreachable", "link_broken", "node_behind", "no_leader"]) {
            [unowned self] _ in
            current.contains { $0?.takesVoter == true && $0?.isStorageFault == false }
        }
        findings.allow(["no_leader", "node_behind"]) { [unowned self] _ in lacksMajority }
        findings.allow(["no_leader"]) { [unowned self] _ in current.contains(.leaderTransfer) }
        findings.allow(["callbacks_queued", "dials_waiting"]) { [unowned self] _ in
            lacksMajority || !cutOff.isEmpty
        }
        // A node that has just started finds its queued callbacks, and has not caught up.
        findings.allowAboutNode(["callbacks_queued"]) { [unowned self] in !cluster.isRunning($0) }
        findings.allow(["reload_needed"]) { [unowned self] in !cluster.isRunning($0) }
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
        storage.start()
        for lane in current.indices { drawNext(in: lane) }
    }

    private func drawNext(in lane: Int) {
        current[lane] = nil
        busyLanes.remove(lane)
        guard !day.traffic.isOver || !day.admin.isDone else { return finishedLanes += 1 }
        day.agenda.after(day.seconds(20...70)) { [unowned self] in
            guard !isReserved else { return drawNext(in: lane) }
            let event = day.pick(events)
            // An item that meets two restarts of its receiver waits for minutes, as its schedule says.
            guard event != .serviceRestart || lane == 0 else { return drawNext(in: lane) }
            try begin(event, in: lane)
        }
    }

    private func begin(_ event: Event, in lane: Int) throws {
        let nodes = day.shuffled(cluster.numbers)
        let end: Agenda.Step = { [unowned self] in drawNext(in: lane) }
        guard !event.isStorageFault || storage.canPlay(event, at: nodes[0]) else {
            return try end()
        }
        current[lane] = event
        busyLanes.insert(lane)
        day.note("\(event) begins, with the nodes \(nodes)")
        if !event.isStorageFault { day.count(event) }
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
        case .regionIsolated: isolate(nodes[0], in: lane)
        case .failoverTargetDies: killFailoverTarget(of: nodes[0], in: lane)
        case .flippedBit, .slowReads, .fullDisk: try storage.play(event, at: nodes[0], then: end)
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
        cutLinks(of: node, inbound: inbound, outbound: outbound, in: lane)
        day.agenda.after(day.seconds(15...90)) { [unowned self] in reconnect(node, in: lane) }
    }

    private func cutLinks(of node: Int, inbound: Bool, outbound: Bool, in lane: Int) {
        cutOff[lane] = node
        for other in cluster.numbers where other != node {
            if inbound { cluster.replicas.cut(from: other - 1, to: node - 1) }
            if outbound { cluster.replicas.cut(from: node - 1, to: other - 1) }
        }
    }

    /// Unlike `cut`, this also stops the nodes' probes and their attempts to connect.
    private func isolate(_ node: Int, in lane: Int) {
        cutOff[lane] = node
        cluster.isolate(node)
        day.agenda.after(day.seconds(15...90)) { [unowned self] in
            cluster.endIsolation(of: node)
            reconnect(node, in: lane)
        }
    }

    private func reconnect(_ node: Int, in lane: Int, alsoAwaiting others: [Int] = []) {
        for other in cluster.numbers
        where other != node && cluster.passesProbes(between: node, other) {
            cluster.replicas.repairLink(node - 1, other - 1)
        }
        day.note("node \(node) is connected again")
        awaitReadiness(of: [node] + others) { [unowned self] in
            cutOff[lane] = nil
            drawNext(in: lane)
        }
    }

    /// A node that nobody hears sends its callers to another one, which dies meanwhile.
    private func killFailoverTarget(of node: Int, in lane: Int) {
        cutLinks(of: node, inbound: false, outbound: true, in: lane)
        let target = cluster.numbers.filter { $0 != node }[0]
        day.agenda.after(3) { [unowned self] in
            for _ in 0..<20 { try day.traffic.add(.login, .passes, isDialled: false) }
        }
        day.agenda.after(day.seconds(9...14)) { [unowned self] in
            cluster.kill(target)
            day.agenda.after(day.seconds(5...20)) { [unowned self] in
                if !cluster.isRunning(target) { try day.admin.start(target) }
                reconnect(node, in: lane, alsoAwaiting: [target])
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
        stop(node) { [unowned self] in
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
