package import CLI
package import Client
import FoundationEssentials

/// A new directory for the node files of one harness run.
package struct RunDirectory {
    package let path: String

    /// The options that every harness with its own cluster takes.
    package static let options: [Command.Option] = [
        .init(name: "--binary", value: "FILE", help: "the verdict binary that the nodes run"),
        .init(
            name: "--data",
            value: "DIR",
            help: "parent directory for the nodes' files (default: temporary)"
        ),
        .init(name: "--keep", help: "keep the nodes' files afterwards"),
    ]

    /// These only say where results go, so a command repeats a run without them.
    package static let outputOptions = ["--report", "--history", "--json", "--keep"]

    /// Creates it under `--data`, or under the temporary directory.
    package init(_ arguments: Arguments) throws(CommandFailure) {
        var parent = try arguments.path("--data") ?? FileManager.default.temporaryDirectory.path
        while parent.count > 1, parent.hasSuffix("/") { parent.removeLast() }
        path = "\(parent)/verdict-\(arguments.command)-\(randomHex(bytes: 6))"
        try makeDirectory(parent)
        try makeDirectory(path)
    }

    /// Removes the directory, or prints where it is kept.
    package func finish(keeping isKept: Bool) {
        guard !isKept else { return Terminal.error("the nodes' files are in \(path)") }
        do {
            try FileManager.default.removeItem(atPath: path)
        } catch {
            Terminal.error("\(path) cannot be removed: \(error)")
        }
    }
}
