/// One number for the settings that should be equal on all nodes.
///
/// A file that states a default has another hash than a file that leaves it out, although both mean the same. Releases
/// must agree on each hash during an upgrade, so a node does not change its own. It recognises the other one instead.
package struct SettingsHash: Sendable {
    /// The hash of this node's file, as it is written.
    package let own: UInt64
    /// The hashes of the same settings with all defaults stated, and with all of them left out.
    private let equivalents: [UInt64]

    package init(_ fingerprints: [String: String]) {
        let defaults = NodeConfiguration.defaultFingerprints
        let stated = fingerprints.merging(defaults) { own, _ in own }
        let omitted = fingerprints.filter { defaults[$0.key] != $0.value }
        own = NodeConfiguration.hash(of: fingerprints)
        equivalents = [stated, omitted].map(NodeConfiguration.hash)
    }

    /// Whether another node's hash stands for the same settings.
    package func matches(_ other: UInt64) -> Bool { equivalents.contains(other) }

    /// The hash on which the nodes with these settings agree, given those that they report.
    package func agreed(with reported: [UInt64]) -> UInt64 {
        reported.filter(matches).reduce(own, min)
    }
}
