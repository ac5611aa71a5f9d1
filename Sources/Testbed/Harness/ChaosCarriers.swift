import Pseudorandom
package import CallPlayback
package import Chaos
import Client
import HTTP
package import Reactor
package import Relays

/// Two carriers with Twilio's API on loopback: the first fails in several ways, the second places every call.
package final class ChaosCarriers {
    /// A call that rings.
    package struct Call {
        package let id: String
        package let attempt: String
        /// For its first document and for its status.
        package let url: CallURL
        package let fallback: CallURL?
    }

    /// The most that a node accepts.
    package static let callsPerSecond = 1000
    /// Longer than a node waits for a carrier.
    private static let tooLateMilliseconds = 11_000

    private let loop: PollLoop
    package let servers: [LoopbackServer]
    private var random: RandomStream
    package private(set) var requests: [CarrierRequest] = []
    package private(set) var problems: [String] = []
    package var isFlaky = true
    /// If set, each of these prefixes has a main carrier of its own.
    package var prefixes: [String] = []
    package var maxCallsPerHour = 100_000
    package var placed: (Call) -> Void = { _ in }

    package init(_ loop: PollLoop, seed: UInt64) throws(SystemError) {
        self.loop = loop
        servers = [try LoopbackServer(loop), try LoopbackServer(loop)]
        random = RandomStream(seed: seed, stream: "carriers")
        for (index, server) in servers.enumerated() {
            server.handle = { [weak self] in self?.receive($0, isSpare: index > 0, $1) }
        }
    }

    private var accounts: [(name: String, server: LoopbackServer, settings: String)] {
        let own = prefixes.map { ("main\($0.dropFirst())", servers[0], "prefixes: [\"\($0)\"], ") }
        return (own.isEmpty ? [("main", servers[0], "")] : own) + [("spare", servers[1], "")]
    }

    /// Their section in a node's configuration, with limits that a run does not reach.
    package var settings: String {
        let carriers = accounts.map { name, server, settings in
            """
            { name: "\(name)", provider: "twilio", from: "+15005550001", calls_per_second: \(Self.callsPerSecond), \
            \(settings)api: "\(server.origin)" }
            """
        }
        return """
              dialing: {
                allowed_prefixes: ["+1"], max_calls_per_hour: \(maxCallsPerHour), ring_seconds: 5,
                carriers: [\(carriers.joined(separator: ", "))],
              },
            """
    }

    /// Their line in the secrets file.
    package var secrets: String {
        let account = "AC" + String(repeating: "0", count: 32)
        let entries = accounts.map(\.name).map {
            "\($0): { account: \"\(account)\", username: \"\(account)\", password: \"chaos-carrier-password\" }"
        }
        return "  carriers: { \(entries.joined(separator: ", ")) },"
    }

    private func receive(
        _ request: Request,
        isSpare: Bool,
        _ reply: @escaping (LoopbackServer.Reply) -> Void
    ) {
        guard let (url, dial) = Self.dial("Url", in: request),
            let attempt = url.path.split(separator: "/").last.map(String.init)
        else {
            problems.append("a carrier got a request without a dial's URL: \(request.target)")
            return reply(.respond(status: "400 Bad Request"))
        }
        let number = String(requests.count)
        let id = "CA" + String(repeating: "d", count: 32 - number.count) + number
        let created = LoopbackServer.Reply.respond(
            status: "201 Created",
            json: #"{"sid":"\#(id)","status":"queued"}"#
        )
        let (handling, response, delay): (CarrierRequest.Handling, LoopbackServer.Reply, Int) =
            switch isSpare || !isFlaky ? 100 : random.below(100) {
            case ..<20: (.refused, .respond(status: "429 Too Many Requests"), 0)
            case ..<28: (.unknown(rang: true), .respond(status: "500 Internal Server Error"), 0)
            case ..<36: (.unknown(rang: random.chance(percent: 50)), .reset, 0)
            case ..<40: (.unknown(rang: true), created, Self.tooLateMilliseconds)
            // Callbacks overtake this response, and faults have time to hit its sender.
            case ..<60: (.placed, created, random.between(500, 4000))
            default: (.placed, created, 0)
            }
        let seen = CarrierRequest(attempt: attempt, dial: dial, handling)
        requests.append(seen)
        let fallback = Self.dial("FallbackUrl", in: request)?.url
        if seen.rang { placed(Call(id: id, attempt: attempt, url: url, fallback: fallback)) }
        loop.after(milliseconds: delay) { reply(response) }
    }

    private static func dial(_ field: String, in request: Request) -> (url: CallURL, number: Int)? {
        guard let bytes = (try? Form(request.body))?.first(field) else { return nil }
        let text = String(decoding: bytes, as: UTF8.self)
        guard let path = text.firstRange(of: "/v1/"),
            let mark = text.firstRange(of: "verdict_dial="),
            let number = Int(text[mark.upperBound...].prefix { $0 != "-" })
        else { return nil }
        let (origin, target) = (text[..<path.lowerBound], text[path.lowerBound...])
        return (CallURL(origin: String(origin), target: String(target)), number)
    }
}
