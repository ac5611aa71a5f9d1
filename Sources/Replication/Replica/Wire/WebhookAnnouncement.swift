import Journal
import Text
package import Verification

/// What one node's settings say of a webhook.
package struct WebhookAnnouncement: Hashable, Sendable {
    private static let maxNameBytes = 256

    /// That of the webhook's replicated state.
    package let name: String
    package let flows: FlowFilter

    package init(name: String, flows: FlowFilter) {
        self.name = name
        self.flows = flows
    }

    func encode(into out: inout [UInt8]) {
        out.append(block: Array(name.utf8))
        // The wire format has a flag for each state, which nobody reads.
        for _ in AttemptState.allCases { out.append(flag: true) }
        out.append(flag: flows.isLimited)
        guard let names = flows.names else { return }
        out.append(littleEndian: UInt32(names.count))
        for flow in names.sorted() { out.append(block: Array(flow.utf8)) }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        name = try Self.name(from: &reader)
        for _ in AttemptState.allCases { _ = try reader.bool() }
        flows = try reader.bool() ? try Self.flows(from: &reader) : .all
    }

    private static func flows(from reader: inout ByteReader) throws(WireError) -> FlowFilter {
        var names: Set<String> = []
        for _ in 0..<(try reader.count(minimumSize: 4, field: "number of flows")) {
            names.insert(try name(from: &reader))
        }
        return FlowFilter(names)
    }

    private static func name(from reader: inout ByteReader) throws(WireError) -> String {
        let bytes = try reader.block(limit: maxNameBytes, field: "name")
        guard let name = String(boundedIfUTF8: bytes) else { throw .invalid(field: "name") }
        return name
    }
}
