import Client
import Configuration
import Providers

/// The origins of `verdict init --public`, at which platforms reach each region.
struct PublicOrigins {
    private var byRegion: [String: String] = [:]
    /// In the order of the nodes, each origin once.
    private var distinct: [String] = []

    /// `regions` are those of the nodes that take calls.
    init(_ arguments: Arguments, regions: [String]) throws(CommandFailure) {
        for text in arguments.all("--public") {
            let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, PublicOrigin(parts[1]) != nil else {
                throw arguments.failure(
                    "--public must be a region and an origin without a trailing slash, such as "
                        + "eu-west=https://eu.verdict.example, is \(text.debugDescription)"
                )
            }
            let region = parts[0]
            guard regions.contains(region) else {
                throw arguments.failure(
                    "--public: no --node has the region \(region.debugDescription)"
                )
            }
            guard byRegion.updateValue(parts[1], forKey: region) == nil else {
                throw arguments.failure("--public: \(region) is given twice")
            }
        }
        guard !byRegion.isEmpty else { return }
        for region in regions {
            guard let origin = byRegion[region] else {
                throw arguments.failure(
                    "--public is missing for \(region), so its calls would go to a private address"
                )
            }
            if !distinct.contains(origin) { distinct.append(origin) }
        }
        guard distinct.count <= NodeConfiguration.maxPublicOrigins else {
            throw arguments.failure(
                "--public must name at most \(NodeConfiguration.maxPublicOrigins) different origins"
            )
        }
    }

    subscript(region: String) -> String? { byRegion[region] }

    /// A node's `public`: dials name the first origin, and the others verify calls that their balancers send over.
    func list(for region: String) -> [String]? {
        byRegion[region].map { own in [own] + distinct.filter { $0 != own } }
    }
}
