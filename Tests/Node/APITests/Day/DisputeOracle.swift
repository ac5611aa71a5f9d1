@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Verification

/// Compares every node's stream of disputes with what the attempts themselves show.
struct DisputeOracle {
    private struct Attempt: Decodable {
        struct Dispute: Decodable {
            let index: Int
            let claimed: String
        }
        let disputes: [Dispute]?
    }

    static let draw = "an outcome is disputed"

    let day: Day

    func judge(attempts: some Collection<String>) throws {
        guard let start = try activationIndex() else { return }
        var expected: Set<String> = []
        var erased: Set<String> = []
        for id in attempts.sorted() {
            let response = try day.cluster.get("/v1/attempts/\(id)?consistency=local", at: 1)
            if response.text.contains(#""erased":true"#) { erased.insert(id) }
            for dispute in try (day.cluster.decode(response) as Attempt).disputes ?? []
            where dispute.index > start {
                expected.insert("\(id) \(dispute.claimed)")
            }
        }
        if !expected.isEmpty { day.count(Self.draw) }
        for node in day.cluster.numbers where day.cluster.isRunning(node) {
            let items = try day.cluster.items("disputes?limit=1000", at: node)
                .filter { !erased.contains($0.attempt) }.map { "\($0.attempt) \($0.claimed ?? "")" }
            day.expect(
                items.sorted() == expected.sorted(),
                .disputesAreStreamed,
                "node \(node) has \(items), and the attempts \(expected.sorted())"
            )
        }
    }

    /// `nil` if the day has not finished its upgrade.
    private func activationIndex() throws -> Int? {
        let marker = "feature_level=\(FeatureLevel.newest) index="
        return try day.cluster.document.nodes.compactMap {
            try day.cluster.log($0.node).part(after: marker, before: "\n").flatMap { Int($0) }
        }.first
    }
}
