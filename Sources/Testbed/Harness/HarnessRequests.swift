import CallPlayback
package import Client
import HTTP
import Providers
import Reactor
import Verification

/// The bytes of a run's requests; `node` is an index into the cluster file's nodes.
package struct HarnessRequests {
    private let file: ClusterFile
    private let hosts: [String]
    private let twilio: TwiMLClient
    /// One time for all callbacks, so that a repeat has the same bytes.
    private let startedAt = Clock.wallMilliseconds()

    package init(_ file: ClusterFile) throws(CommandFailure) {
        _ = try (file.tokens.ingest, file.tokens.read, file.tokens.operate)
        self.file = file
        hosts = file.nodes.map(\.host)
        twilio = TwiMLClient(twilio: try file.twilioSecret())
    }

    package func bytes<Body>(_ endpoint: Endpoint<Body>, node: Int) -> [UInt8] {
        // The initializer has checked the tokens.
        (try? endpoint.request(file.tokens))?.bytes(host: hosts[node]) ?? []
    }

    /// Twilio says that a call has ended, which any 2xx answers.
    package func ended(_ call: String, of attempt: String, node: Int) -> [UInt8] {
        let event = CallEvent(kind: .status(.ended(.completed)), call: call, time: startedAt)
        let link = twilio.link(to: attempt, at: file.nodes[node].public, urlToken: "")
        return twilio.request(for: event, to: link, now: startedAt)?.http.bytes(host: hosts[node])
            ?? []
    }
}

extension HarnessClient {
    /// Completes with the reply, or `nil` if there is none, and the time of the end.
    package func send<Body>(
        _ endpoint: Endpoint<Body>,
        to node: Int,
        _ requests: HarnessRequests,
        patience: UInt64,
        completion: @escaping (Reply<Body>?, UInt64) -> Void
    ) {
        send(requests.bytes(endpoint, node: node), to: node, patience: patience) { end, _, at in
            guard case .answered(let response) = end else { return completion(nil, at) }
            completion(Reply(response), at)
        }
    }
}
