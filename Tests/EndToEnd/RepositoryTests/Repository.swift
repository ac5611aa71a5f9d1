import Foundation

/// This repository's own files.
enum Repository {
    static let root: URL = URL(fileURLWithPath: #filePath)
        .deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent()

    struct File: Sendable {
        /// Relative to the root.
        var path: String
        var lines: [Substring]
        fileprivate var data: Data

        /// A search of the bytes, which is much faster than a search of the lines.
        func contains(_ text: String) -> Bool { data.range(of: Data(text.utf8)) != nil }

        /// So many bytes from each place where the text stands.
        func excerpts(startingWith text: String, bytes: Int) -> [String] {
            var found: [String] = []
            var start = data.startIndex
            while let range = data.range(of: Data(text.utf8), in: start..<data.endIndex) {
                found.append(
                    String(decoding: data[range.lowerBound...].prefix(bytes), as: UTF8.self)
                )
                start = range.upperBound
            }
            return found
        }

        /// `path:line`, counted from 1, of each line that a rule does not like.
        func places(where isBad: (Substring) -> Bool) -> [String] {
            lines.enumerated().filter { isBad($0.element) }.map { "\(path):\($0.offset + 1)" }
        }
    }

    /// The entries of a directory that belong to the repository; build products do not.
    static func entries(_ path: String = "") throws -> [String] {
        try FileManager.default
            .contentsOfDirectory(atPath: root.appendingPathComponent(path).path)
            .filter { !isProduct($0) && !(path.isEmpty && madeByManual.contains($0)) }
            .sorted()
    }

    /// What the manual's commands leave at the top level.
    private static let madeByManual: Set<String> = ["backup", "new", "chaos.html"]

    private static func isProduct(_ name: String) -> Bool {
        name == ".git" || name.hasPrefix(".build") || name == ".verdict" || name.hasPrefix(".swp")
            || name == "Package.resolved" || name.hasSuffix(".profraw") || name == "__pycache__"
    }

    /// All text files under a directory, or the one file.
    static func files(under path: String, withExtension ext: String? = nil) throws -> [File] {
        let url = root.appendingPathComponent(path)
        guard exists(path) else { return [] }
        let isDirectory = try url.resourceValues(forKeys: [.isDirectoryKey]).isDirectory ?? false
        if !isDirectory {
            guard ext == nil || url.pathExtension == ext else { return [] }
            let data = try Data(contentsOf: url)
            let text = String(decoding: data, as: UTF8.self)
            let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
            return [File(path: path, lines: lines, data: data)]
        }
        return try entries(path).flatMap { try files(under: "\(path)/\($0)", withExtension: ext) }
    }

    /// A folder `Sources/LAYER/NAME`.
    struct Module: Sendable {
        var layer: String
        var name: String

        func files() throws -> [File] {
            let folder = "Sources/\(layer)/\(name)/"
            return try Repository.all().filter {
                $0.path.hasPrefix(folder) && $0.path.hasSuffix(".swift")
            }
        }
    }

    static func layers() throws -> [String] { try entries("Sources").filter { $0 != "README.md" } }

    static func modules() throws -> [Module] {
        try layers().flatMap { layer in
            try entries("Sources/\(layer)").map { Module(layer: layer, name: $0) }
        }
    }

    /// Files that people read.
    static func documents() throws -> [File] {
        try files(under: "README.md") + files(under: "Sources/README.md")
            + files(under: "Tests/README.md") + files(under: "docs", withExtension: "md")
    }

    /// Every text file of the repository.
    static func all() throws -> [File] { try allFiles.get() }

    /// Splitting them into lines takes seconds, so the tests share one reading.
    private static let allFiles = Result { try entries().flatMap { try files(under: $0) } }

    static func exists(_ path: String) -> Bool {
        FileManager.default.fileExists(atPath: root.appendingPathComponent(path).path)
    }
}
