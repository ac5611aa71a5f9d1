@testable import TestSupport
import HTTP

/// Draws what happens to nodes and services, one event at a time.
final class DayWorld {
    private enum Event: CaseIterable {
        case rollingRestart, leaderTransfer, nodeDown, majorityPause, serviceRestart, stranger
    }

    private static let longestCallSeconds = 40.0

    private(set) var isDone = false
    private unowned let day: Day
    private let events: [Event]
    private var current: Event? { willSet { day.findings.noteCauses() } }
    private var cluster: VirtualCluster { day.cluster }

    init(_ day: Day) {
        self.day = day
        events = day.some(of: Event.allCases)
    }

    func start() {
        let ofMissingNode = ["node_unreachable", "link_broken", "node_behind", "no_leader"]
        allow(ofMissingNode, during: [.rollingRestart, .nodeDown, .majorityPause])
        allow(["no_leader"], during: [.leaderTransfer])
        allow(["callbacks_queued", "dials_waiting"], during: [.majorityPause])
        allow(
            [
                "outcomes_undelivered", "dials_waiting", "service_unreachable",
                "node_without_egress",
            ],
            during: [.serviceRestart]
        )
        day.findings.allow(["no_majority", "no_leader"], severity: "critical") { [unowned self] in
            current == .majorityPause
        }
        drawNext()
    }

    private func allow(_ codes: [String], during causes: [Event]) {
        day.findings.allow(codes) { [unowned self] in causes.contains { $0 == current } }
    }

    private func drawNext() {
        current = nil
        guard !day.traffic.isOver || !day.admin.isDone else { return isDone = true }
        day.agenda.after(day.seconds(20...70)) { [unowned self] in try begin(day.pick(events)) }
    }

    private func begin(_ event: Event) throws {
        let nodes = day.shuffled(cluster.numbers)
        current = event
        day.note("\(event) begins, with the nodes \(nodes)")
        switch event {
        case .rollingRestart: restart(inTurn: nodes)
        case .leaderTransfer:
            try day.admin.operate(
                "/v1/cluster/leader",
                body: #"{"node":\#(nodes[0]),"forward":true}"#
            )
            end(after: 2)
        case .nodeDown:
            takeDown(nodes[0])
        case .majorityPause:
            let seconds = day.seconds(2.5...6)
            for node in nodes.prefix(2) { cluster.nodes[node]?.pause(for: .seconds(seconds)) }
            end(after: seconds)
        case .serviceRestart: restartService()
        case .stranger:
            for _ in 0..<day.pick([3, 12, 40]) {
                for request in [
                    Wire.request("PUT", "/v1/attempts/admin", token: nil, body: "{}"),
                    Wire.request("GET", "/.env", token: nil),
                ] {
                    try day.agenda.send(request, to: day.pick(nodes)) { _ in }
                }
            }
            drawNext()
        }
    }

    private func end(after seconds: Double) {
        day.agenda.after(seconds) { [unowned self] in drawNext() }
    }

    /// A dial is lost if its leader dies just before sending it, so this waits until none is on its way.
    private func takeDown(_ node: Int) {
        day.agenda.once({ [unowned self] in !day.traffic.people.contains(where: \.awaitsRing) }) {
            [unowned self] in
            cluster.kill(node)
            day.agenda.after(day.seconds(20...120)) { [unowned self] in
                try bringBack(node) { [unowned self] in drawNext() }
            }
        }
    }

    private func restart(inTurn nodes: [Int]) {
        guard let node = nodes.first else { return drawNext() }
        current = .rollingRestart
        cluster.nodes[node]?.beginStopping()
        day.agenda.once({ [unowned self] in !cluster.isRunning(node) }) { [unowned self] in
            try bringBack(node) { [unowned self] in
                current = nil
                // A call that has moved to its fallback URL's node has no further one, so let it end.
                day.agenda.after(Self.longestCallSeconds) { [unowned self] in
                    restart(inTurn: Array(nodes.dropFirst()))
                }
            }
        }
    }

    private func bringBack(_ node: Int, then next: @escaping Agenda.Step) throws {
        try day.admin.start(node)
        day.agenda.once({ [unowned self] in cluster.nodes[node]?.readiness.status == 200 }, next)
    }

    private func restartService() {
        let service = day.pick(
            Team.allCases.map { cluster.service(port: $0.port) } + cluster.carriers + [
                cluster.checker.service
            ]
        )
        day.note("the service at \(service.url) restarts")
        // This warning describes the last hour.
        if service === cluster.carriers[0] { day.findings.allow(["carrier_failing"]) { true } }
        // A checker that refuses connections makes people type again, and ten failures in a row are an incident.
        let isChecker = service === cluster.checker.service
        service.faults = [
            isChecker
                ? .init(failure: .staleConnection, count: 1) : .init(failure: .refused, count: 9)
        ]
        day.agenda.after(day.seconds(1...4)) { [unowned self] in
            service.faults = []
            drawNext()
        }
    }
}
