import Configuration
import Glibc
package import HTTP
import Reactor
import TLS

/// Sends requests to one node over one connection, without waiting for each response.
///
/// After a failure it connects again and repeats the unanswered ones, so they must only read.
package final class RequestPipeline {
    private static let pauseMicroseconds: UInt32 = 200_000

    private let client: ClusterClient
    private let node: ClusterFile.Node
    private let patience: Duration
    private var connection: BlockingConnection?
    private var parser = ResponseParser(limits: HTTPClient.limits)
    private var unanswered: [[UInt8]] = []

    /// It gives up after `patience` without a response.
    package init(_ client: ClusterClient, to node: ClusterFile.Node, patience: Duration) {
        self.client = client
        self.node = node
        self.patience = patience
    }

    package func send<Body>(_ endpoint: Endpoint<Body>) throws(CommandFailure) {
        var request = try endpoint.request(client.file.tokens)
        request.keepsAlive = true
        let bytes = request.bytes(host: node.origin.map(HTTPClient.authority) ?? "")
        unanswered.append(bytes)
        connection?.send(bytes)
    }

    /// The response to the oldest request.
    package func next() throws(CommandFailure) -> Response {
        let deadline = ContinuousClock.now + patience
        while true {
            let isReused = connection != nil
            do {
                let response = try receive()
                unanswered.removeFirst()
                return response
            } catch {
                connection = nil
                guard ContinuousClock.now < deadline else {
                    throw CommandFailure(
                        .unreachable,
                        "node \(node.node) at \(node.http): \(error)"
                    )
                }
                // A proxy may close the connection after each response.
                if !isReused { usleep(Self.pauseMicroseconds) }
            }
        }
    }

    private func receive() throws -> Response {
        let connection = try connection ?? connect()
        return try HTTPClient.response(&parser) {
            connection.restartTimeout()
            return try connection.receive()
        }
    }

    private func connect() throws -> BlockingConnection {
        guard let origin = node.origin else {
            throw HTTPClient.Failure(description: "http is not an origin")
        }
        let fresh = try HTTPClient.connect(
            to: origin,
            trust: client.file.trust,
            within: client.timeout
        )
        for request in unanswered { fresh.send(request) }
        parser = ResponseParser(limits: HTTPClient.limits)
        connection = fresh
        return fresh
    }
}
