@testable import TestSupport
@testable import VirtualNodes
import HTTP

/// Plays the receivers, and compares what they get with the settings of whichever node led.
final class WebhookOracle {
    /// A time in which a node led, and no node read other files.
    private struct Period {
        let leader: Int
        let loaded: [Int: DaySettings]
        let start: Double
        var end = Double.infinity

        /// Whether the team gets an outcome; `nil` if that waits for a leader that knows its flow.
        func sends(_ flow: DayFlow, to team: Team) -> Bool? {
            if loaded[leader]?.sends(flow, to: team) == true { return true }
            if loaded[leader]?.flows.contains(flow) == true { return false }
            return loaded.values.contains { $0.sends(flow, to: team) } ? nil : false
        }

        /// Whether the leader lacks the new flow and no node lists it any more, as if it had been taken back.
        var leaderMissesUnlistedFlow: Bool {
            loaded[leader]?.flows.contains(.fresh) == false
                && loaded.values.contains { $0.flows.contains(.fresh) }
                && sends(.fresh, to: .bank) == false
        }
    }

    /// Covers an election or a pause, and the first retry.
    static let deliverySeconds = 15.0

    private unowned let day: Day
    /// The first arrival of each attempt's outcome.
    private var arrivals: [Team: [String: Double]] = [:]
    /// By their start; those of a deposed leader and its successor overlap.
    private var periods: [Period] = []
    private var stalls = Spans()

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
        day.findings.allow(["webhook_dead_letters"]) { [unowned self] _ in
            periods.contains(where: \.leaderMissesUnlistedFlow)
        }
        followLeader()
        day.agenda.every(0.25) { [unowned self] in
            followLeader()
            stalls.follow(day.world.leaderIsHeldUp, at: day.agenda.now)
        }
        // A node can lead, deliver and step down between two samples.
        day.agenda.leadersChanged = { [unowned self] in followLeader() }
    }

    private func followLeader() {
        let leaders = day.cluster.leaders
        var led: [Int] = []
        for at in periods.indices where periods[at].end == .infinity {
            led.append(periods[at].leader)
            if !leaders.contains(periods[at].leader) || periods[at].loaded != day.admin.loaded {
                periods[at].end = day.agenda.now
            }
        }
        for node in leaders
        where !periods.contains(where: { $0.leader == node && $0.end == .infinity }) {
            if !led.contains(node) { day.note("node \(node) leads") }
            periods.append(Period(leader: node, loaded: day.admin.loaded, start: day.agenda.now))
        }
    }

    func judge(_ outcomes: [String: [Backend.Item]]) {
        for outcome in outcomes.values.joined().sorted(by: { $0.attempt < $1.attempt }) {
            guard let flow = DayFlow(rawValue: outcome.flow),
                let date = outcome.decided_at.flatMap({ RFC3339.parse($0) })
            else {
                return day.expect(false, .oneOutcome, "\(outcome)")
            }
            let decidedAt = Double(date - Cluster.startOfTime) / 1000
            for team in Team.allCases {
                judge(outcome.attempt, of: flow, decidedAt: decidedAt, for: team)
            }
        }
    }

    /// Only the bank lists the flows that a leader may lack, and no other outcome may become a dead letter.
    func judgeDeadLetters(_ outcomes: [String: [Backend.Item]]) throws {
        struct Status: Decodable {
            struct Webhook: Decodable { let name: String, dead_letter_sequences: [Int] }
            let webhooks: [Webhook]
        }
        let flows: [DayFlow] =
            periods.contains(where: \.leaderMissesUnlistedFlow) ? [.legacy, .fresh] : [.legacy]
        let unknown = outcomes.values.joined().filter { flows.map(\.rawValue).contains($0.flow) }
        let status: Status = try day.cluster.decode(day.cluster.get("/v1/webhooks", at: 1))
        for webhook in status.webhooks {
            let allowed = webhook.name == Team.bank.rawValue ? unknown.map(\.sequence) : []
            let isExpected = webhook.dead_letter_sequences.allSatisfy(allowed.contains)
            day.expect(isExpected, .webhookDelivers, "\(webhook)")
        }
    }

    /// When one leader has had the time for a delivery, in periods that follow each other without a gap.
    private func deadline(in periods: [Period], from decidedAt: Double) -> Double {
        var since: [Int: (start: Double, end: Double)] = [:]
        for period in periods {
            let earlier = since[period.leader].flatMap { $0.end == period.start ? $0.start : nil }
            let start = earlier ?? max(period.start, decidedAt)
            if period.end - start > Self.deliverySeconds { return start + Self.deliverySeconds }
            since[period.leader] = (start, period.end)
        }
        return .infinity
    }

    private func judge(_ attempt: String, of flow: DayFlow, decidedAt: Double, for team: Team) {
        let later = periods.filter { $0.end >= decidedAt && $0.sends(flow, to: team) != nil }
        let start = stalls.firstGap(of: Self.deliverySeconds, from: decidedAt)
        let due = deadline(in: later, from: start)
        let choices = later.filter { $0.start <= due }.compactMap { $0.sends(flow, to: team) }
        let arrival = arrivals[team]?[attempt]
        let detail =
            "\(attempt) of \(flow), decided at \(decidedAt) s, reached \(team) \(arrival.map { "at \($0) s" } ?? "never")"
        if !choices.contains(true) {
            day.expect(
                arrival == nil,
                .webhookWithholds,
                detail
            )
        } else if !choices.contains(false) {
            day.expect(
                arrival ?? .infinity <= due,
                .webhookDelivers,
                detail
            )
        }
    }
}
