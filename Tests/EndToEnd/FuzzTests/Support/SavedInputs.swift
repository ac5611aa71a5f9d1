import Digest
import Foundation

/// Inputs worth keeping: `Inputs/TARGET.txt` has one a line, in Base64, and comments after `#`.
enum SavedInputs {
    static let folder = URL(filePath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().appending(path: "Inputs").path

    static func read(_ target: String) throws -> [[UInt8]] {
        let path = "\(folder)/\(target).txt"
        guard FileManager.default.fileExists(atPath: path) else { return [] }
        return try PackageFiles.read(path).split(separator: UInt8(ascii: "\n"))
            .filter { $0.first != UInt8(ascii: "#") }
            .map { try require(Base64.decode($0), "each input in \(path) is in Base64") }
    }
}
