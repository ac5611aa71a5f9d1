import Foundation
import Testing

@Suite("the commit in --version")
struct CommitStampTests {
    @Test("a clone and an archive name their commit, and any other copy says unknown")
    func sources() throws {
        let script = """
            set -eu
            work=$(mktemp -d)
            trap 'rm -rf "$work"' EXIT
            cd "$work"
            stamp() { sh "$1/Sources/Main/StampCommit/stamp.sh" "$1" "$work"; cut -d '"' -f 2 "$work"/*.swift; }
            commit() { git -c user.name=Test -c user.email=test@example.com commit -qam change; }
            fill() { mkdir -p "$1/Sources/Main"; cp -R "$2/Sources/Main/StampCommit" "$1/Sources/Main"; cp "$2/.gitattributes" "$1"; }

            fill . "$1"
            # This tree may itself come from an archive.
            sed -i "s/^commit='.*/commit='\\$Format:%H\\$'/" Sources/Main/StampCommit/stamp.sh
            git init -q
            git add .
            commit
            git rev-parse HEAD
            stamp .
            mkdir archive
            git archive HEAD | tar -x -C archive
            echo >>.gitattributes
            stamp .
            commit
            stamp archive
            fill copy .
            stamp copy
            git rev-parse HEAD
            stamp .
            """
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/bin/sh")
        process.arguments = ["-c", script, "sh", Repository.root.path]
        // Without the user's git settings and the variables that a git hook sets.
        process.environment = ProcessInfo.processInfo.environment.filter { $0.key == "PATH" }
        let output = Pipe()
        process.standardOutput = output
        try process.run()
        let data = output.fileHandleForReading.readDataToEndOfFile()
        process.waitUntilExit()
        let lines = String(decoding: data, as: UTF8.self).split(separator: "\n")
        try #require(process.terminationStatus == 0 && lines.count == 7)
        let (first, second) = (lines[0], lines[5])
        #expect(first != second)
        #expect(lines == [first, first, first + "-dirty", first, "unknown", second, second])
    }
}
