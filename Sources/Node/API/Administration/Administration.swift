package import Configuration
package import HTTP
package import Raft
package import Replica
package import Requests

/// Serves the operators' routes for backups, webhooks, leadership and members, without I/O.
///
/// `FrontEnd` has authorised their requests. The loop carries out the returned actions at once and in order.
package struct Administration {
    package enum Action {
        case respond(Exchange, Response)
        case refuse(Exchange, Problem)
        /// Asks the node at a peer address who it is; the result goes to `probeEnded`.
        case probe(NodeID, SocketAddress)
    }

    private var backups: BackupRoutes
    private var webhooks: WebhookRoutes
    private var nodes: NodeRoutes
    private var members: MemberRoutes
    private let metrics: RequestMetrics

    package init(
        _ configuration: NodeConfiguration,
        _ secrets: Secrets,
        _ metrics: RequestMetrics,
        host: Host
    ) {
        backups = BackupRoutes(configuration, secrets, host)
        webhooks = WebhookRoutes(configuration, host.log)
        nodes = NodeRoutes(configuration)
        members = MemberRoutes(configuration)
        self.metrics = metrics
    }

    package mutating func reload(_ configuration: NodeConfiguration) {
        webhooks.use(configuration.webhooks)
    }

    /// The loop must then run another iteration, in which the replica starts its new work.
    ///
    /// - Returns: `nil` if the route is about the process, and so the server's.
    package mutating func serve(
        _ request: Request,
        _ exchange: Exchange,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) -> [Action]? {
        do throws(Problem) {
            let response: Response?
            switch exchange.route.kind.owner {
            case .backups: response = try backups.serve(request, exchange, &replica, at: clocks.now)
            case .webhooks: response = try webhooks.serve(request, exchange, &replica, at: clocks)
            case .nodes: response = try nodes.serve(request, exchange, &replica, at: clocks.now)
            case .members: response = try members.serve(request, exchange, replica, at: clocks.now)
            default: return nil
            }
            return response.map { [.respond(exchange, $0)] } ?? []
        } catch {
            if error.status == 400 { metrics.malformed += 1 }
            return [.refuse(exchange, error)]
        }
    }

    /// Takes the end of a commit, read or load.
    ///
    /// Another iteration is due, as after `serve`.
    ///
    /// - Returns: `nil` if the request is not one of these routes.
    package mutating func resume(
        _ context: UInt64,
        _ event: RequestHandler.Event,
        _ replica: inout ReplicaNode,
        at clocks: Clocks
    ) -> [Action]? {
        webhooks.resume(context, event, &replica, at: clocks)
            ?? nodes.resume(context, event, replica)
    }

    /// The connection has closed before its response.
    ///
    /// A change that it has started goes on.
    package mutating func abandon(_ context: UInt64) {
        backups.abandon(context)
        webhooks.abandon(context)
        nodes.abandon(context)
    }

    package mutating func notice(
        _ notice: Notice,
        _ replica: borrowing ReplicaNode,
        at now: Instant
    )
        -> [Action]
    {
        switch notice {
        case .roleChanged: nodes.finishForwardedTransfers(replica, at: now)
        case .transferEnded(let target, let succeeded):
            nodes.finishTransfers(to: target, succeeded: succeeded, replica)
        default: []
        }
    }

    /// `describe` gives the text of a disk error, for the log.
    package mutating func chunkRead(_ chunk: BackupPiece, describe: (any Error) -> String)
        -> [Action]
    {
        backups.chunkRead(chunk, describe: describe)
    }

    package mutating func probeEnded(_ result: Result<PeerIdentity, ProbeFailure>) {
        members.probeEnded(result)
    }

    package func changingNode(_ replica: borrowing ReplicaNode) -> NodeID? {
        members.changingNode(replica)
    }

    /// Call it in every iteration, at `TurnStep.changeMembers`.
    package mutating func driveMemberChange(_ replica: inout ReplicaNode, at now: Instant)
        -> [Action]
    {
        members.drive(&replica, at: now)
    }

    /// Call it a few times a second.
    package mutating func sweep(_ replica: borrowing ReplicaNode, at now: Instant) -> [Action] {
        nodes.finishForwardedTransfers(replica, at: now)
    }
}

/// Why no node of this cluster has answered at a peer address.
package struct ProbeFailure: Error {
    let reason: String

    package init(reason: String) { self.reason = reason }
}
