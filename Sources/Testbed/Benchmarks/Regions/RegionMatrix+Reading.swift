import CLI
package import Client
import Configuration
import ConfigurationIO
import FoundationEssentials
package import Relays

extension RegionMatrix {
    private struct Document: Decodable {
        var regions: [String]
        var round_trip_ms: [[Double]]
    }

    package static let mostRegions = LocalCluster.maxNodes

    /// A matrix by its name, or else read from a file (JSON5).
    ///
    /// Throws what is wrong with it.
    package static func load(_ name: String) throws(CommandFailure) -> RegionMatrix {
        if let matrix = known.first(where: { $0.name == name }) { return matrix }
        let bytes: [UInt8]
        do throws(ConfigurationError) {
            bytes = try ConfigurationFile(readingText: name).bytes
        } catch {
            let names = known.map(\.name).joined(separator: ", ")
            throw CommandFailure(.usage, "--matrix: neither one of \(names) nor a file:\n\(error)")
        }
        return try RegionMatrix(reading: bytes, from: name)
    }

    package init(reading bytes: [UInt8], from path: String) throws(CommandFailure) {
        let decoder = JSONDecoder()
        decoder.allowsJSON5 = true
        let document: Document
        do {
            document = try decoder.decode(Document.self, from: Data(bytes))
        } catch {
            throw CommandFailure(
                .usage,
                "\(path): must be {regions: [NAME, …], round_trip_ms: [[…], …]}: \(error)"
            )
        }
        self.init(name: path, regions: document.regions, milliseconds: document.round_trip_ms)
        if let problem { throw CommandFailure(.usage, "\(path): \(problem)") }
    }

    private var problem: String? {
        guard (3...RegionMatrix.mostRegions).contains(count) else {
            return "regions must be 3…\(RegionMatrix.mostRegions), are \(count)"
        }
        for region in regions {
            let isName =
                !region.isEmpty && region.utf8.count <= 64
                && region.utf8.allSatisfy {
                    (48...57).contains($0) || (65...90).contains($0) || (97...122).contains($0)
                        || $0 == 45 || $0 == 46 || $0 == 95
                }
            guard isName else {
                return "a region must be 1–64 characters of A-Z a-z 0-9 . _ -, is \"\(region)\""
            }
        }
        guard Set(regions).count == count else { return "regions must differ" }
        guard milliseconds.count == count, milliseconds.allSatisfy({ $0.count == count }) else {
            return "round_trip_ms must be \(count) rows of \(count)"
        }
        for a in 0..<count {
            for b in 0..<count {
                let value = milliseconds[a][b]
                let place = "round_trip_ms: \(regions[a]) to \(regions[b])"
                if a == b, value != 0 { return "\(place) must be 0, is \(value)" }
                guard value >= 0, value <= 2000 else {
                    return "\(place) must be 0…2000, is \(value)"
                }
                guard value == milliseconds[b][a] else {
                    return "\(place) is \(value), the other way \(milliseconds[b][a])"
                }
            }
        }
        return nil
    }
}
