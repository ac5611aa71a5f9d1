import Pseudorandom
package import Chaos
import Client
import Digest
import HTTP
package import Reactor
package import Relays

/// A webhook endpoint on loopback that records every request and fails some on purpose.
package final class WebhookReceiver {
    private struct Event: Decodable {
        var type: String
        var timestamp: String
        var data: FeedPage.Item
    }

    /// Failures on purpose per item; the retry schedule leaves room for those that faults cause.
    private static let maxFailures = 3
    private static let retrySchedule = Array(repeating: 1, count: 16)

    package let server: LoopbackServer
    private let secret = SecureRandom.bytes(32)
    private var random: RandomStream
    private var failures: [String: Int] = [:]
    package var isFlaky = true
    package var received: (ObservedDelivery) -> Void = { _ in }

    package init(_ loop: PollLoop, seed: UInt64) throws(SystemError) {
        server = try LoopbackServer(loop)
        random = RandomStream(seed: seed, stream: "webhook")
        server.handle = { [weak self] request, reply in reply(self?.receive(request) ?? .close) }
    }

    /// Its line in a node's configuration.
    package var settings: String {
        let url = "\(server.origin)/outcomes"
        return "  webhooks: { chaos: { url: \"\(url)\", retry_schedule: \(Self.retrySchedule) } },"
    }

    /// Its line in the secrets file.
    package var secrets: String {
        "  webhooks: { chaos: { secrets: [\"whsec_\(Base64.string(secret))\"] } },"
    }

    private func receive(_ request: Request) -> LoopbackServer.Reply {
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
        guard fails else { return .respond(status: "200 OK") }
        return random.chance(percent: 50) ? .respond(status: "500 Internal Server Error") : .close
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
