/// Regions and the round trips between them.
package struct RegionMatrix: Hashable, Sendable {
    package var name: String
    /// Of each node.
    package var regions: [String]
    /// Milliseconds, both ways together; symmetric, zero with oneself.
    package var milliseconds: [[Double]]

    /// The node that avoids leading and takes no calls.
    package var tieBreaker: Int?

    package var count: Int { regions.count }
    package var servingNodes: [Int] { (1...count).filter { $0 != tieBreaker } }

    package func nodes(inRegionOf node: Int) -> [Int] {
        (1...count).filter { regions[$0 - 1] == regions[node - 1] }
    }

    /// Delays a link by half of its round trip.
    package func delay(_ relay: Relay) {
        let roundTrip = milliseconds[relay.from - 1][relay.to - 1]
        relay.setDelay(nanoseconds: UInt64((roundTrip * 500_000).rounded()))
    }

    package init(name: String, regions: [String], milliseconds: [[Double]]) {
        self.name = name
        self.regions = regions
        self.milliseconds = milliseconds
    }

    /// From the sides above the diagonal, row by row.
    private init(_ name: String, _ regions: [String], _ sides: [Double], tieBreaker: Int? = nil) {
        self.tieBreaker = tieBreaker
        self.name = name
        self.regions = regions
        milliseconds = regions.map { _ in Array(repeating: 0, count: regions.count) }
        var place = 0
        for a in regions.indices {
            for b in regions.indices where b > a {
                milliseconds[a][b] = sides[place]
                milliseconds[b][a] = sides[place]
                place += 1
            }
        }
    }

    /// Round trips as they have been measured between regions of a public cloud, rounded; what is
    /// called by figures alone is made up.
    package static let known: [RegionMatrix] = [
        RegionMatrix(
            "virginia-ireland-singapore",
            ["virginia", "ireland", "singapore"],
            [81, 217, 175]
        ),
        RegionMatrix("80-150-220", ["a", "b", "c"], [80, 150, 220]),
        RegionMatrix("virginia-ireland-oregon", ["virginia", "ireland", "oregon"], [81, 88, 137]),
        RegionMatrix(
            "virginia-frankfurt-tokyo",
            ["virginia", "frankfurt", "tokyo"],
            [89, 145, 237]
        ),
        RegionMatrix(
            "ireland-frankfurt-virginia",
            ["ireland", "frankfurt", "virginia"],
            [20, 81, 88]
        ),
        RegionMatrix("10-20-25", ["near", "middle", "far"], [10, 20, 25]),
        RegionMatrix(
            "five-continents",
            ["virginia", "ireland", "singapore", "oregon", "frankfurt"],
            [81, 217, 88, 89, 175, 137, 20, 165, 162, 158]
        ),
        RegionMatrix(
            "2+2+1",
            ["east", "east", "west", "west", "tie-breaker"],
            [1, 60, 60, 24, 60, 60, 24, 1, 44, 44],
            tieBreaker: 5
        ),
    ]

    /// The one that is taken when none is named.
    package static func standard(nodes: Int) -> RegionMatrix? {
        known.first { $0.count == nodes }
    }
}
