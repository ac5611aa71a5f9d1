@testable import TestSupport
import FoundationEssentials
import Testing

extension ClusterTests {
    @Suite("the testbed with another binary")
    struct OtherBinary {
        /// Stands in for another release: it does not know `state.log_days`, and it needs a line that only its own
        /// `local init` writes.
        private static let otherRelease = """
            case $1 in
                local)
                    "$real" "$@" || exit
                    sed -i -e '/log_days/d' -e '1a // of the other release' "$4"/node-*.json5
                    exit
                    ;;
                serve)
                    if grep -q log_days "$3"; then echo "state.log_days is unknown" && exit 2; fi
                    grep -q 'of the other release' "$3" || { echo "a setting is missing" && exit 2; }
                    ;;
            esac
            exec "$real" "$@"
            """

        /// Runs a command of the testbed, whose nodes are a shell script in which `$real` is this build.
        private func run(_ words: [String], script: String) throws -> (status: Int32, text: String)
        {
            let files = FileManager.default
            let directory = files.temporaryDirectory.path + "/binary-test-\(UUID().uuidString)"
            try files.createDirectory(atPath: directory, withIntermediateDirectories: true)
            defer { try? files.removeItem(atPath: directory) }
            let binary = directory + "/verdict"
            let text = "#!/bin/sh\nreal='\(try Child.command())'\n\(script)\n"
            try Data(text.utf8).write(to: URL(filePath: binary))
            try files.setAttributes([.posixPermissions: 0o700], ofItemAtPath: binary)
            let run = try Child(
                words + ["--binary", binary, "--data", directory + "/nodes"],
                output: directory + "/output",
                errors: directory + "/errors"
            )
            let status = try run.exitStatus(within: .seconds(200))
            return (status, run.output + run.errors)
        }

        @Test(
            "the nodes start from files that their binary wrote, and so do nodes that join",
            arguments: [
                "chaos --seconds 8 --seed 20 --rate 10 --replays 100 --faults members",
                "regions --capacity --rate 9 --seconds 1 --warmup 0 --service-ms 0",
                "compare --systems verdict --workload fresh --rounds 1 --seconds 1 --warmup 0 --connections 2",
            ]
        )
        func ownFiles(command: String) throws {
            let words = command.split(separator: " ").map(String.init)
            let (status, text) = try run(words, script: Self.otherRelease)
            #expect(status == 0, "\(text)")
        }

        @Test("a binary that cannot write its files is quoted", arguments: ["chaos", "regions"])
        func failedInit(command: String) throws {
            let (status, text) = try run([command], script: "echo 'no such command' >&2; exit 2")
            #expect(status == 1, "\(text)")
            #expect(text.contains("exited with status 2, so no node was started: no such command"))
        }
    }
}
