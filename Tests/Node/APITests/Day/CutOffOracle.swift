@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Raft
import Verification

/// Watches the nodes that lack a majority, and asks them for periods of the feed.
///
/// It goes by the links that the day has cut, not by what a node believes.
final class CutOffOracle {
    private struct Page: Decodable {
        let items: [Backend.Item]
        let cursor: Int?
    }

    /// What a node without a majority has answered with 200; the times are in milliseconds.
    private struct Reading {
        let target: String
        let since: UInt64
        let until: UInt64?
        let page: Page
    }

    /// By then a node knows, even if it has just started.
    private static let noticeSeconds = 9.0
    /// Enough for a write to the intake.
    private static let answerSeconds = 1.0

    private unowned let day: Day
    private var random: SeededGenerator
    /// The processes that reach no majority, and since when.
    private var alone: [Int: (process: VirtualNode, since: Double)] = [:]
    private var readings: [Reading] = []
    private var isStopped = false
    private var cluster: VirtualCluster { day.cluster }

    init(_ day: Day, seed: UInt64) {
        self.day = day
        random = SeededGenerator(seed: seed)
    }

    func start() {
        guard !isStopped else { return }
        day.agenda.after(1) { [unowned self] in
            for node in cluster.numbers { try watch(node) }
            start()
        }
    }

    private func watch(_ node: Int) throws {
        guard let process = cluster.nodes[node], !process.isPaused, !reachesMajority(node) else {
            return alone[node] = nil
        }
        if alone[node]?.process !== process { alone[node] = (process, day.agenda.now) }
        let seconds = day.agenda.now - (alone[node]?.since ?? 0)
        if seconds > Self.noticeSeconds + Self.answerSeconds,
            cluster.replicas.members[node - 1].readTime == .zero
        {
            // Platforms have no token, and their calls are held.
            let waiting = day.agenda.requests(waitingAt: node, forOver: Self.answerSeconds)
                .filter { $0.contains("Authorization: Bearer") }
            day.expect(
                waiting.isEmpty,
                .cutOffNodeIsPrompt,
                "node \(node) holds \(waiting[0].prefix { $0 != "\r\n" })"
            )
        }
        if random.chance(percent: 30) { try readPeriod(at: node) }
    }

    private func reachesMajority(_ node: Int) -> Bool {
        let reached = cluster.numbers.count {
            $0 == node || cluster.isRunning($0) && cluster.replicas.canConnect(node - 1, $0 - 1)
        }
        return 2 * reached > cluster.numbers.count
    }

    private func readPeriod(at node: Int) throws {
        let now = cluster.replicas.wall(node - 1).milliseconds
        let end = now - UInt64(random.below(60_000))
        let (since, until) = random.chance(percent: 50) ? (end - 60_000, end) : (end, nil)
        let target =
            "/v1/feed?limit=1000&since=\(RFC3339.string(milliseconds: since))"
            + (until.map { "&until=\(RFC3339.string(milliseconds: $0))" } ?? "")
        let request = Wire.request("GET", target, token: cluster.document.tokens.read)
        try day.agenda.send(request, to: node) { [unowned self] response in
            guard let response, response.status == 200 else { return }
            let page: Page = try cluster.decode(response)
            readings.append(Reading(target: target, since: since, until: until, page: page))
        }
    }

    /// A period must be whole, and a cursor must lead to no outcome from before `since`.
    func judge(_ outcomes: [String: [Backend.Item]]) {
        isStopped = true
        let feed = outcomes.values.joined().sorted { $0.sequence < $1.sequence }.map {
            (sequence: $0.sequence, time: RFC3339.parse($0.decided_at ?? "") ?? 0)
        }
        for reading in readings {
            let expected = feed.filter {
                (reading.since..<(reading.until ?? .max)).contains($0.time)
            }
            var read = reading.page.items.map(\.sequence)
            if reading.until == nil {
                read += feed.map(\.sequence).filter { $0 > reading.page.cursor ?? -1 }
            }
            day.expect(
                read == expected.map(\.sequence),
                .cutOffNodeIsWhole,
                "\(reading.target) led to \(read.count) outcomes, not \(expected.count)"
            )
        }
    }
}
