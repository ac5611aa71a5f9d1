import Client
import Findings
import FoundationEssentials

/// What a finding's command needs to work when pasted: this program, and the cluster that was asked.
struct RemedyContext {
    private static let programName = "verdict"
    private static let separator = " && "

    let localSetup: LocalSetup?
    private let program: String
    private let clusterOption: String

    init?(_ file: ClusterFile) {
        guard let path = file.path else { return nil }
        clusterOption = ClusterFile.isImplied(path) ? "" : " --cluster \(path.shellQuoted)"
        let files = NodeFiles(besides: path, file)
        let binary = try? FileManager.default.destinationOfSymbolicLink(
            atPath: ChildProcess.ownProgram
        )
        // Scripts match "run verdict", also if they start the installed program by its path.
        program =
            binary == Self.installedBinary
            ? Self.programName : CommandLine.arguments.first ?? Self.programName
        localSetup =
            files.isLocal
            ? LocalSetup(directory: files.local.directory, program: binary ?? "") : nil
    }

    /// The file that a shell runs for the plain name.
    private static var installedBinary: String? {
        let folders = (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":")
        let path = folders.map { "\($0)/\(programName)" }.first(
            where: FileManager.default.isExecutableFile
        )
        return path.map { URL(filePath: $0).resolvingSymlinksInPath().path }
    }

    func completing(_ finding: Finding) -> Finding {
        var completed = finding
        completed.command = finding.command?.split(separator: Self.separator)
            .map(completing(command:)).joined(separator: Self.separator)
        return completed
    }

    private func completing(command: Substring) -> String {
        guard command.hasPrefix(Self.programName + " ") else { return String(command) }
        let words = command.dropFirst(Self.programName.count)
        // A node reads its own configuration instead.
        let option = words.hasPrefix(" serve ") ? "" : clusterOption
        return "\(program.shellQuoted)\(words)\(option)"
    }
}
