internal import Digest
internal import HTTP
internal import Verification

extension FeedItem {
    /// The item as the feed and webhooks show it.
    func write(into json: inout JSONText) {
        json.beginObject()
        json.member("sequence", sequence)
        json.member("attempt", attempt.text)
        json.member("flow", flow)
        json.member("state", state.name)
        json.member("index", index.number)
        json.member("decided_at", milliseconds: decidedAt.milliseconds)
        json.member("leaf", Base64.string(leaf))
        json.endObject()
    }
}
