import Configuration
internal import Digest
internal import HTTP
internal import Raft
internal import Requests
internal import Verification

/// The HTTP messages of a delivery.
enum WebhookMessage {
    static func request(
        for item: FeedItem,
        to endpoint: WebhookSettings,
        credentials: WebhookCredentials,
        feedOrigin: String,
        at wall: WallTime
    ) -> OutboundRequest {
        var json = JSONText()
        json.beginObject()
        json.member("type", eventType(of: item))
        json.member("timestamp", milliseconds: item.date.milliseconds)
        json.member("origin", feedOrigin)
        json.key("data")
        item.write(into: &json)
        json.endObject()
        let id = "msg_" + Hex.string(Array(item.leafHash.prefix(16)))
        return signed(json.bytes, id: id, to: endpoint.target, credentials: credentials, at: wall)
    }

    private static func eventType(of item: FeedItem) -> String {
        if let alert = item.alert { return "alert.\(alert.name)" }
        return item.isOutcome ? "attempt.\(item.state.name)" : "dispute.raised"
    }

    /// A request as Standard Webhooks describes it.
    static func signed(
        _ body: [UInt8],
        id: String,
        to target: String,
        credentials: WebhookCredentials,
        at wall: WallTime
    ) -> OutboundRequest {
        let seconds = wall.milliseconds / 1000
        let signature = credentials.signer.signature(id: id, seconds: seconds, body: body)
        let headers: [(name: String, value: String)] = [
            ("Content-Type", "application/json"), ("webhook-id", id),
            ("webhook-timestamp", "\(seconds)"), ("webhook-signature", signature),
        ]
        return OutboundRequest("POST", target, headers: headers + credentials.headers, body: body)
    }

    /// The reason names the node, because only its region may lack a route to the receiver.
    static func outcome(of result: OutboundResult, sentBy node: NodeID, at wall: WallTime)
        -> WebhookDispatcher.Outcome
    {
        let sender = "sent by node \(node.number)"
        switch result {
        case .failed(let failure):
            let isSlow = failure.isTimeout && failure.mayHaveBeenSent
            return .failed(
                isSlow ? .timedOut : .unavailable,
                reason: "\(failure.reason) (\(sender))"
            )
        case .response(let response, _):
            let (cause, note): (WebhookDispatcher.Cause, String)
            switch response.status {
            case 200..<300: return .delivered
            case 300..<400: (cause, note) = (.refused, "; redirects are not followed")
            case 410: (cause, note) = (.gone, "; the endpoint is paused until resume")
            case 429: (cause, note) = (.overloaded, "")
            case 502...504: (cause, note) = (.unavailable, "")
            default: (cause, note) = (.refused, "")
            }
            return .failed(
                cause,
                reason: "status \(response.status) from the receiver\(note) (request \(sender))",
                retryAfterSeconds: response.retryAfterSeconds(at: wall)
            )
        }
    }
}
