import CLI
import FoundationEssentials
import Testing
import Program

@Suite("References: commands")
struct CommandReferences {
    private static let commonOptions = [
        "--cluster FILE     the cluster file (default .verdict/cluster.json)",
        "--dir DIR          the cluster's directory (default .verdict)",
        "--node N           ask this node only",
        "--timeout SECONDS  timeout per node (default 12)",
        "--json             print JSON",
        "--help             show this help",
    ]

    /// The help with the common options' names on one line.
    private static func shortened(_ help: String) -> String {
        let common = commonOptions.map { $0.split(separator: " ") }
        var (text, names) = ("", [Substring]())
        for line in help.dropLast().split(separator: "\n", omittingEmptySubsequences: false) {
            let words = line.split(separator: " ")
            if common.contains(words) { names.append(words[0]) } else { text += line + "\n" }
        }
        return text + "  \(names.joined(separator: ", "))\n"
    }

    @Test("docs/reference/commands.md has the help of every command")
    func isCurrent() throws {
        var expected = """
            # Commands

            <!-- Generated from the commands' help. To update it, run: UPDATE_DOCS=1 Tests/run --filter References -->

            This page has what `verdict COMMAND --help` prints. Under each command, these common options are only named:

            ```text
            \(Self.commonOptions.joined(separator: "\n"))
            ```

            Exit status 0 means success, 1 a refusal or a failed check, 2 a usage or configuration error, and 3 that the cluster
            is unreachable.

            """
        for command in Commands.all.sorted(by: { $0.name < $1.name }) {
            expected +=
                "\n## verdict \(command.name)\n\n```text\n\(Self.shortened(command.help))```\n"
        }
        let root = "/" + #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
        let page = URL(filePath: root + "/docs/reference/commands.md")
        if ProcessInfo.processInfo.environment["UPDATE_DOCS"] == "1" {
            try Data(expected.utf8).write(to: page)
        }
        let isCurrent = try Data(contentsOf: page) == Data(expected.utf8)
        #expect(
            isCurrent,
            "docs/reference/commands.md is stale; run UPDATE_DOCS=1 Tests/run --filter References"
        )
    }
}
