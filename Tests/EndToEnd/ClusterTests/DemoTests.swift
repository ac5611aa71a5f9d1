@testable import TestSupport
import Glibc
import Providers
import Testing

extension ClusterTests {
    @Suite("the demo")
    struct Demo {
        private static let outcomes = [
            "an ordinary call": "verified", "a wrong code first": "verified",
            "three wrong codes": "rejected (wrong_code)",
            "hangs up": "abandoned (hung_up)", "busy line": "unreachable (busy)",
            "keys never arrive": "abandoned (no_input)",
            "nobody answers": "unreachable (no_answer)",
            "busy line, then redialled": "verified", "reports fraud": "rejected (fraud)",
            "retries at other nodes": "verified", "reordered callbacks": "verified",
            "late callbacks": "verified", "second caller turned away": "verified",
            "contradicting report": "verified",
        ]
        /// What the timeline must show, or a line would prove nothing.
        private static let evidence: [String: @Sendable (TimelineDocument.Entry) -> Bool] = [
            "a wrong code first": { $0.code == "wrong" },
            "retries at other nodes": { $0.repeats ?? 0 > 0 },
            "reordered callbacks": { $0.disposition == "stale" },
            "late callbacks": { $0.event == "ringing" && $0.disposition == "late" },
            "second caller turned away": { $0.turned_away == true },
            "contradicting report": { $0.disposition == "contradicted" },
        ]

        /// The columns of the attempts' lines: ID, platform, flow, region, scenario and outcome.
        private func rows(_ output: String) -> [[String]] {
            output.split(separator: "\n").filter { $0.hasPrefix("va_") }
                .map { $0.split(separator: /\ {2,}/).map(String.init) }.filter { $0.count == 6 }
        }

        /// The demo never stops by itself here, so a disturbed attempt is made up for by a later one.
        private func awaitRows(
            _ what: String,
            of demo: Child,
            _ isDone: ([[String]]) throws -> Bool
        ) throws {
            var seen = 0
            try eventually(what, within: .seconds(120)) { () throws -> Bool in
                let output = demo.output
                defer { seen = output.utf8.count }
                return try output.utf8.count > seen && isDone(rows(output))
            }
        }

        @Test("it plays every scenario, outlasts the loss of a majority, and stops at SIGINT")
        func scenariosAndFaults() throws {
            try withCluster(starts: false) { cluster in
                for node in cluster.numbers {
                    try cluster.edit(cluster.configuration(of: node)) {
                        $0.replacing(/kind: "\w+"/) { "\($0.output), grace: 4" }
                    }
                    try cluster.start(node)
                }
                try cluster.awaitReady()
                let path = "\(cluster.directory)/demo"
                let demo = try Child(
                    ["demo", "--dir", cluster.directory, "--rate", "10"],
                    output: path + ".out",
                    errors: path + ".err"
                )
                defer { demo.end() }
                for (scenario, outcome) in Self.outcomes.sorted(by: <) {
                    try awaitRows("\(scenario): \(outcome)", of: demo) { rows in
                        guard let row = rows.last(where: { $0[4] == scenario && $0[5] == outcome })
                        else { return false }
                        guard let isEvidence = Self.evidence[scenario] else { return true }
                        let timeline = try? cluster.timeline(row[0], at: 1)
                        return timeline?.entries.contains(where: isEvidence) ?? false
                    }
                }
                try awaitRows("all platforms, flows and regions verify", of: demo) { rows in
                    let verified = rows.filter { $0[5] == "verified" }
                    return (1...3).map { column in Set(verified.map { $0[column] }).count }
                        == [providerNames.count, 5, 3]
                }
                #expect(demo.output.contains("\(cluster.document.nodes[0].http)/console/"))
                #expect(!demo.output.contains(cluster.document.tokens.read))
                let summary = ["summary", "--cluster", cluster.clusterFile]
                for since in ["1h", "2020-01-31", "2020-01-31T08:00:00+01:00"] {
                    let table = try cluster.command(summary + ["--by", "cause", "--since", since])
                        .output
                    #expect(
                        table.contains(/no_input +\d+ +0 +(?!0\.0)\d/)
                            && table.contains(/total .* 100.0%\s+period:/),
                        "\(table)"
                    )
                }
                for words in [["--since", "2020-02-31"], ["--until", "1y"], ["--by", "subject"]] {
                    let run = try cluster.command(summary + words)
                    #expect(run.status == 2 && run.errors.contains(words[0]), "\(run)")
                }
                let counted = try cluster.numbers.map { try cluster.get("/metrics", at: $0).text }
                    .joined()
                #expect(
                    counted.contains(#"cause="busy"} 0"#)
                        && counted.contains(/cause="busy"\} [1-9]/)
                )

                cluster.kill(1)
                cluster.kill(2)
                let before = rows(demo.output).count
                try awaitRows("an open fails", of: demo) { rows in
                    rows.dropFirst(before).contains {
                        $0[5] == "not opened: no majority is reachable"
                    }
                }
                let during = rows(demo.output).count
                try cluster.start(2)
                try awaitRows("calls for the dead node's region verify", of: demo) { rows in
                    rows.dropFirst(during).contains { $0[3] == "us-east" && $0[5] == "verified" }
                }
                demo.send(SIGINT)
                #expect(try demo.exitStatus(within: .seconds(60)) == 0)
                #expect(demo.errors.isEmpty, "\(demo.errors)")
                let attempts = rows(demo.output).map { $0[0] }
                #expect(Set(attempts).count == attempts.count)
            }
        }

        @Test("it ends after --seconds even without nodes, and bad input names its cause")
        func secondsAndBadInput() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let demo = ["demo", "--dir", cluster.directory]
                let run = try cluster.command(demo + ["--seconds", "1"])
                #expect(run.status == 0 && rows(run.output).count == 1, "\(run)")
                for words in [["--rate", "0"], ["--seconds", "x"], ["--seed", "1.5"]] {
                    let run = try cluster.command(demo + words)
                    #expect(run.status == 2 && run.errors.contains(words[0]), "\(run)")
                }
            }
        }
    }
}
