import API
import NodeCore
import Telemetry
import Testing
import Verification

/// Counting and formatting; the cluster tests check the page that a node serves.
@Suite("Metrics")
struct MetricsTests {
    private struct Counted {
        var node = Metrics()
        let api = RequestMetrics()
    }

    private func busy() -> Counted {
        var metrics = Counted()
        metrics.api.answered(.callback, status: 200, nanoseconds: 1_500_000)
        metrics.api.answered(.callback, status: 200, nanoseconds: 40_000_000_000)
        metrics.api.answered(.openAttempt, status: 201, nanoseconds: 10)
        metrics.api.answered(.openAttempt, status: 418, nanoseconds: 10)
        metrics.api.answeredNoRoute(status: 404)
        metrics.node.syncTime.observe(nanoseconds: 230_000)
        metrics.node.turned(nanoseconds: 12_000_000)
        metrics.node.turned(nanoseconds: 40_000)
        metrics.node.replicaTurned(nanoseconds: 3_000_000)
        metrics.node.replicaTurned(nanoseconds: 20_000)
        metrics.api.decided(.accepted)
        metrics.api.decided(.accepted)
        metrics.api.decided(.stale)
        metrics.api.refused(.tooManyCalls(limit: 1))
        return metrics
    }

    /// Writes each kind of series that `Metrics` holds, and two values that it does not.
    private func page(
        _ metrics: Counted,
        outcomes: UInt64 = 0,
        term: UInt64 = 0,
        after earlier: PrometheusText? = nil
    ) -> PrometheusText {
        var text = PrometheusText(continuing: earlier?.totals ?? [:], recordsTotals: true)
        var requests: [(String, UInt64)] = []
        metrics.api.requests.forEach { requests.append(("\($0) \($1)", $2)) }
        text.counter("requests", "", by: "key", requests)
        text.histogram(
            "request",
            "",
            by: "route",
            RouteKind.allCases.map { ($0.name, metrics.api.requestTime[$0.rawValue]) }
        )
        text.histogram("sync", "", metrics.node.syncTime)
        text.histogram("turn", "", metrics.node.turnTime)
        text.histogram("replica", "", metrics.node.replicaTime)
        text.gauge(
            "turn_longest",
            "",
            Seconds.nanoseconds(metrics.node.longestTurn),
            carry: .highest
        )
        text.gauge(
            "replica_longest",
            "",
            Seconds.nanoseconds(metrics.node.longestReplicaTurn),
            carry: .highest
        )
        text.counter("callbacks", "", by: "key", metrics.api.dispositions.series { "\($0)" })
        text.counter("refusals", "", by: "key", metrics.api.refusals.series(named: \.name))
        text.counter("outcomes", "", outcomes, carry: .highest)
        text.gauge("term", "", term)
        return text
    }

    private func samples(_ text: PrometheusText) -> [String] {
        String(decoding: text.bytes, as: UTF8.self).split(separator: "\n").filter {
            $0.first != "#"
        }.map(String.init)
    }

    @Test(
        "what was counted is written",
        arguments: [
            #"requests{key="callback 200"} 2"#, #"requests{key="open_attempt other"} 1"#,
            #"requests{key="none 404"} 1"#, #"request_sum{route="callback"} 40.0015"#,
            "sync_sum 0.00023", "turn_count 2", "turn_longest 0.012", "replica_count 2",
            "replica_longest 0.003", #"callbacks{key="accepted"} 2"#, #"callbacks{key="stale"} 1"#,
            #"callbacks{key="late"} 0"#, #"refusals{key="too_many_calls"} 1"#,
        ]
    )
    func values(sample: String) {
        #expect(samples(page(busy())).contains(sample))
    }

    @Test("times are exact seconds, unknown values have no sample, and labels are escaped")
    func formats() {
        var text = PrometheusText(continuing: [:])
        let times: [(String, Seconds?)] = [
            ("1", .nanoseconds(81_000_000)), ("2", .milliseconds(-3_600_005)), ("3", nil),
        ]
        text.gauge("time", "", by: "peer", times)
        text.gauge("wait", "", Seconds.nanoseconds(2_500_000_000))
        text.gauge("info", "", by: "region", [("a\"b\\c\nd", true), ("e", false)])
        text.gauge("bytes", "", -1)
        #expect(
            samples(text) == [
                #"time{peer="1"} 0.081"#, #"time{peer="2"} -3600.005"#, "wait 2.5",
                #"info{region="a\"b\\c\nd"} 1"#, #"info{region="e"} 0"#, "bytes 0",
            ]
        )
    }

    @Test("every series exists at 0 before its first event")
    func startAtZero() {
        let zeros = samples(page(busy())).map { $0.replacing(/\S+$/, with: "0") }
        #expect(samples(page(Counted())) == zeros)
    }

    @Test("a new loop continues every counter, and does not count the state's twice")
    func continued() {
        let first = page(busy(), outcomes: 1, term: 4)
        let second = page(Counted(), after: first)
        #expect(samples(second) == samples(first).dropLast() + ["term 0"])

        let third = samples(page(busy(), outcomes: 1, after: second))
        for sample in [
            #"callbacks{key="accepted"} 4"#, "sync_sum 0.00046", "outcomes 1", "turn_longest 0.012",
        ] {
            #expect(third.contains(sample))
        }
    }
}
