@testable import TestSupport
import FoundationEssentials
import Glibc
import HTTP
import Testing

extension ClusterTests {
    @Suite("monitoring")
    struct Monitoring {
        @Test("the gauges and the log follow the loss of the majority")
        func readiness() throws {
            try withCluster { cluster in
                try eventually("node 3 is ready") { try cluster.gauge("verdict_ready", at: 3) == 1 }
                for node in [1, 2] { cluster.kill(node) }
                try cluster.awaitLog("this node cannot commit", at: 3)
                #expect(try cluster.gauge("verdict_ready", at: 3) == 0)
                #expect(try cluster.gauge("verdict_routable", at: 3) == 1)
                #expect(try cluster.gauge("verdict_cluster_nodes", at: 3) == 3)
                try cluster.start(1)
                try cluster.awaitLog("this node can commit again", at: 3)
            }
        }

        @Test("no counter falls when the node restarts within its process")
        func rebuild() throws {
            try withCluster { cluster in
                try cluster.begin("va_1", at: 3)
                try cluster.report("va_1", #"{"event":"cancel"}"#, at: 3)
                let before = try cluster.samples(at: 3).filter {
                    $0.key.contains(/_(total|bucket|sum|count|start_time_seconds)\b/)
                }
                #expect(before["verdict_attempts_opened_total"] == 1)
                let rebuild = ["rebuild", "3", "--cluster", cluster.clusterFile]
                try eventually("node 3 rebuilds") { try cluster.command(rebuild).status == 0 }
                try cluster.awaitLog("restarting from", at: 3)
                let after = try eventually("node 3 serves again") { try cluster.samples(at: 3) }
                #expect(before.filter { after[$0.key, default: -1] < $0.value } == [:])
                #expect(after["verdict_attempts_opened_total"] == 1)
                let started = "process_start_time_seconds"
                #expect(after[started] == before[started])
            }
        }

        @Test("the process metrics describe the node's process")
        func process() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let begun = Date().timeIntervalSince1970.rounded(.down)
                try cluster.start(1, descriptors: 900)
                try cluster.awaitReady()
                let connections = try (0..<200).map { _ in
                    try Connection(port: cluster.httpPort(1))
                }
                let samples = try cluster.samples(at: 1)
                func value(_ name: String) throws -> Double {
                    try #require(samples["process_" + name])
                }
                #expect(try (200..<300).contains(value("open_fds")))
                #expect(try value("max_fds") == 900)
                #expect(try value("cpu_seconds_total") > 0)
                #expect(try value("resident_memory_bytes") > 1e6)
                #expect(try value("virtual_memory_bytes") > value("resident_memory_bytes"))
                let now = Date().timeIntervalSince1970
                #expect(try (begun...now).contains(value("start_time_seconds")))
                withExtendedLifetime(connections) {}
            }
        }

        @Test("verdict status names the node and the settings that differ")
        func drift() throws {
            try withCluster { cluster in
                let status = ["status", "--timeout", "10", "--cluster", cluster.clusterFile]
                #expect(try !cluster.command(status).output.contains("differs"))
                try cluster.edit(cluster.configuration(of: 3)) {
                    $0.replacingFirst("https://bank.example/", with: "https://shop.example/")
                }
                try cluster.edit(cluster.secretsFile) {
                    $0.replacingFirst(cluster.document.tokens.ingest, with: "another-ingest-token")
                }
                try cluster.start(3)
                try cluster.signal(2, SIGHUP)
                try cluster.awaitReady()
                try cluster.awaitLog("reloaded", at: 2)
                let lines = try cluster.command(status).output.split(separator: "\n")
                #expect(
                    lines.filter { $0.contains("differs") }.map { $0.prefix { $0 != ";" } } == [
                        "node 1: its configuration differs from other nodes' in secrets.tokens.ingest",
                        "node 3: its configuration differs from other nodes' in allowed_targets",
                    ]
                )
                let json = try cluster.command(status + ["--json"]).output
                #expect(json.contains(#""configuration_differs":["allowed_targets"]"#))
            }
        }

        @Test("a node serves every metric and label value that the examples and the manual name")
        func examples() throws {
            try withCluster(starts: false) { cluster in
                _ = try cluster.startWithEveryMetric()
                let page = try cluster.get("/metrics", at: 1, token: nil).text
                let series = Array(try cluster.samples(at: 1).keys)
                let root = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
                for (file, fewest) in [
                    ("cluster/examples/prometheus/alerts.yml", 11),
                    ("cluster/examples/grafana/verdict.json", 11),
                    ("docs/operate/troubleshoot-calls.md", 3),
                    ("docs/operate/troubleshoot-nodes.md", 8),
                ] {
                    let text = try cluster.text("\(root)/\(file)").replacing("\\\"", with: "\"")
                    let uses = text.matches(of: /\b((?:verdict|process)_\w+)(\{[^}]*\})?/)
                    #expect(uses.count >= fewest, "\(file)")
                    for use in uses {
                        let own = series.filter { $0.hasPrefix(use.1 + "{") }
                        #expect(
                            !own.isEmpty || page.contains("# TYPE \(use.1) ")
                                || series.contains(String(use.1)),
                            "\(file): \(use.1)"
                        )
                        // Prometheus adds `job`, and Grafana fills in `$` variables.
                        for label in (use.2 ?? "").matches(of: /(\w+)="[^"$]*"/)
                        where label.1 != "job" {
                            #expect(own.contains { $0.contains(label.0) }, "\(file): \(use.0)")
                        }
                    }
                }
            }
        }
    }
}

extension LocalCluster {
    /// A node's metrics, by name and labels.
    fileprivate func samples(at node: Int) throws -> [String: Double] {
        var samples: [String: Double] = [:]
        for line in try get("/metrics", at: node, token: nil).text.split(separator: "\n") {
            guard !line.hasPrefix("#"), let space = line.lastIndex(of: " ") else { continue }
            samples[String(line[..<space])] = Double(line[space...].dropFirst())
        }
        return samples
    }
}
