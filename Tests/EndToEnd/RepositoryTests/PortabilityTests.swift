import Testing

@Suite("other people's machines")
struct PortabilityTests {
    /// The files and folders that a disk which ignores case cannot keep apart.
    private static func collisions(_ paths: [String]) -> [String] {
        let all = paths.flatMap { path in
            path.ranges(of: "/").map { String(path[..<$0.lowerBound]) } + [path]
        }
        return Dictionary(grouping: Set(all)) { $0.lowercased() }.values.filter { $0.count > 1 }
            .joined().sorted()
    }

    @Test("no two paths differ only in case")
    func letterCase() throws {
        #expect(Self.collisions(["a/B/c", "a/b", "a/d", "e/D"]) == ["a/B", "a/b"])
        #expect(Self.collisions(try Repository.all().map(\.path)) == [])
    }

    @Test("the manifest, the scripts and the README name the same Swift")
    func testedSwift() throws {
        let lines = try Repository.files(under: "cluster/swift.bash")[0].lines
        let version = try #require(
            lines.compactMap { $0.wholeMatch(of: /tested_swift=(.+)/) }.first
        ).1
        let readme = try Repository.files(under: "README.md")[0]
        #expect(readme.contains("--use \(version)`") && readme.contains("`swift:\(version)`"))
        #expect(try Repository.files(under: "Package.swift")[0].contains("compiler(>=\(version))"))
    }

    @Test("every script builds with swift_build")
    func builds() throws {
        for file in try Repository.all() where file.lines[0].hasPrefix("#!") {
            let places = file.places { $0.contains("swift build") }
            #expect(places.isEmpty, "\(places): use swift_build from cluster/swift.bash.")
        }
    }

    @Test("printed requests work with curl 7.81")
    func oldCurl() throws {
        for file in try Repository.documents()
            + Repository.files(under: "Sources/Commands/CLI/Local")
        {
            let places = file.places { line in
                ["%header{", "--json '", "--json \""].contains { line.contains($0) }
            }
            #expect(places.isEmpty, "\(places) need a newer curl than Ubuntu 22.04 has.")
        }
    }
}
