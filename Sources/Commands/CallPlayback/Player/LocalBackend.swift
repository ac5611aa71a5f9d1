import Client
package import Configuration
import HTTP

/// The user's own voice application on this machine, to which the phone may take a call.
package struct LocalBackend: Sendable {
    /// Twilio's limit for a webhook.
    private static let timeout = Duration.seconds(15)

    private let allowed: TargetAllowList

    /// Keeps only the targets on loopback, so that the phone never requests another host.
    package init(_ targets: TargetAllowList) {
        allowed = TargetAllowList(
            targets.prefixes.filter { !$0.origin.isSecure && $0.origin.host == "127.0.0.1" }
        )
    }

    package func serves(_ url: CallURL) -> Bool { allowed.refusal(of: url.text) == nil }

    /// Returns the body of a successful response.
    func send(_ request: PlatformRequest) throws(CommandFailure) -> [UInt8] {
        // Without the query, which may hold a proof.
        let place = "\(request.url.origin)\(request.url.path)"
        guard serves(request.url), let origin = WebOrigin(request.url.origin) else {
            throw CommandFailure(.no, "\(place) is not an allowed target on this machine")
        }
        let response: Response
        do {
            response = try HTTPClient.send(
                request.http,
                to: origin,
                trust: nil,
                within: Self.timeout
            )
        } catch {
            throw CommandFailure(.no, "your backend at \(place) did not respond: \(error)")
        }
        guard (200..<300).contains(response.status) else {
            throw CommandFailure(.no, "your backend at \(place) responded with \(response.status)")
        }
        return response.body
    }
}
