internal import Digest
import HTTP
internal import Providers
internal import Raft
package import Verification

/// The Ed25519 seeds that sign checkpoints; in each list the first one signs.
package struct EvidenceSeeds: Sendable {
    private var cluster: [Secret] = []
    /// By node number, so that the nodes of a local cluster can share one file.
    private var nodes: [UInt32: [Secret]] = [:]

    init(_ section: FieldReader, _ seen: inout SecretUses) {
        func seeds(_ fields: FieldReader, _ name: String) -> [Secret] {
            let items = fields.strings(name, problem: SecretText.ed25519KeyProblem)
            if items.count > Cosigner.maxKeys {
                fields.report(name, "must be a list of at most \(Cosigner.maxKeys) keys")
            }
            for item in items { seen.note(item.text, at: item.path) }
            return items.compactMap { SecretText.keyBytes($0.text) }.map { Secret(bytes: $0) }
        }
        cluster = seeds(section, "cluster_keys")
        let byNode = section.object("node_keys")
        for name in byNode.names {
            let keys = seeds(byNode, name)
            guard let node = UInt32(name), node > 0, name == "\(node)" else {
                byNode.report(name, "must be named by a node's number")
                continue
            }
            nodes[node] = keys
        }
        byNode.close()
        section.close()
    }

    var isEmpty: Bool { cluster.isEmpty && nodes.isEmpty }

    /// `nil` unless there are keys for both the cluster and this node.
    package func keys(for configuration: NodeConfiguration) -> EvidenceKeys? {
        func prepare(_ seeds: [Secret]) -> [Ed25519.PrivateKey] {
            seeds.compactMap { Ed25519.PrivateKey(seed: $0.bytes) }
        }
        guard !cluster.isEmpty, let own = nodes[configuration.node.number], !own.isEmpty else {
            return nil
        }
        return EvidenceKeys(
            cluster: prepare(cluster),
            node: prepare(own),
            region: configuration.region
        )
    }
}
