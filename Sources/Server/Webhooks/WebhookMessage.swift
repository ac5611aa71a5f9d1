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
        signer: WebhookSigner,
        at wall: WallTime
    ) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.member("type", item.alert.map { "alert.\($0.name)" } ?? "attempt.\(item.state.name)")
        json.member("timestamp", milliseconds: item.decidedAt.milliseconds)
        json.key("data")
        item.write(into: &json)
        json.endObject()
        let id = "msg_" + Hex.string(Array(item.leafHash.prefix(16)))
        let seconds = wall.milliseconds / 1000
        let host = endpoint.origin.description.drop { $0 != "/" }.dropFirst(2)
        let head = """
            POST \(endpoint.target) HTTP/1.1\r
            Host: \(host)\r
            User-Agent: verdict/\(VerdictVersion.text)\r
            Content-Type: application/json\r
            Content-Length: \(json.bytes.count)\r
            webhook-id: \(id)\r
            webhook-timestamp: \(seconds)\r
            webhook-signature: \(signer.signature(id: id, seconds: seconds, body: json.bytes))\r
            \r\n
            """
        return Array(head.utf8) + json.bytes
    }

    static func outcome(of result: WebhookClient.Result, at wall: WallTime)
        -> WebhookDispatcher.Outcome
    {
        switch result {
        case .failed(let reason): return .failed(reason: reason, retryAfterSeconds: nil)
        case .response(200..<300, _): return .delivered
        case .response(let status, let retryAfter):
            let note = (300..<400).contains(status) ? "; redirects are not followed" : ""
            return .failed(
                reason: "status \(status)\(note)",
                retryAfterSeconds: retryAfter.flatMap { seconds(retryAfter: $0, at: wall) }
            )
        }
    }

    /// Reads a number of seconds or a date (RFC 9110 §10.2.3).
    private static func seconds(retryAfter text: String, at wall: WallTime) -> UInt64? {
        if !text.isEmpty, text.utf8.allSatisfy(\.isDigit) { return UInt64(text) ?? .max }
        return InternetMessageDate.parse(text).map {
            (max($0, wall.milliseconds) - wall.milliseconds + 999) / 1000
        }
    }
}
