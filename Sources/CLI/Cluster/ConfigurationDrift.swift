import Configuration

/// Compares the fingerprints that nodes report of their settings.
enum ConfigurationDrift {
    /// The settings in which each node differs from most of the given nodes, sorted.
    ///
    /// A setting on which no majority agrees is listed for every node.
    static func differences(_ nodes: [Int: [String: String]]) -> [Int: [String]] {
        var names = Set(nodes.values.flatMap(\.keys))
        let key = Secrets.keyFingerprintName
        if Set(nodes.values.map { $0[key] }).count > 1 {
            names = names.filter { $0 == key || !$0.hasPrefix("secrets.") }
        }
        return nodes.mapValues { own in
            names.sorted().filter { name in
                nodes.values.count { $0[name] == own[name] } * 2 <= nodes.count
            }
        }
    }
}
