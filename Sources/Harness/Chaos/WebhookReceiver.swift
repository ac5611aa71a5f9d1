import Chaos
import Client
import Digest
import HTTP
import Reactor

/// A webhook endpoint on loopback that records every request and fails some on purpose.
final class WebhookReceiver: HarnessWatcher {
    private struct Event: Decodable {
        var type: String
        var timestamp: String
        var data: FeedPage.Item
    }

    private final class Connection: HarnessWatcher {
        weak var receiver: WebhookReceiver?
        let descriptor: FileDescriptorBox
        var token: UInt64 = 0
        var parser = RequestParser()

        init(_ receiver: WebhookReceiver, _ descriptor: FileDescriptorBox) {
            self.receiver = receiver
            self.descriptor = descriptor
        }
        func isReady(_ event: Poller.Event) { receiver?.read(self) }
    }

    /// Failures on purpose per item; the retry schedule leaves room for those that faults cause.
    private static let maxFailures = 3
    private static let retrySchedule = Array(repeating: 1, count: 16)

    private let loop: HarnessLoop
    private let listener: Listener
    private let secret = SecureRandom.bytes(32)
    private var random: ChaosRandom
    private var failures: [String: Int] = [:]
    private var buffer = [UInt8](repeating: 0, count: 64 * 1024)
    var isFlaky = true
    var received: (ObservedDelivery) -> Void = { _ in }

    init(_ loop: HarnessLoop, seed: UInt64) throws(SystemError) {
        self.loop = loop
        listener = try Listener(on: HostPort(host: "127.0.0.1", port: 0))
        random = ChaosRandom(seed: seed, stream: "webhook")
        _ = loop.watch(listener.descriptor, .read, self)
    }

    /// Its line in a node's configuration.
    var settings: String {
        let url = "http://127.0.0.1:\(listener.port)/outcomes"
        return "  webhooks: { chaos: { url: \"\(url)\", retry_schedule: \(Self.retrySchedule) } },"
    }

    /// Its line in the secrets file.
    var secrets: String {
        "  webhooks: { chaos: { secrets: [\"whsec_\(Base64.string(secret))\"] } },"
    }

    func isReady(_ event: Poller.Event) {
        while case .connection(let accepted) = listener.accept() {
            let connection = Connection(self, FileDescriptorBox(accepted))
            connection.token = loop.watch(connection.descriptor.descriptor, .read, connection)
        }
    }

    private func read(_ connection: Connection) {
        switch Socket.read(connection.descriptor.descriptor, into: &buffer) {
        case .bytes(let count): connection.parser.feed(buffer[..<count])
        case .wouldBlock: return
        case .closed, .failed: return close(connection)
        }
        while true {
            switch connection.parser.next() {
            case .needsMore: return
            case .sendContinue: continue
            case .failed: return close(connection)
            case .request(let request):
                guard let status = receive(request) else { return close(connection) }
                var output = OutputBuffer()
                output.bytes = Array("HTTP/1.1 \(status)\r\nContent-Length: 0\r\n\r\n".utf8)
                _ = output.write(to: connection.descriptor.descriptor)
                guard output.isEmpty, request.keepsAlive else { return close(connection) }
            }
        }
    }

    /// The loop holds the only reference, so this also closes the socket.
    private func close(_ connection: Connection) {
        loop.unwatch(connection.token, connection.descriptor.descriptor)
    }

    /// Returns the response's status, or nil to drop the connection.
    private func receive(_ request: Request) -> String? {
        let id = request.headers.first("webhook-id") ?? ""
        let fails =
            isFlaky && failures[id, default: 0] < Self.maxFailures && random.chance(percent: 10)
        if fails { failures[id, default: 0] += 1 }
        let event: Event? = JSON.decode(request.body)
        let isWellFormed = event.map {
            !id.isEmpty && $0.type == "attempt.\($0.data.state ?? "")"
                && $0.timestamp == $0.data.decided_at
        }
        received(
            ObservedDelivery(
                id: id,
                body: request.body,
                item: isWellFormed == true ? event.map { ObservedItem($0.data) } : nil,
                hasValidSignature: isSigned(request, id: id),
                isAccepted: !fails
            )
        )
        guard fails else { return "200 OK" }
        return random.chance(percent: 50) ? "500 Internal Server Error" : nil
    }

    /// The timestamp's age is not checked, because faults move the nodes' clocks.
    private func isSigned(_ request: Request, id: String) -> Bool {
        guard let timestamp = request.headers.first("webhook-timestamp"),
            let signatures = request.headers.first("webhook-signature")
        else { return false }
        let signed = Array("\(id).\(timestamp).".utf8) + request.body
        let mac = HMACKey(algorithm: .sha256, key: secret).authenticate(signed)
        return signatures.split(separator: " ").contains("v1,\(Base64.string(mac))")
    }
}
