import Foundation
import Testing

@Suite("the repository is tidy")
struct TidyTests {
    @Test("at the top level is what belongs there")
    func topLevel() throws {
        let allowed: Set<String> = [
            "Package.swift", "Sources", "Tests", "cluster", "docs", "README.md",
        ]
        for entry in try Repository.entries() where !entry.hasPrefix(".") {
            #expect(
                allowed.contains(entry),
                "\(entry) does not belong at the top level; \(allowed.sorted()) and dot files do."
            )
        }
    }

    /// Spelt apart, so that these lines do not mark themselves.
    static let forbiddenMarkers = ["TO" + "DO", "FIX" + "ME", "XX" + "X", "HA" + "CK"]

    @Test("no marker of work that was left is in the files", arguments: TidyTests.forbiddenMarkers)
    func markers(marker: String) throws {
        // A picture's compressed bytes can spell any short word.
        for file in try Repository.all() where !file.path.hasSuffix(".png") && file.contains(marker)
        {
            let places = file.places { line in
                line.split { !$0.isLetter && !$0.isNumber }.contains { $0 == marker }
            }
            #expect(
                places.isEmpty,
                "\(places) say \(marker): do it, or write down what is missing and what would finish it."
            )
        }
    }

    @Test("no file names a place on the machine that it was written on")
    func machinePaths() throws {
        let homes = [
            "/ho" + "me/", "/ro" + "ot/", "/wo" + "rk/", "/Us" + "ers/", "/op" + "t/swift",
        ]
        for file in try Repository.all() {
            for home in homes where file.contains(home) {
                let places = file.places { line in
                    // A URL's path, and a part of a longer path, are none.
                    line.ranges(of: home).contains { range in
                        guard range.lowerBound > line.startIndex else { return true }
                        let before = line[line.index(before: range.lowerBound)]
                        return !before.isLetter && !before.isNumber && !"/._-*}".contains(before)
                    }
                }
                #expect(
                    places.isEmpty,
                    "\(places) name \(home): another machine has its files elsewhere."
                )
            }
        }
    }

    @Test("every file and script that the documents name in code is there")
    func namedFiles() throws {
        let top = ["Sources/", "Tests/", "cluster/", "docs/", ".ci/"]
        for file in try Repository.documents() {
            for (offset, line) in file.lines.enumerated() {
                for code in line.matches(of: /`([^`]+)`/).map(\.1) {
                    // The command's first word; a pattern or a gap stands for many.
                    let word = code.prefix { $0 != " " && $0 != ":" }
                    guard top.contains(where: { word.hasPrefix($0) }),
                        !word.contains(where: { "*<…".contains($0) })
                    else { continue }
                    #expect(
                        Repository.exists(String(word)),
                        "\(file.path):\(offset + 1) names \(word), which is not there."
                    )
                }
            }
        }
    }

    @Test("every type that the documents name as `Room.Type` is declared in that room")
    func namedTypes() throws {
        let modules = try Repository.modules()
        var checked = 0
        for file in try Repository.documents() {
            for (offset, line) in file.lines.enumerated() {
                for match in line.matches(of: /`([A-Z]\w*)\.([A-Z]\w*)/) {
                    guard let module = modules.first(where: { $0.name == match.1 }) else {
                        continue
                    }
                    checked += 1
                    let declares = try Regex(
                        "\\b(struct|enum|class|protocol|typealias|actor) \(match.2)\\b"
                    )
                    let isDeclared = try module.files().contains { file in
                        file.contains(" \(match.2)")
                            && file.lines.contains { $0.contains(declares) }
                    }
                    #expect(
                        isDeclared,
                        "\(file.path):\(offset + 1) names \(match.1).\(match.2), which is not declared."
                    )
                }
            }
        }
        #expect(checked > 0, "No document names a type of a module.")
    }
}
