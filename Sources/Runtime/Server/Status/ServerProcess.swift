import NodeCore
import Outbound
import Providers
import API
import Configuration
import HTTP
import Journal
import Raft
import Reactor
import Replica
import Verification

/// What a node reports about itself: the cluster, readiness and metrics.
extension NodeLoop {
    var processFacts: ProcessFacts {
        var facts = ProcessFacts()
        facts.runningOut =
            tls.expiryWarnings.map { "certificate \($0)" }
            + Headroom.warnings(configuration, secrets, replica, at: clusterTime)
        facts.refusedReload = refusedReload
        facts.settingsAwaitingRestart = metrics.history.settingsAwaitingRestart
        facts.certificates = certificates
        for link in peers.memberLinks { facts.tlsFailures[link.peer.number] = link.tlsFailure }
        facts.program = CommandLine.arguments.first ?? ""
        return facts
    }

    var certificates: [NodeDetails.Certificate] {
        tls.earliestTerms.compactMap { term in
            let time = WallTime(milliseconds: UInt64(clamping: term.end) * 1000)
            return NodeDetails.Certificate.Use(rawValue: term.use).map {
                NodeDetails.Certificate(use: $0, expiresAt: time)
            }
        }
    }

    func carriersBody() -> [UInt8] {
        DialBody.carriers(CarrierStatus.all(of: node, replica), replica.machine) { json in
            json.key("public")
            json.beginArray()
            for origin in configuration.publicOrigins { json.string(origin.text) }
            json.endArray()
            frontEnd.refusedCallbacks.write(at: clusterTime, to: &json)
        }
    }

    func metricsPage() -> Response {
        Response(
            status: 200,
            contentType: PrometheusText.contentType,
            body: MetricsPage(of: self).text.bytes
        )
    }

    /// The totals that the next loop of this process continues from.
    func finalMetricsHistory() -> MetricsHistory {
        var history = metrics.history
        history.totals = MetricsPage(of: self, recordsTotals: true).text.totals
        return history
    }
}
