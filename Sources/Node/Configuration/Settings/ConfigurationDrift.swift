/// Compares the fingerprints that nodes report of their settings.
package enum ConfigurationDrift {
    /// A node with `placement.lead: false` may lack the settings that begin so.
    private static let callSettings = [
        "dialing", "webhooks.", "secrets.carriers.", "secrets.checkers.", "secrets.providers.",
        "secrets.webhooks.",
    ]

    /// The settings in which each node differs from most of the given nodes, sorted.
    ///
    /// A setting on which no majority agrees is listed for every node.
    package static func differences(_ nodes: [Int: [String: String]], optedOut: [Int]) -> [Int:
        [String]]
    {
        let nodes = nodes.mapValues {
            $0.merging(NodeConfiguration.defaultFingerprints) { stated, _ in stated }
        }
        var names = Set(nodes.values.flatMap(\.keys))
        let key = Secrets.keyFingerprintName
        if Set(nodes.values.map { $0[key] }).count > 1 {
            names = names.filter { $0 == key || !$0.hasPrefix("secrets.") }
        }
        var differences = nodes.mapValues { _ in [String]() }
        for name in names.sorted() {
            let mayLack = callSettings.contains(where: name.hasPrefix) ? optedOut : []
            let compared = nodes.filter { $0.value[name] != nil || !mayLack.contains($0.key) }
            for (node, own) in compared
            where compared.values.count(where: { $0[name] == own[name] }) * 2 <= compared.count {
                differences[node]?.append(name)
            }
        }
        return differences
    }
}
