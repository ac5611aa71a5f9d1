/// A node whose cosignature holds.
package struct ProvedSigner: Hashable, Sendable {
    package var node: UInt32
    package var region: String
    /// By the node's own clock.
    package var signedAt: WallTime
}

/// The public keys that a verifier trusts, and its rule: the cluster and a majority of the listed nodes must sign.
package struct TrustedKeys: Sendable {
    package static let maxBytes = 256 * 1024

    private let keys: [VerifierKey]
    /// Takes the place of the majority, for a list of keys from several memberships.
    package var quorum: Int?

    /// Reads one key a line; blank lines, `#` comments and Windows line ends are allowed.
    package init(parsing bytes: [UInt8]) throws(EvidenceError) {
        guard bytes.count <= TrustedKeys.maxBytes else {
            throw EvidenceError(.keys, "the file has more than \(TrustedKeys.maxBytes) bytes")
        }
        var keys: [VerifierKey] = []
        for (number, line) in bytes[...].lines.enumerated() {
            var line = line.drop { $0 <= 0x20 }
            while let last = line.last, last <= 0x20 { line.removeLast() }
            guard !line.isEmpty, line.first != UInt8(ascii: "#") else { continue }
            guard let key = VerifierKey(line: line) else {
                throw EvidenceError(.keys, "line \(number + 1) is not an Ed25519 verifier key")
            }
            keys.append(key)
        }
        guard !keys.isEmpty else { throw EvidenceError(.keys, "the file has no keys") }
        self.keys = keys
    }

    /// The number of nodes that have keys for an origin's cluster.
    package func nodeCount(of origin: String) -> Int {
        Set(keys.compactMap { $0.node(of: origin)?.node }).count
    }

    /// Checks the signatures of the known keys; others are ignored, as c2sp.org/signed-note requires.
    package func verify(_ checkpoint: SignedCheckpoint) throws(EvidenceError) -> [ProvedSigner] {
        let origin = checkpoint.head.origin
        guard keys.contains(where: { $0.kind == .log && $0.name == origin }) else {
            throw EvidenceError(
                .signatures,
                "no key is known for the origin \(origin); a restored cluster has a new origin and new verifier keys"
            )
        }
        var used: [VerifierKey] = []
        var signers: [ProvedSigner] = []
        var hint = ""
        for signature in checkpoint.signatures {
            guard let key = keys.first(where: signature.names) else {
                hint =
                    "; a signature has an unknown key: after a rotation or a change of members, get a new keys file"
                continue
            }
            guard checkpoint.head.isSigned(signature, by: key) else {
                throw EvidenceError(.signatures, "the signature of \(key.name) does not hold")
            }
            let owner = key.node(of: origin)
            // A cosignature does not cover the key's name, so a key counts once under any name.
            guard !used.contains(where: { $0.key == key.key }),
                !signers.contains(where: { $0.node == owner?.node })
            else { continue }
            used.append(key)
            guard let (node, region) = owner else { continue }
            let time = WallTime(milliseconds: min(signature.seconds, .max / 1000) * 1000)
            signers.append(ProvedSigner(node: node, region: region, signedAt: time))
        }
        guard used.contains(where: { $0.kind == .log && $0.name == origin }) else {
            throw EvidenceError(.signatures, "the cluster's signature is missing\(hint)")
        }
        let nodes = nodeCount(of: origin)
        let needed = quorum ?? nodes / 2 + 1
        guard signers.count >= needed else {
            throw EvidenceError(
                .signatures,
                "too few cosignatures: \(signers.count) of \(nodes) nodes signed, and \(needed) must\(hint)"
            )
        }
        return signers.sorted { $0.node < $1.node }
    }
}

extension VerifierKey {
    /// The node of the origin's cluster that this key belongs to; `nil` for any other, such as a witness.
    fileprivate func node(of origin: String) -> (node: UInt32, region: String)? {
        let parts = name.split(separator: "/")
        guard kind == .cosigner, parts.count == 4, parts[2].hasPrefix("node-"),
            parts.prefix(2) == origin.split(separator: "/").prefix(2),
            let node = UInt32(parts[2].dropFirst(5))
        else { return nil }
        return (node, String(parts[3]))
    }
}
