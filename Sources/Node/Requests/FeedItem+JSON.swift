internal import Digest
package import HTTP
package import Verification

extension FeedItem {
    /// The item as the feed and webhooks show it.
    package func write(into json: inout JSONText, origin: String? = nil) {
        json.beginObject()
        json.member("sequence", sequence)
        if let alert { json.member("type", alert.name) }
        json.member("attempt", attempt.text)
        json.member("flow", flow)
        if alert == nil { json.member("state", state.name) }
        if let claimed { json.member("claimed", claimed.name) }
        if isFraud { json.member("reason", DigitsCheck.fraud.name) }
        if let dialFailure { json.member("reason", dialFailure.name) }
        if let cause { json.member("cause", cause.name) }
        if isAfterRestore { json.member("after_restore", true) }
        if let country { json.member("country", country) }
        if let carrier { json.member("carrier", carrier) }
        if let region { json.member("region", region) }
        if isOutcome {
            json.member("index", index.number)
            json.member("decided_at", milliseconds: date.milliseconds)
            json.member("leaf", Base64.string(leaf))
        } else {
            json.member("at", milliseconds: date.milliseconds)
        }
        if let origin { json.member("origin", origin) }
        json.endObject()
    }
}
