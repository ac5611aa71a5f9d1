import API
import Configuration
import HTTP
import Outbound
import Providers
package import Replica
import Requests

/// What a node reports about itself: the cluster, readiness and metrics.
extension Node {
    func answer(_ exchange: Exchange, _ replica: borrowing ReplicaNode) {
        do {
            frontEnd.respond(exchange, try response(to: exchange, replica))
        } catch {
            frontEnd.refuse(exchange, error)
        }
    }

    /// The routes about this process, which never wait.
    private func response(to exchange: Exchange, _ replica: borrowing ReplicaNode) throws(Problem)
        -> Response
    {
        let route = exchange.route
        switch route.kind {
        case .carriers:
            guard replica.isServing else { throw Problem(.notServing, replica) }
            return .json(carriersBody(replica))
        case .cluster:
            var body = ClusterBody(seenBy: self, replica, facts(replica), for: exchange.flows)
            body.scopes = exchange.scopeNames
            return .json(body.bytes)
        case .livez: return .plain("alive\n")
        case .readyz: return frontEnd.health.readiness(replica)
        case .routez: return frontEnd.health.routability(replica)
        case .metrics:
            return Response(
                status: 200,
                contentType: PrometheusText.contentType,
                body: MetricsPage(of: self, replica).text.bytes
            )
        case .console, .consoleFile: return try process.consoleResponse(to: route)
        default: fatalError("invariant broken: \(route.kind) is not about the process")
        }
    }

    private func carriersBody(_ replica: borrowing ReplicaNode) -> [UInt8] {
        DialBody.carriers(CarrierStatus.all(of: self, replica), replica.machine) { json in
            json.key("public")
            json.beginArray()
            for origin in configuration.publicOrigins { json.string(origin.text) }
            json.endArray()
            frontEnd.refusedCallbacks.write(at: frontEnd.clocks.cluster, to: &json)
        }
    }

    /// The facts of the process, with all that is about to run out.
    func facts(_ replica: borrowing ReplicaNode) -> ProcessFacts {
        var facts = process.facts
        facts.runningOut += CapacityWarnings.all(
            configuration,
            secrets,
            replica,
            freeDiskBytes: facts.freeDiskBytes,
            at: frontEnd.clocks.cluster
        )
        return facts
    }

    /// Tells the peers what they show of this node.
    func shareStatus(_ replica: inout ReplicaNode) {
        let details = NodeDetails(
            intake: replica.intakeDepth(wall: wall),
            certificates: process.certificateTerms.ownCertificates
        )
        replica.broadcast(.details(details))
        if reporter.isDue(at: now) { reporter.share(facts(replica), of: self, &replica) }
    }

    /// The totals that the next node of this process continues from.
    package func finalTotals(_ replica: borrowing ReplicaNode) -> MetricTotals {
        MetricsPage(of: self, replica, recordsTotals: true).text.totals
    }
}
