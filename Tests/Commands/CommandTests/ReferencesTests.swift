import CLI
import FoundationEssentials
import Testing
import Program

@Suite("References: commands")
struct CommandReferences {
    private static let commonOptions = [
        "--cluster FILE     the cluster file (default $VERDICT_CLUSTER_FILE, or .verdict/cluster.json)",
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

    private static let generated =
        "<!-- Generated from the commands' help. To update it, run: UPDATE_DOCS=1 Tests/run --filter References -->"

    private static func isInternal(_ command: Command) -> Bool {
        command.isForScripts
            || ["bench", "compare", "explore", "regions", "simulate"].contains(command.name)
    }

    @Test("docs/reference/commands.md has the help of every command for users")
    func usersCommands() throws {
        let head = """
            # Commands

            \(Self.generated)

            This page has what `verdict COMMAND --help` prints. Under each command, these common options are only named:

            ```text
            \(Self.commonOptions.joined(separator: "\n"))
            ```

            Exit status 0 means success, 1 a refusal or a failed check, 2 a usage or configuration error, and 3 that the cluster
            is unreachable. [Developers' commands](../internals/commands.md) has those that measure, simulate or serve scripts.

            """
        try compare(
            "docs/reference/commands.md",
            head,
            Commands.all.filter { !Self.isInternal($0) }
        )
    }

    @Test("docs/internals/commands.md has the help of the others")
    func internalCommands() throws {
        let head = """
            # Developers' commands

            \(Self.generated)

            These commands measure or simulate a cluster, or serve the scripts in `cluster`. [Commands](../reference/commands.md)
            has all others, and explains the common options and the exit statuses.

            """
        try compare("docs/internals/commands.md", head, Commands.all.filter(Self.isInternal))
    }

    private func compare(_ path: String, _ head: String, _ commands: [Command]) throws {
        var expected = head
        for command in commands.sorted(by: { $0.name < $1.name }) {
            expected +=
                "\n## verdict \(command.name)\n\n```text\n\(Self.shortened(command.help))```\n"
        }
        let root = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
        let page = URL(filePath: "\(root)/\(path)")
        if ProcessInfo.processInfo.environment["UPDATE_DOCS"] == "1" {
            try Data(expected.utf8).write(to: page)
        }
        let isCurrent = try Data(contentsOf: page) == Data(expected.utf8)
        #expect(
            isCurrent,
            "\(path) is stale; run UPDATE_DOCS=1 Tests/run --filter References"
        )
    }
}
