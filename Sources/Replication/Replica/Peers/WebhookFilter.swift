import Journal
import Text
package import Verification

/// The items that one node's settings send to a webhook.
///
/// Nodes tell each other theirs, so that a leader that has not been reloaded yet passes nothing over.
package struct WebhookFilter: Hashable, Sendable {
    private static let maxNameBytes = 256

    /// That of the webhook's replicated state.
    package let name: String
    private let states: Set<AttemptState>
    private let flows: FlowFilter

    package init(name: String, states: Set<AttemptState>, flows: FlowFilter) {
        self.name = name
        self.states = states
        self.flows = flows
    }

    package func allows(_ item: FeedItem) -> Bool {
        flows.allows(item.flow) && (item.alert != nil || states.contains(item.state))
    }

    func encode(into out: inout [UInt8]) {
        out.append(block: Array(name.utf8))
        for state in AttemptState.allCases { out.append(flag: states.contains(state)) }
        out.append(flag: flows.isLimited)
        guard let names = flows.names else { return }
        out.append(littleEndian: UInt32(names.count))
        for flow in names.sorted() { out.append(block: Array(flow.utf8)) }
    }

    init(from reader: inout ByteReader) throws(WireError) {
        name = try Self.name(from: &reader)
        var states: Set<AttemptState> = []
        for state in AttemptState.allCases {
            if try reader.bool() { states.insert(state) }
        }
        self.states = states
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
        guard let name = String(boundedIfUTF8: bytes) else {
            throw .invalid(field: "name")
        }
        return name
    }
}
