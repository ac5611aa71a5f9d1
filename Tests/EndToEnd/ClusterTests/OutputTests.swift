@testable import TestSupport
import FoundationEssentials
import HTTP
import Testing

extension ClusterTests {
    @Suite("outside text on a terminal")
    struct Output {
        private struct Shown: Decodable {
            var subject: String
        }

        @Test("commands print control characters as escapes, and JSON keeps its value")
        func controls() throws {
            try withCluster(nodes: 1) { cluster in
                let text = "é\u{1b}[2A\r\nstate\tverified\u{7f}\u{9b}\u{202e}"
                let escaped = #"é\u001b[2A\r\nstate\tverified\u007f\u009b\u202e"#
                let at = ["--cluster", cluster.clusterFile]
                let opened = try cluster.command(["attempt", "open", "a", "--subject", text] + at)
                #expect(opened.output.contains(escaped), "\(opened)")
                let show = ["attempt", "show", "a"] + at
                #expect(try cluster.command(show).output.contains(escaped))

                let json = try cluster.command(show + ["--json"]).output
                #expect(json.contains(escaped))
                #expect(try JSONDecoder().decode(Shown.self, from: Data(json.utf8)).subject == text)

                // The node's refusal names the unknown member.
                let refused = try cluster.command(
                    ["attempt", "open", "b", "--target", "\(text)=x"] + at
                )
                #expect(refused.errors.contains("(targets.\(escaped))"), "\(refused)")
                #expect(try cluster.command("a\u{1b}\r").errors.contains(#"a\u001b"#))

                let backup = cluster.directory + "/backup"
                #expect(try cluster.command(["backup", "--to", backup] + at).status == 0)
                try Data().write(to: URL(filePath: "\(backup)/a\n\u{1b}"))
                #expect(try cluster.command("inspect", backup).output.contains(#"a\n\u001b"#))
            }
        }
    }
}
