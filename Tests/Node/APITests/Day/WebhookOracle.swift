@testable import TestSupport
import HTTP
import Raft
import Replica

/// Plays the receivers, and compares what they get with the settings of whichever node led.
final class WebhookOracle {
    /// Covers an election or a pause, and the first retry.
    static let deliverySeconds = 15.0

    private unowned let day: Day
    /// The first arrival of each attempt's outcome.
    private var arrivals: [Team: [String: Double]] = [:]
    private var periods: [(start: Double, end: Double, settings: DaySettings)] = []
    private var leader = 0

    init(_ day: Day) { self.day = day }

    func start() {
        for team in Team.allCases {
            day.cluster.service(port: team.port).handle = { [unowned self] request in
                request.answer(200)
                let attempt = request.text.part(after: #""attempt":""#, before: "\"") ?? ""
                if arrivals[team]?[attempt] == nil {
                    arrivals[team, default: [:]][attempt] = day.agenda.now
                }
            }
        }
        followLeader()
        day.agenda.every(0.25) { [unowned self] in followLeader() }
    }

    private func followLeader() {
        let leaders = day.cluster.numbers.filter {
            day.cluster.nodes[$0]?.process.replica.isCurrentLeader == true
        }
        guard let node = leaders.first, let settings = day.admin.loaded[node] else { return }
        if node != leader { day.note("node \(node) leads") }
        leader = node
        guard settings != periods.last?.settings else { return }
        if !periods.isEmpty { periods[periods.count - 1].end = day.agenda.now }
        periods.append((day.agenda.now, .infinity, settings))
    }

    func judge(_ outcomes: [String: [Backend.Item]]) {
        for outcome in outcomes.values.joined().sorted(by: { $0.attempt < $1.attempt }) {
            guard let flow = DayFlow(rawValue: outcome.flow),
                let date = outcome.decided_at.flatMap({ RFC3339.parse($0) })
            else {
                return day.expect(false, "an outcome has its flow and time", "\(outcome)")
            }
            let decidedAt = Double(date - Cluster.startOfTime) / 1000
            for team in Team.allCases {
                judge(outcome.attempt, of: flow, decidedAt: decidedAt, for: team)
            }
        }
    }

    private func judge(_ attempt: String, of flow: DayFlow, decidedAt: Double, for team: Team) {
        // An outcome of a new flow waits for a leader that knows the flow.
        let later = periods.filter {
            $0.end >= decidedAt && (flow != .fresh || $0.settings.flows.contains(flow))
        }
        let lasting = later.first {
            flow != .fresh || $0.end - max($0.start, decidedAt) > Self.deliverySeconds
        }
        let due = max(decidedAt, lasting?.start ?? 0) + Self.deliverySeconds
        let choices = later.filter { $0.start <= due }.map { $0.settings.sends(flow, to: team) }
        let arrival = arrivals[team]?[attempt]
        let detail =
            "\(attempt) of \(flow), decided at \(decidedAt) s, reached \(team) \(arrival.map { "at \($0) s" } ?? "never")"
        if !choices.contains(true) {
            day.expect(
                arrival == nil,
                "a webhook gets nothing that the leader's settings withhold",
                detail
            )
        } else if !choices.contains(false) {
            day.expect(
                arrival ?? .infinity <= due,
                "a webhook promptly gets what the leader's settings allow",
                detail
            )
        }
    }
}
