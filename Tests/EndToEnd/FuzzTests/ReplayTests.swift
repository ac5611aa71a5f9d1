import Foundation
import Testing

@Suite("the fuzz targets")
struct ReplayTests {
    private static let names = FuzzTargets.all.map { $0.name }

    /// A refused seed would leave the fuzzer in front of a checksum or a signature.
    @Test("every seed is accepted", arguments: names)
    func seeds(name: String) throws {
        let target = try FuzzTargets.named(name).init()
        for (number, seed) in try target.seeds().enumerated() {
            #expect(try target.run(seed), "seed \(number)")
        }
    }

    @Test("every saved input passes")
    func savedInputs() throws {
        for file in try FileManager.default.contentsOfDirectory(atPath: SavedInputs.folder) {
            let name = String(file.prefix { $0 != "." })
            let target = try FuzzTargets.named(name).init()
            for (number, input) in try SavedInputs.read(name).enumerated() {
                #expect(throws: Never.self, "\(file), input \(number)") { try target.run(input) }
            }
        }
    }

    @Test("every folder of a dictionary has sources")
    func dictionaries() throws {
        for folder in Set(FuzzTargets.all.flatMap { $0.dictionaryFolders }) {
            #expect(try !PackageFiles.sources(in: folder).isEmpty, "\(folder)")
        }
    }
}
