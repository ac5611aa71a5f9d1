import CLI
import FoundationEssentials
import Testing
import verdict

@Suite("References: commands")
struct CommandReferences {
    @Test("docs/reference/commands.md has the help of every command")
    func isCurrent() throws {
        var expected = """
            # Commands

            <!-- Generated from the commands' help. To update it, run: UPDATE_DOCS=1 Tests/run --filter References -->

            This page has what `verdict COMMAND --help` prints. [Operations](../operate/monitor.md) explains when to use the commands.

            Exit status 0 means success, 1 a refusal or a failed check, 2 a usage or configuration error, and 3 that the cluster
            is unreachable.

            """
        for command in Commands.all.sorted(by: { $0.name < $1.name }) {
            expected += "\n## verdict \(command.name)\n\n```text\n\(command.help)```\n"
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
