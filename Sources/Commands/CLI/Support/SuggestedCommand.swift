import Client
import Findings

extension Arguments {
    /// A command for the same cluster that works when pasted, even if `verdict` is not on the `PATH`.
    func suggestedCommand(_ words: String...) -> String {
        let program = CommandLine.arguments.first ?? "verdict"
        let cluster = ClusterFile.isImplied(clusterPath) ? [] : ["--cluster", clusterPath]
        // Scripts take the ID from the end of the line.
        var all = [program] + words
        all.insert(contentsOf: cluster, at: min(3, all.count))
        return all.map(\.shellQuoted).joined(separator: " ")
    }
}

extension String {
    /// The text as one word of a shell command.
    package var shellQuoted: String { ShellWord.quoted(self) }
}
