@testable import TestSupport
import API
import HTTP
import NodeCore

/// The node's ends of its connections; a stream arrives as one response when it ends.
final class VirtualSockets: Connections {
    let maxConnections = 1000
    var isOverloaded = false
    fileprivate var responses: [UInt64: Response] = [:]
    fileprivate var count: UInt64 = 0
    fileprivate var endedInputs: Set<UInt64> = []
    fileprivate var unanswered: Set<UInt64> = []
    fileprivate var abandoned: [UInt64] = []
    fileprivate var woken: [UInt64] = []
    private(set) var streams: [UInt64: Response] = [:]
    private(set) var flushes = 0

    var connectionCount: Int { unanswered.count }
    var hasWoken: Bool { !woken.isEmpty }
    func flush() { flushes += 1 }
    func nextAbandoned() -> UInt64? { abandoned.popLast() }
    func nextWoken() -> UInt64? { woken.popLast() }

    func respond(to context: UInt64, _ response: Response, isCacheable: Bool) {
        precondition(responses[context] == nil, "a second response")
        responses[context] = response
        unanswered.remove(context)
    }

    func remoteAddress(of context: UInt64) -> String? { "127.0.0.1:\(context)" }
    func watch(_ context: UInt64) {}
    func hasInputEnded(_ context: UInt64) -> Bool { endedInputs.contains(context) }
    func hasClientLeft(_ context: UInt64) -> Bool { hasInputEnded(context) }
    func isBlocked(_ context: UInt64) -> Bool { false }
    func beginStream(to context: UInt64, headers: [(String, String)]) {
        streams[context] = Response(status: 200, headers: Headers(headers))
    }
    func write(_ bytes: [UInt8], toStream context: UInt64) { streams[context]?.body += bytes }
    func endStream(_ context: UInt64) {
        responses[context] = streams.removeValue(forKey: context)
        unanswered.remove(context)
    }
}

/// A client's end; virtual time passes while it waits for a response.
final class VirtualConnection: TestConnection {
    private let node: VirtualNode
    private let replicas: Cluster
    private let context: UInt64

    init(to node: VirtualNode, _ replicas: Cluster) {
        node.sockets.count += 1
        (self.node, self.replicas, context) = (node, replicas, node.sockets.count)
    }

    func send(_ bytes: [UInt8]) throws {
        var parser = RequestParser()
        parser.feed(bytes)
        guard case .request(let request) = parser.next() else {
            throw TestFailure(description: "the bytes are not one request")
        }
        send(request)
    }

    func send(_ request: Request) {
        node.sockets.unanswered.insert(context)
        node.receive(request, on: context)
    }

    /// Does not wait.
    func takeResponse() -> Response? { node.sockets.responses.removeValue(forKey: context) }

    func receive(within limit: Duration, isHead: Bool) throws -> Received {
        replicas.run(atMost: limit) { node.sockets.responses[context] != nil }
        guard let response = takeResponse() else {
            throw ConnectionFailure(description: "no answer within \(limit)")
        }
        return .response(response, keepsAlive: true)
    }

    func finishSending() {
        node.sockets.endedInputs.insert(context)
        node.sockets.woken.append(context)
        node.process.needsTurn = true
    }

    func resetWhenClosed() {
        node.sockets.unanswered.remove(context)
        node.sockets.abandoned.append(context)
        node.deliver { $0.takeAbandoned(&$1) }
    }
}
