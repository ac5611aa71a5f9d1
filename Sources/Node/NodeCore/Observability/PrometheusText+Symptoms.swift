import API
import Configuration
import Findings
import Outbound
import Replica
import Verification

/// The metrics of findings, requests and services.
extension PrometheusText {
    mutating func writeFindings(
        of node: Node,
        _ replica: borrowing ReplicaNode,
        _ process: ProcessFacts
    ) {
        let findings = ClusterBody(seenBy: node, replica, process, for: .all)
            .findings
        begin(
            "verdict_findings",
            .gauge,
            help: "Findings that this node lists now, except outcomes_disputed."
        )
        // Metrics need no token, and a dispute would tell the sender of late digits that they were right.
        for code in FindingCode.allCases where code != .outcomesDisputed {
            for severity in Finding.Severity.allCases {
                sample(
                    [("code", code.rawValue), ("severity", severity.rawValue)],
                    UInt64(findings.count { $0.code == code.rawValue && $0.severity == severity })
                )
            }
        }
    }

    mutating func writeRequests(_ requests: RequestCounters) {
        begin(
            "verdict_http_requests_total",
            .counter,
            help: "Requests answered, by route and status; route none matched no route."
        )
        requests.forEach { route, status, count in
            sample([("route", route), ("status", status)], count)
        }
    }

    mutating func writeWebhooks(
        _ endpoints: [WebhookEndpoint],
        _ replica: borrowing ReplicaNode,
        at clocks: Clocks
    ) {
        let webhooks = endpoints.map { WebhookStatus($0.settings, replica, at: clocks) }
        func gauge(_ name: String, _ help: String, _ value: (WebhookStatus) -> some MetricValue) {
            self.gauge(name, help, by: "webhook", webhooks.map { ($0.settings.name, value($0)) })
        }
        gauge("verdict_webhook_lag", "Feed items not yet tried or filtered out.", \.lag)
        gauge("verdict_webhook_retries", "Failed deliveries that will be tried again.") {
            $0.state.map { $0.retries.count - $0.waitingCount } ?? 0
        }
        gauge("verdict_webhook_dead_letters", "Deliveries that failed their last retry.") {
            $0.state?.deadLetters.count ?? 0
        }
        gauge("verdict_webhook_skipped", "Undelivered feed items deleted for their age.") {
            $0.state?.skipped ?? 0
        }
        gauge("verdict_webhook_paused", "1 while the endpoint is paused.") {
            $0.state?.isPaused == true
        }
        begin(
            "verdict_webhook_deliveries_total",
            .counter,
            help: "Tries that this node made as the leader, by result."
        )
        for webhook in endpoints {
            let name = ("webhook", webhook.settings.name)
            sample([name, ("result", "delivered")], webhook.delivered)
            sample([name, ("result", "failed")], webhook.failed)
        }
    }

    mutating func writeDials(of node: Node, _ replica: borrowing ReplicaNode) {
        let dialer = node.dialer
        begin(
            "verdict_dials_total",
            .counter,
            help: "Requests to carriers that this node finished, by status; sum over the nodes."
        )
        for carrier in dialer.carriers {
            for status in Dial.Status.allCases where status != .pending {
                sample(
                    [("carrier", carrier.name), ("status", status.name)],
                    dialer.counts[carrier.name]?[status] ?? 0
                )
            }
        }
        begin(
            "verdict_carrier_failing",
            .gauge,
            help:
                "1 on the leader while the carrier's circuit breaker is open; take the maximum over the nodes."
        )
        for carrier in dialer.carriers {
            let isOpen = replica.isCurrentLeader && dialer.failingCarriers.contains(carrier.name)
            sample([("carrier", carrier.name)], UInt64(isOpen ? 1 : 0))
        }
        gauge(
            "verdict_dials_pending",
            "Dials in the whole cluster that wait for their turn or for a carrier's response.",
            replica.machine.pendingDialCount
        )
        gauge(
            "verdict_dial_wait_seconds",
            "The longest wait of the dials in the carrier's queue; take the maximum over the nodes.",
            by: "carrier",
            CarrierStatus.all(of: node, replica).map { ($0.settings.name, $0.backlog.seconds) }
        )
    }

    mutating func writeChecks(_ checkers: Checkers) {
        let all = checkers.current.compactMap { checker in
            checkers.statistics[checker.name].map { (checker.name, $0) }
        }
        begin(
            "verdict_checks_total",
            .counter,
            help: "Checks of digits that this node finished, by result; sum over the nodes."
        )
        for (name, statistics) in all {
            for result in [DigitsEntry.right, .wrong, .failed] {
                sample(
                    [("checker", name), ("result", "\(result)")],
                    statistics.results[result, default: 0]
                )
            }
        }
        histogram(
            "verdict_check_duration_seconds",
            "Time from a request to a checker until its answer or failure.",
            by: "checker",
            all.map { ($0, $1.time) }
        )
        gauge(
            "verdict_checks_in_flight",
            "This node's requests that wait for a checker.",
            by: "checker",
            all.map { ($0, UInt64($1.inFlight)) }
        )
    }
}
