/// How a cluster's voters are spread over regions.
package struct RegionLayout: Encodable, Sendable {
    private let regions: [String]

    /// Takes the region of each voter.
    package init(voters regions: [String]) { self.regions = regions }

    /// The regions without which no majority is left; a cluster in one region claims to survive no such loss.
    private var criticalRegions: [String] {
        let names = Set(regions).sorted()
        return names.count > 1 ? names.filter { 2 * voters(in: $0) >= regions.count } : []
    }

    package var warnings: [String] {
        criticalRegions.map {
            "the loss of region \($0) would stop decisions: it has \(voters(in: $0)) of \(regions.count) voters; "
                + "keep fewer than half in each region (docs/operate/regions.md)"
        }
    }

    package func encode(to encoder: any Encoder) throws { try criticalRegions.encode(to: encoder) }

    private func voters(in region: String) -> Int { regions.count { $0 == region } }
}
