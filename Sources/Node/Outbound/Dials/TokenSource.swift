import Configuration
import HTTP
import Providers
import Raft

/// Gets and keeps one carrier's OAuth token, with one request at a time and only when a dial asks.
final class TokenSource {
    /// For a request, and for a dial's wait; the rest of the dial's time is left to its own request.
    static let timeout = Duration.seconds(4)

    let client: any ServiceClient
    let target: String
    /// Whose token is cached or requested.
    private var owner: OAuthClient?
    private var cached: (grant: OAuthClient.Grant, renewAt: Instant, usableUntil: Instant)?
    private var requestedAt: Instant?
    /// The endpoint has refused the last request for good.
    private(set) var wasRefused = false
    /// What the last `poll` has brought, for the dials that have waited.
    private var arrived: OAuthClient.Grant?

    init(target: String, client: any ServiceClient) {
        (self.target, self.client) = (target, client)
    }

    /// Call it once in each iteration, before `grant`.
    func poll(at now: Instant) {
        arrived = nil
        guard let start = requestedAt else { return }
        client.expire(at: now)
        guard let result = client.takeResults().first?.result else { return }
        let grant: OAuthClient.Grant =
            switch result {
            case .response(let response, _): OAuthClient.grant(in: response)
            case .failed(let failure): .failed(String(failure.reason.prefix(120)))
            }
        (requestedAt, arrived) = (nil, grant)
        if case .response(let response, _) = result {
            wasRefused = response.status < 500 && response.status != 429
        }
        guard case .token(_, let lifetime) = grant else { return }
        // A token must still be valid when its request reaches the carrier.
        let margin = min(lifetime / 4, .seconds(30))
        cached = (grant, start.advanced(by: lifetime / 2), start.advanced(by: lifetime - margin))
    }

    /// Returns `nil` while the dial has to wait; a usable token is renewed in the background.
    func grant(for oauth: OAuthClient, at now: Instant) -> OAuthClient.Grant? {
        if owner != oauth {
            client.cancelAll()
            (owner, cached, requestedAt, arrived) = (oauth, nil, nil, nil)
        }
        if requestedAt == nil, arrived == nil, now >= cached?.renewAt ?? now {
            (requestedAt, wasRefused) = (now, false)
            client.send(
                OutboundRequest(oauth.request(to: target)),
                id: 0,
                at: now,
                until: now.advanced(by: Self.timeout)
            )
        }
        if let cached, now < cached.usableUntil { return cached.grant }
        return arrived
    }

    /// Forgets a token that the carrier has refused, unless a newer one has replaced it.
    func discard(_ refused: Secret) {
        if case .token(let token, _)? = cached?.grant, token.bytes == refused.bytes { cached = nil }
    }
}
