import CLI
import Chaos
package import Client
import Glibc
package import Harness

/// One measurement of one system; processor times are in seconds.
package struct CompareSample {
    let latency: LatencyHistogram
    let seconds, user, system, client: Double
    var rate: Double { Double(latency.count) / seconds }

    package init(
        latency: LatencyHistogram,
        seconds: Double,
        user: Double,
        system: Double,
        client: Double
    ) {
        self.latency = latency
        (self.seconds, self.user, self.system, self.client) = (seconds, user, system, client)
    }
}

/// The results of a comparison, as text, JSON or HTML.
package struct CompareReport {
    package typealias System = CompareSettings.System
    package typealias Workload = CompareSettings.Workload

    /// All rounds of one workload and system; the names are the JSON keys.
    package struct Row: Encodable {
        let workload: Workload
        let system: System
        package let rates: [Double]
        package let rate, spread, ratio: Double
        /// Milliseconds.
        package let latency: [String: Double]
        /// Microseconds per request.
        package let cpu: [String: Double]

        enum CodingKeys: String, CodingKey {
            case workload, system, rates, rate, spread, ratio
            case latency = "latency_ms"
            case cpu = "cpu_us"
        }
    }

    private let settings: CompareSettings
    private var samples: [Workload: [System: [CompareSample]]] = [:]
    private var versions: [String: String] = [:]

    package init(_ settings: CompareSettings) { self.settings = settings }

    package mutating func add(
        _ sample: CompareSample,
        of system: System,
        _ workload: Workload,
        version: String
    ) {
        samples[workload, default: [:]][system, default: []].append(sample)
        versions[system.rawValue] = version
    }

    package func rows(_ workload: Workload) -> [Row] {
        let reference = samples[workload]?[settings.systems[0]] ?? []
        return settings.systems.compactMap { system in
            guard let rounds = samples[workload]?[system] else { return nil }
            let rates = rounds.map(\.rate)
            let latency = rounds.reduce(into: LatencyHistogram()) { $0.add($1.latency) }
            func cost(_ time: (CompareSample) -> Double) -> Double {
                rounds.map(time).reduce(0, +) * 1e6 / Double(latency.count)
            }
            return Row(
                workload: workload,
                system: system,
                rates: rates,
                rate: median(rates),
                spread: ((rates.max() ?? 0) - (rates.min() ?? 0)) / median(rates),
                ratio: median(zip(reference, rates).map { $0.rate / $1 }),
                latency: ["p50": 0.5, "p99": 0.99, "max": 1].mapValues {
                    Double(latency.quantile($0)) / 1e6
                },
                cpu: [
                    "server": cost { $0.user + $0.system }, "user": cost(\.user),
                    "system": cost(\.system), "client": cost(\.client),
                ]
            )
        }
    }

    private var summary: String {
        "3 replicas and the client on one machine with \(sysconf(Int32(_SC_NPROCESSORS_ONLN))) "
            + "processors; \(settings.connections) connections; \(settings.rounds) × "
            + "\(settings.seconds) s after \(settings.warmup) s of warm-up."
    }

    private func table(_ workload: Workload) -> (headings: [String], cells: [[String]]) {
        let headings = [
            workload.rawValue, "per second", "spread", "ratio", "p50 ms", "p99 ms", "max ms",
            "server µs", "user", "system", "client µs", "share",
        ]
        let cells = rows(workload).map { row in
            let cpu = ["server", "user", "system", "client"].map { row.cpu[$0] ?? 0 }
            var cells = [
                row.system.rawValue, fixed(row.rate, 0), "\(fixed(row.spread * 100, 0)) %",
            ]
            cells.append(fixed(row.ratio, 2))
            cells += ["p50", "p99", "max"].map { fixed(row.latency[$0] ?? 0, 2) }
            cells += cpu.map { fixed($0, 1) }
            return cells + ["\(fixed(100 * cpu[3] / max(cpu[0] + cpu[3], 1e-9), 0)) %"]
        }
        return (headings, cells)
    }

    private var notes: [String] {
        let legend = """
            Rates are medians of the rounds; spread is their range over the median. The ratio is \
            \(settings.systems[0])'s rate
            over the row's, as the median of per-round ratios. Latencies cover all rounds. Processor time is per request,
            over all server processes; share is the client's part of the total. Each client has one thread.
            Each measurement starts an empty cluster. A commit is acknowledged once two of three replicas have synced it.
            """
        return [legend] + (settings.workloads.contains(.call) ? [Self.callWork] : [])
            + settings.systems.filter { $0 != .etcd || settings.workloads != [.call] }
            .map { "\($0): \(versions[$0.rawValue] ?? "")\n\(Self.work(of: $0))" }
    }

    private static let callWork = """
        call: a verification is an open and six callbacks. For each callback, a PostgreSQL function recognises a repeat,
        records the callback, decides at most once, and appends the outcome to an outbox, all in one transaction.
        PostgreSQL checks no signature, renders no response, and keeps no guess limit, Merkle tree, or index by subject or call.
        Verdict acknowledges the last callback, which follows the decision, once its own disk has it, and commits it then.
        """

    private static func work(of system: System) -> String {
        switch system {
        case .verdict:
            """
            HTTP to all three nodes. A fresh request opens an attempt or decides it; each is one commit. The nodes check
            tokens and callback signatures, index subjects and call IDs, and keep the outcome feed.
            A repeat is answered from the node's own state.
            """
        case .baseline: "Same load generator and requests as for verdict."
        case .postgresql:
            """
            pgbench over TCP to the primary; fresh and dup are a prepared INSERT … ON CONFLICT DO NOTHING. One index a table, no TLS, no
            automatic failover. Two streaming standbys, ANY 1 synchronous; shared_buffers 512 MB, max_wal_size 4 GB.
            A repeat writes nothing and involves only the primary.
            """
        case .etcd:
            """
            Native gRPC to all three members, one request per connection at a time: put if create_revision = 0.
            No secondary index, authentication or TLS. A repeat also goes through the Raft log.
            """
        }
    }

    package var text: String {
        let tables = settings.workloads.map(table).map {
            Terminal.table($0.headings, $0.cells, right: Set(1..<$0.headings.count))
        }
        return ([summary + "\n"] + tables + notes.map { $0 + "\n" }).joined(separator: "\n")
    }

    package func json() throws(CommandFailure) -> String {
        """
        {"connections":\(settings.connections),"rounds":\(settings.rounds),\
        "seconds":\(settings.seconds),"warmup":\(settings.warmup),"versions":\(try JSON.text(versions)),\
        "results":\(try JSON.text(settings.workloads.flatMap(rows))),"notes":\(try JSON.text(notes))}
        """
    }

    /// A self-contained HTML page.
    package var page: String {
        var body = ""
        for workload in settings.workloads {
            let (rows, table) = (rows(workload), table(workload))
            body += "<h2>\(workload): requests per second (dots are rounds)</h2>"
            body += bars(rows.map { ($0.system, $0.rate, $0.rates) }, decimals: 0)
            body += "<h2>\(workload): server processor time per request, µs</h2>"
            body += bars(rows.map { ($0.system, $0.cpu["server"] ?? 0, []) }, decimals: 1)
            body += "<h2>\(workload): p99 latency, ms</h2>"
            body += bars(rows.map { ($0.system, $0.latency["p99"] ?? 0, []) }, decimals: 2)
            body +=
                "<table><tr>\(table.headings.map { "<th class=\"n\">\($0)</th>" }.joined())</tr>"
            for cells in table.cells {
                body += "<tr>\(cells.map { "<td class=\"n\">\($0)</td>" }.joined())</tr>"
            }
            body += "</table>\n"
        }
        return """
            <!doctype html>
            <html lang="en"><head><meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>Verdict comparison</title><style>\(RegionReport.style)
            p { white-space: pre-line; }</style></head>
            <body><header><h1>Insert if absent</h1><p>\(summary)</p></header>
            \(body)<h2>Method and differences</h2>
            \(notes.map { "<p>\(ChaosReport.escaped($0))</p>" }.joined(separator: "\n"))
            </body></html>

            """
    }

    private func bars(_ bars: [(system: System, value: Double, dots: [Double])], decimals: Int)
        -> String
    {
        let top = max(bars.flatMap { $0.dots + [$0.value] }.max() ?? 0, 1e-9)
        var svg = "<svg viewBox=\"0 0 1200 \(bars.count * 28)\" role=\"img\" font-size=\"14\">"
        for (place, bar) in bars.enumerated() {
            let y = place * 28
            svg += """
                <text y="\(y + 17)">\(bar.system)</text>
                <text x="160" y="\(y + 17)" text-anchor="end">\(fixed(bar.value, decimals))</text>
                <rect x="170" y="\(y + 2)" width="\(Int(bar.value / top * 1020))" height="20" \
                fill="\(bar.system == .verdict ? "#1f6feb" : "#9aa8b5")"/>
                """
            for dot in bar.dots {
                svg += "<circle cx=\"\(170 + Int(dot / top * 1020))\" cy=\"\(y + 12)\" r=\"3\"/>"
            }
        }
        return svg + "</svg>"
    }
}

private func median(_ values: [Double]) -> Double {
    let sorted = values.sorted()
    return sorted.isEmpty ? 0 : (sorted[(sorted.count - 1) / 2] + sorted[sorted.count / 2]) / 2
}

private func fixed(_ value: Double, _ decimals: Int) -> String {
    let digits = String(Int((max(0, value) * pow(10, Double(decimals))).rounded()))
    let padded = String(repeating: "0", count: max(0, decimals + 1 - digits.count)) + digits
    return decimals == 0 ? padded : "\(padded.dropLast(decimals)).\(padded.suffix(decimals))"
}
