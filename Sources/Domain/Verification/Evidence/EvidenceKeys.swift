package import Digest

/// The private keys with which a node signs checkpoints; in each list the first one signs.
package struct EvidenceKeys: Sendable {
    /// The same on all nodes.
    package var cluster: [Ed25519.PrivateKey]
    package var node: [Ed25519.PrivateKey]
    package var region: String

    package init(cluster: [Ed25519.PrivateKey], node: [Ed25519.PrivateKey], region: String) {
        (self.cluster, self.node, self.region) = (cluster, node, region)
    }
}
