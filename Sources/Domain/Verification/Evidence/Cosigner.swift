internal import Digest

/// The public keys with which a node cosigns checkpoints; the log carries them, so that every node knows all.
package struct Cosigner: Hashable, Sendable {
    package static let maxKeys = 16

    package var node: UInt32
    package var region: String
    /// Ed25519; the node signs with the first.
    package var keys: [[UInt8]]

    package init(node: UInt32, region: String, keys: [[UInt8]]) {
        (self.node, self.region, self.keys) = (node, region, keys)
    }

    package func verifierKeys(cluster: String) -> [VerifierKey] {
        keys.map { VerifierKey(.cosigner, name: "verdict/\(cluster)/node-\(node)/\(region)", $0) }
    }

    func encode(into bytes: inout [UInt8]) {
        bytes.append(varint: UInt64(node))
        bytes.append(text: region)
        bytes.append(varint: UInt64(keys.count))
        for key in keys { bytes.append(contentsOf: key) }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        self.init(node: try reader.number("node"), region: try reader.text("region"), keys: [])
        for _ in 0..<(try reader.count(ofAtLeast: Ed25519.keyByteCount)) {
            keys.append(try reader.bytes(Ed25519.keyByteCount))
        }
        guard Token.isValid(text: region), keys.count <= Cosigner.maxKeys else {
            throw .invalid(field: "cosigner")
        }
    }
}

/// What an attempt contributes to its evidence file.
package struct EvidenceSource: Sendable {
    package var flow: String
    package var state: AttemptState
    /// `nil` while it is open, and if it was opened at level 1.
    package var sequence: UInt64?
    /// What the leaf's commitment hashes; empty once the details are removed.
    package var timeline: [UInt8]
}

extension StateMachine {
    package func cosigner(_ node: UInt32) -> Cosigner? { cosigners.first { $0.node == node } }

    mutating func apply(_ cosigner: Cosigner) {
        cosigners.removeAll { $0.node == cosigner.node }
        if !cosigner.keys.isEmpty { cosigners.append(cosigner) }
    }

    /// `nil` if the attempt is unknown; it must be loaded.
    package func evidenceSource(of id: AttemptID) -> EvidenceSource? {
        look(id) {
            EvidenceSource(
                flow: $0.flow.definition.name,
                state: $0.state,
                sequence: $0.feedSequence,
                timeline: $0.isCompact || $0.feedSequence == nil
                    ? [] : $0.committedBytes(calendar, restores)
            )
        }
    }
}
