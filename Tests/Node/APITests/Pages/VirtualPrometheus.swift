@testable import TestSupport
@testable import VirtualNodes
import Client
import FoundationEssentials
import HTTP
import Testing

/// Scrapes a virtual cluster as the shipped `prometheus.yml` does, and has `promtool` apply the shipped rules.
final class VirtualPrometheus {
    /// A critical alert that has fired without a break, in seconds of the cluster's time.
    struct Page {
        let alert: String
        let start: Double
        var end: Double
    }

    static let intervalSeconds = 15.0
    /// Both are relative to the repository's root, where the tests run.
    private static let rules = "cluster/examples/prometheus/alerts.yml"
    private static let promtool = "Tests/promtool"
    private static let startTime = "process_start_time_seconds"
    /// The first processes stand for nodes that have run for a long time.
    private static let firstUptimeSeconds = 86_400.0

    private(set) var criticalFindings: Set<String> = []
    private let cluster: VirtualCluster
    private let start: Double
    /// Those that a critical alert may read; promtool is slow with all.
    private let metricNames: Set<Substring>
    /// Whether a series has one of those names; every scrape repeats the same series.
    private var readSeries: [String: Bool] = [:]
    /// By node and scrape: the samples that are not 0, or `nil` if the node was down.
    private var scrapes: [Int: [[String: String]?]] = [:]

    init(_ cluster: VirtualCluster, _ agenda: Agenda) throws {
        self.cluster = cluster
        let rules = try String(contentsOfFile: Self.rules, encoding: .utf8)
            .split(separator: "- alert:").flatMap { $0.split(separator: "- record:") }
        metricNames = Set(
            rules.filter { !$0.contains("severity: warning") }
                .flatMap { $0.split { !$0.isLetter && !$0.isNumber && $0 != "_" } }
        )
        start = agenda.now
        agenda.after(0) { [unowned self] in scrape(0, agenda) }
    }

    private func scrape(_ number: Int, _ agenda: Agenda) {
        for node in cluster.numbers { scrapes[node, default: []].append(samples(of: node)) }
        let next = start + Double(number + 1) * Self.intervalSeconds
        agenda.after(next - agenda.now) { [unowned self] in scrape(number + 1, agenda) }
    }

    private func samples(of number: Int) -> [String: String]? {
        guard let node = cluster.nodes[number], node.isListening, let page = node.get("/metrics")
        else { return nil }
        var samples = Dictionary(
            uniqueKeysWithValues: nonzeroSamples(in: page.body).filter { isRead($0.series) }
        )
        // The clock of promtool begins at 0, with the first scrape.
        let startedAt =
            (samples[Self.startTime].flatMap(Double.init) ?? 0) - Double(Cluster.startOfTime / 1000)
            - start
        samples[Self.startTime] = "\(startedAt < 0 ? -Self.firstUptimeSeconds : startedAt)"
        samples["up"] = "1"
        for series in samples.keys where series.hasPrefix("verdict_findings") {
            guard series.hasSuffix(#"severity="critical"}"#) else { continue }
            criticalFindings.insert(series.part(after: #"code=""#, before: "\"") ?? series)
        }
        return samples
    }

    private func isRead(_ series: String) -> Bool {
        if let known = readSeries[series] { return known }
        let isRead = metricNames.contains(series.prefix { $0 != "{" })
        readSeries[series] = isRead
        return isRead
    }

    /// Sorted by their start.
    func pages() throws -> [Page] {
        var pages: [Page] = []
        // A query that expects nothing makes promtool print each alert that fires, here with the time as its value.
        for match in try evaluate().matches(of: /alertname="(\w+)"[^}]*\} ([\d.E+]+)/) {
            let alert = String(match.1)
            let time = try start + #require(Double(match.2))
            let earlier = pages.lastIndex {
                $0.alert == alert && time - $0.end < 2 * Self.intervalSeconds - 1
            }
            if let earlier {
                pages[earlier].end = time
            } else {
                pages.append(Page(alert: alert, start: time, end: time))
            }
        }
        return pages
    }

    private func evaluate() throws -> String {
        let root = FileManager.default.currentDirectoryPath
        let queries = (0..<scrapes[1, default: []].count).map {
            let seconds = Int(Double($0) * Self.intervalSeconds)
            return
                #"{eval_time: \#(seconds)s, expr: 'timestamp(ALERTS{alertstate="firing",severity="critical"})'}"#
        }
        let interval = "\(Int(Self.intervalSeconds))s"
        let test = """
            rule_files: ['\(root)/\(Self.rules)']
            evaluation_interval: \(interval)
            tests:
              - interval: \(interval)
                input_series: [\(cluster.numbers.flatMap(series).joined(separator: ", "))]
                promql_expr_test: [\(queries.joined(separator: ", "))]
            """
        let file = FileManager.default.temporaryDirectory.appending(path: "pages-\(UUID()).yml")
        try test.write(to: file, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(at: file) }
        let child = try ChildProcess(
            ["test", "rules", file.path],
            program: Self.promtool,
            input: []
        )
        while !child.isSilent { ChildProcess.wait(for: [child], milliseconds: 1000) }
        _ = child.end()
        let output = String(decoding: child.unreadOutput, as: UTF8.self)
        try #require(
            output.contains("SUCCESS") || output.contains("got:"),
            "\(output) \(child.lastWords)"
        )
        return output
    }

    /// A series that is always 0 is left out, because no critical alert tells it from a missing one.
    private func series(of node: Int) -> [String] {
        let all = scrapes[node, default: []]
        let names = all.reduce(into: Set<String>()) { $0.formUnion(($1 ?? [:]).keys) }
        return names.sorted().map { series in
            let name = series.prefix { $0 != "{" }
            let labels = series.dropFirst(name.count + 1).dropLast()
            let values = all.map { $0.map { $0[series] ?? "0" } ?? (name == "up" ? "0" : "stale") }
            return
                #"{series: '\#(name){job="verdict",instance="node-\#(node)",\#(labels)}', values: '\#(values.joined(separator: " "))'}"#
        }
    }
}
