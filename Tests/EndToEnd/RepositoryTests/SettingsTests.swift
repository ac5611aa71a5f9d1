import Testing

@Suite("the configuration reference")
struct SettingsTests {
    /// Words that the readers spell like a setting, but that are values or parts of messages.
    private let otherWords: Set<Substring> = [
        "adds", "amount", "client_", "default", "payee", "true",
    ]

    @Test("names every setting that the readers of the configuration and the secrets accept")
    func isComplete() throws {
        let pages = [
            "docs/reference/settings.md", "docs/reference/flow-settings.md",
            "docs/reference/secrets.md",
        ]
        let lines = try pages.flatMap { try Repository.files(under: $0).flatMap(\.lines) }
        // Only tables count: a setting needs its type and default, not just a mention.
        let documented = Set(
            lines.filter { $0.hasPrefix("|") }
                .flatMap { $0.matches(of: /`([^`]+)`/) }
                .flatMap { $0.1.split { !$0.isLetter && !$0.isNumber && $0 != "_" } }
        )
        let readers = try Repository.files(under: "Sources", withExtension: "swift")
            .filter { $0.contains("FieldReader") }
        var words: [Substring: String] = [:]
        for file in readers {
            for line in file.lines where line.contains("\"") {
                for match in line.matches(of: /"([a-z][a-z0-9_]*)"/) { words[match.1] = file.path }
            }
        }
        #expect(words["heartbeat_ms"] != nil && words["digest_key"] != nil, "No readers found.")
        let missing = words.filter { !documented.contains($0.key) && !otherWords.contains($0.key) }
            .map { "\($0.key) (\($0.value))" }.sorted()
        #expect(
            missing.isEmpty,
            "Add these to a table of \(pages), or to otherWords if they are not settings."
        )
    }
}
