internal import Digest
import HTTP
internal import Requests
internal import Verification

/// Renders runs of feed items.
///
/// It keeps the last result, because readers at the end of the feed all get the same items.
struct FeedRenderer {
    private struct Rendered {
        private let first: FeedItem?
        private let sequences: [UInt64]
        let bytes: [UInt8]

        init(_ items: [FeedItem], as bytes: [UInt8]) {
            (first, sequences, self.bytes) = (items.first, items.map(\.sequence), bytes)
        }

        /// Sequences alone would not tell an alert from an outcome.
        func shows(_ items: [FeedItem]) -> Bool {
            first == items.first && sequences.elementsEqual(items.lazy.map(\.sequence))
        }
    }

    private var lastPage: (items: Rendered, cursor: UInt64?, flows: FlowFilter)?
    private var lastEvents: Rendered?

    /// `origin` must be the same in every call.
    mutating func page(_ items: [FeedItem], origin: String, cursor: UInt64?, flows: FlowFilter)
        -> [UInt8]
    {
        if let lastPage, lastPage.items.shows(items), lastPage.cursor == cursor,
            lastPage.flows == flows
        {
            return lastPage.items.bytes
        }
        var json = JSONText()
        json.beginObject()
        json.member("origin", origin)
        json.key("items")
        json.beginArray()
        for item in items { item.write(into: &json) }
        json.endArray()
        if let cursor { json.member("cursor", cursor) }
        if let names = flows.names {
            json.key("flows")
            json.beginArray()
            for name in names.sorted() { json.string(name) }
            json.endArray()
        }
        json.endObject()
        lastPage = (Rendered(items, as: json.bytes), cursor, flows)
        return json.bytes
    }

    /// One server-sent event for each item, with the origin, because `EventSource` cannot read headers.
    mutating func events(_ items: [FeedItem], origin: String) -> [UInt8] {
        if let lastEvents, lastEvents.shows(items) { return lastEvents.bytes }
        var bytes: [UInt8] = []
        for item in items {
            var json = JSONText()
            item.write(into: &json, origin: origin)
            bytes.append(contentsOf: "id: \(item.sequence)\ndata: ".utf8)
            bytes.append(contentsOf: json.bytes)
            bytes.append(contentsOf: "\n\n".utf8)
        }
        lastEvents = Rendered(items, as: bytes)
        return bytes
    }
}
