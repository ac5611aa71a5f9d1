internal import Digest
internal import Raft
internal import Replica
internal import Verification

extension EvidenceKeys {
    init(simulated node: NodeID) {
        func key(_ number: UInt32) -> [Ed25519.PrivateKey] {
            [Ed25519.PrivateKey(seed: [UInt8](repeating: UInt8(number), count: 32))].compactMap {
                $0
            }
        }
        self.init(cluster: key(0), node: key(node.number), region: "r\(node.number)")
    }
}

extension QueryOracle {
    /// An evidence file must verify, and prove the model's outcome.
    func check(_ file: EvidenceFile, nodes: [NodeID], quorum: Int?) -> String? {
        let origin = file.checkpoint.head.origin
        let keys = nodes.flatMap { node in
            let own = EvidenceKeys(simulated: node)
            return own.cluster.map { VerifierKey(.log, name: origin, $0.publicKey.bytes) }
                + Cosigner(
                    node: node.number,
                    region: own.region,
                    keys: own.node.map(\.publicKey.bytes)
                )
                .verifierKeys(cluster: "simulated")
        }
        do {
            var trusted = try TrustedKeys(parsing: keys.flatMap { "\($0)\n".utf8 })
            trusted.quorum = quorum
            let leaf = try EvidenceFile(parsing: file.bytes).verify(with: trusted).leaf
            let proved = DomainModel.Decided(
                attempt: leaf.attempt,
                state: leaf.state,
                index: leaf.index.number,
                time: leaf.decidedAt.milliseconds
            )
            var expected = model.decisions.dropFirst(Int(leaf.sequence)).first
            if let time = expected?.time { expected?.time = model.dates.date(of: time) }
            // A leaf has no reason.
            expected?.isFraud = false
            expected?.dialFailure = nil
            return proved == expected
                ? nil : "it proves \(proved), not \(expected, default: "nothing")"
        } catch {
            return "its evidence is refused: \(error)"
        }
    }
}
