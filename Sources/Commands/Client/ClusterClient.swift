import Glibc
package import HTTP

/// Asks one node of a cluster until it fails, and then the next.
package final class ClusterClient {
    package let file: ClusterFile
    /// The nodes in the order in which they are asked.
    package let nodes: [ClusterFile.Node]
    package let timeout: Duration
    private var position = 0
    private static let noQuorum = "urn:verdict:problem:no-quorum"
    /// How long a majority is awaited for each node that lacks one: what a node would wait, unless it is cut off.
    private static let majorityWait = Duration.seconds(8)
    private static let retryPause = Duration.milliseconds(500)
    /// How long a long read is extended beyond its timeout.
    private static let longReadLimit = Duration.seconds(120)

    package init(file: ClusterFile, nodes: [ClusterFile.Node], timeout: Duration) {
        (self.file, self.nodes, self.timeout) = (file, nodes, timeout)
    }

    package var currentNode: ClusterFile.Node { nodes[position % nodes.count] }

    package func moveToNextNode() { position += 1 }

    /// Returns the first response that is no server error.
    ///
    /// Only for requests that may be carried out twice: a node that gave no answer may have done it.
    package func send<Body>(_ endpoint: Endpoint<Body>) throws(CommandFailure) -> Reply<Body> {
        let start = ContinuousClock.now
        while true {
            var failures: [String] = []
            var patience = Duration.zero
            for _ in nodes {
                let node = currentNode
                do throws(CommandFailure) {
                    let reply = try send(endpoint, to: node)
                    if reply.status < 500 { return reply }
                    failures.append("node \(node.node): \(reply.response.problemText)")
                    if reply.response.problem?.type == Self.noQuorum {
                        patience += min(Self.majorityWait, timeout)
                    }
                } catch {
                    guard error.status == .unreachable else { throw error }
                    failures.append(error.message)
                }
                moveToNextNode()
            }
            guard .now + Self.retryPause < start + patience else {
                throw CommandFailure(.unreachable, failures.joined(separator: "\n         "))
            }
            usleep(useconds_t(Self.retryPause / .microseconds(1)))
        }
    }

    /// Moves on to the first node that can commit, if any can; a node that is cut off lacks the newest outcomes.
    package func preferReadyNode() {
        guard nodes.count > 1 else { return }
        for _ in nodes {
            let reply = try? file.send(.readiness(), to: currentNode, within: .seconds(2))
            if reply?.status == 200 { return }
            moveToNextNode()
        }
    }

    /// Like `send`, for a read that a node without a majority would answer from its old state.
    package func sendAfterCatchUp<Body>(_ endpoint: Endpoint<Body>) throws(CommandFailure) -> Reply<
        Body
    > {
        var failure = CommandFailure(.unreachable, "no node responds")
        for _ in nodes {
            // Only a node that has caught up with a majority lists the open attempts.
            _ = try send(.search(subject: nil, call: nil, limit: 1, cursor: nil)).bytes()
            do throws(CommandFailure) {
                let reply = try send(endpoint, to: currentNode)
                if reply.status < 500 { return reply }
                failure = CommandFailure(
                    .unreachable,
                    "node \(currentNode.node): \(reply.response.problemText)"
                )
            } catch {
                failure = error
            }
            moveToNextNode()
        }
        throw failure
    }

    /// Asks one node, and returns its response even if that is a server error.
    package func send<Body>(_ endpoint: Endpoint<Body>, to node: ClusterFile.Node)
        throws(CommandFailure)
        -> Reply<Body>
    {
        let request = try endpoint.request(file.tokens)
        let deadline = ContinuousClock.now + timeout + Self.longReadLimit
        do {
            return Reply(
                try file.exchange(
                    request,
                    with: node,
                    within: timeout + .seconds(endpoint.waitSeconds),
                    keepsWaiting: {
                        endpoint.isLongRead && ContinuousClock.now < deadline && isAlive(node)
                    }
                )
            )
        } catch {
            throw CommandFailure(.unreachable, "node \(node.node) at \(node.http): \(error)")
        }
    }

    /// Whether a node runs, even if it refuses every request for lack of a majority.
    package var hasRunningNode: Bool {
        nodes.contains { (try? file.send(.liveness(), to: $0, within: .seconds(2))) != nil }
    }

    /// A refusal counts too: a node that drains or is at its connection limit still finishes its requests.
    private func isAlive(_ node: ClusterFile.Node) -> Bool {
        do throws(HTTPClient.Failure) {
            _ = try file.send(.liveness(), to: node, within: timeout)
            return true
        } catch {
            return !error.isSilence
        }
    }
}

extension ClusterFile {
    /// Asks one node; unlike those of a `ClusterClient`, the failure does not name it.
    package func send<Body>(_ endpoint: Endpoint<Body>, to node: Node, within timeout: Duration)
        throws(HTTPClient.Failure) -> Reply<Body>
    {
        let request: Request
        do { request = try endpoint.request(tokens) } catch {
            throw HTTPClient.Failure(description: error.message)
        }
        return Reply(try exchange(request, with: node, within: timeout))
    }

    package func exchange(
        _ request: Request,
        with node: Node,
        within timeout: Duration,
        keepsWaiting: () -> Bool = { false }
    ) throws(HTTPClient.Failure) -> Response {
        guard let origin = node.origin else {
            throw HTTPClient.Failure(description: "http is not an origin")
        }
        return try HTTPClient.send(
            request,
            to: origin,
            trust: trust,
            within: timeout,
            keepsWaiting: keepsWaiting
        )
    }
}
