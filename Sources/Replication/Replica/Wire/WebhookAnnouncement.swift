import Journal
import Text
package import Verification

/// What one node's settings say of a webhook.
///
/// This release reads the name and the flows. During an upgrade, a leader of release 0.8.0 also reads the states: it
/// drops an outcome that it has postponed for a peer as soon as that peer no longer lists it.
package struct WebhookAnnouncement: Hashable, Sendable {
    private static let maxNameBytes = 256

    /// That of the webhook's replicated state.
    package let name: String
    private let states: Set<AttemptState>
    package let flows: FlowFilter

    package init(name: String, states: Set<AttemptState>, flows: FlowFilter) {
        self.name = name
        self.states = states
        self.flows = flows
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
        guard let name = String(boundedIfUTF8: bytes) else { throw .invalid(field: "name") }
        return name
    }
}
