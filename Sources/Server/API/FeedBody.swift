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

/// Renders runs of feed items.
///
/// It keeps the last result, because readers at the end of the feed all get the same items.
struct FeedRenderer {
    private struct Rendered {
        var first: UInt64?
        var last: UInt64?
        var bytes: [UInt8]

        func shows(_ items: [FeedItem]) -> Bool {
            first == items.first?.sequence && last == items.last?.sequence
        }
    }

    private var lastPage: Rendered?
    private var lastEvents: Rendered?

    /// `origin` must be the same in every call.
    mutating func page(_ items: [FeedItem], origin: String) -> [UInt8] {
        if let lastPage, lastPage.shows(items) { return lastPage.bytes }
        var json = JSONText()
        json.beginObject()
        json.member("origin", origin)
        json.key("items")
        json.beginArray()
        for item in items { item.write(into: &json) }
        json.endArray()
        json.endObject()
        lastPage = Rendered(
            first: items.first?.sequence,
            last: items.last?.sequence,
            bytes: json.bytes
        )
        return json.bytes
    }

    /// One server-sent event for each item.
    mutating func events(_ items: [FeedItem]) -> [UInt8] {
        if let lastEvents, lastEvents.shows(items) { return lastEvents.bytes }
        var bytes: [UInt8] = []
        for item in items {
            var json = JSONText()
            item.write(into: &json)
            bytes.append(contentsOf: "id: \(item.sequence)\ndata: ".utf8)
            bytes.append(contentsOf: json.bytes)
            bytes.append(contentsOf: "\n\n".utf8)
        }
        lastEvents = Rendered(
            first: items.first?.sequence,
            last: items.last?.sequence,
            bytes: bytes
        )
        return bytes
    }
}
