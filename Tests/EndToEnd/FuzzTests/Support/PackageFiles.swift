import Foundation

/// Finds the package's files by name, wherever their modules are.
enum PackageFiles {
    static func read(_ path: String) throws -> [UInt8] {
        Array(try Data(contentsOf: URL(filePath: path)))
    }

    /// Reads a fixture of another test module.
    static func fixture(_ name: String) throws -> [UInt8] {
        let path = try paths(under: "Tests").first { $0.hasSuffix("/Fixtures/\(name)") }
        return try read(try require(path, "there is a fixture \(name)"))
    }

    /// The Swift files under each folder of this name.
    static func sources(in folder: String) throws -> [String] {
        let prefix = try root().path
        return try paths(under: "Sources").filter {
            $0.hasSuffix(".swift") && $0.dropFirst(prefix.count).contains("/\(folder)/")
        }
    }

    private static func paths(under name: String) throws -> [String] {
        let folder = try root().appending(path: name).path
        return try FileManager.default.subpathsOfDirectory(atPath: folder).map { "\(folder)/\($0)" }
    }

    private static func root() throws -> URL {
        var folder = URL(filePath: #filePath).absoluteURL
        while !FileManager.default.fileExists(atPath: folder.path + "/Package.swift") {
            try check(folder.path != "/", "this file is in a package")
            folder.deleteLastPathComponent()
        }
        return folder
    }
}
