@testable import TestSupport
import FoundationEssentials
import Glibc
import Testing

/// What `verdict call --json` prints.
struct PlayedCall: Decodable, CustomStringConvertible {
    struct Note: Decodable {
        var kind: String
        var text: String?
        var language: String?
        var region: String?
        var result: String?
    }

    var attempt: String
    var flow: String
    var provider: String
    var state: String
    var reason: String?
    var passed: Bool
    var transcript: [Note]

    var heard: [String] { texts(of: "heard") }
    var isUndisturbed: Bool {
        !transcript.contains {
            $0.kind == "failure" || $0.result?.hasPrefix("hold") == true
                || $0.result?.hasPrefix("intake") == true
        }
    }
    var description: String {
        let notes = transcript.map {
            [$0.kind, $0.text, $0.region, $0.result].compactMap { $0 }.joined(separator: " ")
        }
        return "\(provider) \(flow) \(state): \(notes.joined(separator: "; "))"
    }

    func texts(of kind: String) -> [String] {
        transcript.filter { $0.kind == kind }.compactMap(\.text)
    }
}

extension LocalCluster {
    func call(_ words: [String]) throws -> (
        status: Int32, output: String, errors: String
    ) {
        try command(["call", "--cluster", clusterFile] + words)
    }

    func play(_ provider: String, _ words: [String]) throws -> PlayedCall {
        let run = try call(["--json", "--provider", provider] + words)
        guard let played = try? JSONDecoder().decode(PlayedCall.self, from: Data(run.output.utf8))
        else { throw Child.Failure(description: "\(provider) \(words): \(run)") }
        #expect(run.status == (played.passed ? 0 : 1))
        return played
    }
}

/// A `verdict call` or `verdict phone` whose standard input the test writes to.
final class TypedCall {
    let child: Child
    private let keyboard: Int32

    convenience init(_ words: [String], _ attempt: String, _ cluster: LocalCluster) throws {
        try self.init(running: ["call", "--attempt", attempt] + words, as: attempt, cluster)
    }

    init(running words: [String], as name: String, _ cluster: LocalCluster) throws {
        let path = "\(cluster.directory)/\(name)"
        guard unsafe mkfifo(path, 0o600) == 0 else {
            throw Child.Failure(description: "\(path): errno \(errno)")
        }
        keyboard = unsafe open(path, O_RDWR | O_CLOEXEC)
        let runner = try FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")
        let command = URL(filePath: runner).deletingLastPathComponent().path + "/verdict"
        let call = [command] + words + ["--cluster", cluster.clusterFile]
        child = try Child(
            running: "/bin/sh",
            ["sh", "-c", #"exec "$@" <"$0""#, path] + call,
            output: path + ".out",
            errors: path + ".err"
        )
    }

    deinit { close(keyboard) }

    func awaitOutput(_ text: String) throws {
        try eventually("the call prints: \(text)") { child.output.contains(text) }
    }

    func type(_ keys: String) {
        let line = keys + "\n"
        let count = unsafe write(keyboard, line, line.utf8.count)
        #expect(count == line.utf8.count)
    }
}
