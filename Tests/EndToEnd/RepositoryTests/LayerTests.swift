import Testing

/// The rule of imports in `Sources/README.md`, checked from the folders.
@Suite("the layers")
struct LayerTests {
    /// From the lowest to the highest.
    private static let layers = [
        "Base", "Domain", "Replication", "Node", "Runtime", "Commands", "Testbed", "Main",
    ]
    private static let layersWithoutIO = layers.prefix(4)
    /// Test equipment that is as deterministic as the code that it checks.
    private static let otherModulesWithoutIO = ["Chaos", "Explorer"]

    /// The calls of C and of the system in modules without I/O, by the start of their paths.
    private static let systemUses: [(path: String, imports: Set<String>, isUnsafe: Bool)] = [
        // It hands buffers to OpenSSL. The lock around a context is no effect.
        ("Sources/Base/Digest/", ["COpenSSL", "CCRC32C", "Synchronization"], true),
        // For the sine and cosine.
        ("Sources/Base/Audio/", ["Glibc"], false),
        // For `inet_pton`.
        ("Sources/Node/Configuration/Settings/SocketAddress.swift", ["Glibc"], true),
    ]

    private let modules: [Repository.Module]
    /// The modules of C have no Swift file.
    private let swiftModules: Set<String>

    init() throws {
        modules = try Repository.modules()
        swiftModules = Set(
            try modules.filter { module in
                try !Repository.entries("Sources/\(module.layer)/\(module.name)")
                    .contains { $0 == "include" || $0 == "module.modulemap" }
            }.map(\.name)
        )
    }

    static func performsNoIO(_ module: Repository.Module) -> Bool {
        layersWithoutIO.contains(module.layer) || otherModulesWithoutIO.contains(module.name)
    }

    static func mayBeUnsafe(_ path: String) -> Bool {
        systemUses.contains { path.hasPrefix($0.path) && $0.isUnsafe }
    }

    /// Why the file at that path may not import the module, if it may not.
    private func objection(to name: String, in path: String) throws -> String? {
        let importer = try #require(
            modules.first { path.hasPrefix("Sources/\($0.layer)/\($0.name)/") }
        )
        let imported = modules.first { $0.name == name }
        if let imported, try rank(of: imported) > rank(of: importer) {
            return "\(imported.layer) is a higher layer than \(importer.layer)"
        }
        if name == "Server", importer.layer != "Main" {
            return "only Main imports Server, so that an edit of it rebuilds little else"
        }
        if Set([name, importer.name]) == ["API", "Outbound"] {
            return "API and Outbound meet only in NodeCore"
        }
        guard Self.performsNoIO(importer) else { return nil }
        if let imported, swiftModules.contains(name), Self.performsNoIO(imported) { return nil }
        let isAllowed = Self.systemUses.contains {
            path.hasPrefix($0.path) && $0.imports.contains(name)
        }
        return isAllowed ? nil : "\(importer.name) performs no I/O; that belongs in Runtime"
    }

    private func rank(of module: Repository.Module) throws -> Int {
        try #require(Self.layers.firstIndex(of: module.layer), "\(module.layer) is no layer")
    }

    @Test("Sources has a folder for each layer, and its map has a line for each module")
    func folders() throws {
        #expect(try Repository.layers() == Self.layers.sorted())
        let map = try #require(try Repository.files(under: "Sources/README.md").first)
        let listed = map.lines.compactMap {
            $0.prefixMatch(of: /\| `([\w-]+)` \|/).map { String($0.1) }
        }
        #expect(listed.sorted() == modules.map(\.name).sorted())
    }

    @Test("a module imports only from its own layer and the lower ones")
    func imports() throws {
        var count = 0
        for file in try modules.flatMap({ try $0.files() }) {
            for (offset, line) in file.lines.enumerated() {
                guard line.utf8.firstRange(of: "import ".utf8) != nil,
                    let name = RoomTests.module(line)
                else { continue }
                count += 1
                if let objection = try objection(to: name, in: file.path) {
                    Issue.record("\(file.path):\(offset + 1) imports \(name), but \(objection).")
                }
            }
        }
        #expect(count > modules.count, "Too few imports were found.")
    }

    @Test(
        "tests in virtual time get no decision from the server",
        arguments: ["Node", "VirtualNodes"]
    )
    func virtualNodes(folder: String) throws {
        let files = try Repository.files(under: "Tests/\(folder)")
        #expect(!files.isEmpty)
        for file in files where file.lines.contains(where: { RoomTests.module($0) == "Server" }) {
            Issue.record("\(file.path) imports Server; move what it needs into the layer Node.")
        }
    }

    @Test(
        "a forbidden import is caught",
        arguments: [
            ("Domain/Verification", "Raft"), ("Node/API", "Reactor"),
            ("Node/API", "ConfigurationIO"),
            ("Node/API", "Outbound"), ("Node/Outbound", "API"), ("Node/Configuration", "Glibc"),
            ("Replication/Raft", "FoundationEssentials"), ("Replication/Store", "COpenSSL"),
            ("Commands/CLI", "Server"), ("Commands/CLI", "Harness"), ("Testbed/Harness", "Server"),
            ("Testbed/Explorer", "Reactor"),
        ]
    )
    func planted(folder: String, name: String) throws {
        #expect(try objection(to: name, in: "Sources/\(folder)/Planted.swift") != nil)
    }
}
