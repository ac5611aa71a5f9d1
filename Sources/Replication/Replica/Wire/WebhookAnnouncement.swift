import Journal
import Text
import Verification

/// The bytes of one name in `PeerMessage.webhooks`.
///
/// Release 0.8.0 follows each name with the states and flows that it sends. This release lists none, and skips them.
enum WebhookAnnouncement {
    private static let maxNameBytes = 256

    static func encode(_ name: String, into out: inout [UInt8]) {
        out.append(block: Array(name.utf8))
        for _ in AttemptState.allCases { out.append(flag: false) }
        // An empty list of flows follows.
        out.append(flag: true)
        out.append(littleEndian: UInt32(0))
    }

    static func name(from reader: inout ByteReader) throws(WireError) -> String {
        let bytes = try reader.block(limit: maxNameBytes, field: "name")
        guard let name = String(boundedIfUTF8: bytes) else { throw .invalid(field: "name") }
        for _ in AttemptState.allCases { _ = try reader.bool() }
        let flows =
            try reader.bool() ? try reader.count(minimumSize: 4, field: "number of flows") : 0
        for _ in 0..<flows { _ = try reader.block(limit: maxNameBytes, field: "name") }
        return name
    }
}
