import Benchmarks
import BuildInfo
package import CLI
import ChaosRunner
package import Client
import Configuration
import Demo
import SimulatorCommands
import Server

/// All commands, in the order of the help.
package enum Commands {
    /// The place where a command is made known.
    private static let sections: [(heading: String, commands: [Command])] = [
        (
            "Try it",
            LocalCommands.all + [
                StatusCommand.command, CallCommand.command, PhoneCommand.command,
                DemoCommand.command, FlowPreviewCommand.command, ChaosCommand.command,
            ]
        ),
        (
            "Attempts and outcomes",
            [
                AttemptCommands.all, SearchCommands.all, EraseCommands.all, FeedCommand.all,
                [SummaryCommand.command], WebhookCommands.all, EvidenceCommands.all,
            ].flatMap(\.self)
        ),
        (
            "Deploy",
            [
                InitCommand.command, CheckConfigCommand.command, ServeCommand.command,
                BootstrapCommand.command, ReloadCommand.command, CarrierTestCommand.command,
                AGICommand.command,
                CompletionCommand.command,
            ] + CertificateCommands.all
        ),
        (
            "Operate and recover",
            [NodeCommands.all, MembershipCommands.all, UpgradeCommands.all, ClockCommands.all]
                .flatMap(\.self) + [
                    BackupCommand.command, RestoreCommand.command, RecoverCommand.command,
                    InspectCommand.command,
                ]
        ),
        (
            "Measure and verify",
            [
                BenchCommand.command, CompareCommand.command, RegionCommand.command,
                SimulateCommand.command, ExploreCommand.command,
            ]
        ),
    ]

    package static let all = sections.flatMap(\.commands)

    package static func run(_ words: [String]) -> ExitStatus {
        do throws(CommandFailure) {
            return try dispatch(words)
        } catch {
            Terminal.error("verdict: \(error.message)")
            if error.status == .unreachable,
                error.message.contains(/127\.0\.0\.1:\d+: connection refused/)
            {
                Terminal.error(
                    "If the local cluster is stopped, start it with cluster/up or verdict local up."
                )
            }
            return error.status
        }
    }

    /// Separates a `--cluster` before the command, where an alias puts it.
    private static func splitOffCluster(_ words: [String]) -> (option: [String], rest: [String]) {
        let first = words.first ?? ""
        let count = first == "--cluster" ? 2 : first.hasPrefix("--cluster=") ? 1 : 0
        return (Array(words.prefix(count)), Array(words.dropFirst(count)))
    }

    private static func dispatch(_ line: [String]) throws(CommandFailure) -> ExitStatus {
        let (cluster, words) = splitOffCluster(line)
        guard let first = words.first else {
            Terminal.error(overview)
            return .usage
        }
        if ["--help", "-h", "help"].contains(first) {
            Terminal.print(overview)
            return .done
        }
        if first == "--version" {
            Terminal.print("verdict \(VerdictVersion.text) (commit \(BuildInfo.commit()))")
            return .done
        }
        guard let command = all.first(where: { words.starts(with: $0.words) }) else {
            // `verdict attempt --help` explains the group.
            let group = all.filter { $0.words.count > 1 && $0.words[0] == first }
            guard !group.isEmpty else {
                let kind = first.hasPrefix("-") ? "option" : "command"
                throw CommandFailure(
                    .usage,
                    "unknown \(kind) \(first)\(suggestion(for: first))\nTry: verdict --help"
                )
            }
            if words.contains("--help") || words.contains("-h") {
                Terminal.print(group.map(\.help).joined(separator: "\n"))
                return .done
            }
            let names = group.filter { !$0.isForScripts }.map { $0.words[1] }.joined(
                separator: ", "
            )
            throw CommandFailure(
                .usage,
                "\(first) needs one of: \(names)\nTry: verdict \(first) --help"
            )
        }
        let arguments = try Arguments(cluster[...] + words[command.words.count...], for: command)
        if arguments.wantsHelp {
            Terminal.print(command.help)
            return .done
        }
        return try command.run(arguments)
    }

    /// Names the commands that have a word like this one; empty if there is none.
    package static func suggestion(for word: String) -> String {
        let shown = all.filter { !$0.isForScripts }
        let exact = shown.filter { $0.words.contains(word) }
        let near = exact.isEmpty ? shown.filter { $0.words.contains(where: word.resembles) } : exact
        let names = near.prefix(4).map { "verdict \($0.name)" }.joined(separator: ", or ")
        return near.isEmpty ? "" : "; did you mean \(names)?"
    }

    private static var overview: String {
        func label(_ command: Command) -> String {
            ([command.name] + command.operands).joined(separator: " ")
        }
        let width = all.map { label($0).count }.max() ?? 0
        var text = """
            Verdict commits the outcome of each phone verification exactly once, in every region.

            Usage: verdict COMMAND [OPTION…]

            """
        for (heading, commands) in sections {
            text += "\n\(heading):\n"
            for command in commands where !command.isForScripts {
                text += "  \(label(command).padded(to: width))  \(command.summary)\n"
            }
        }
        text += """

            Run verdict COMMAND --help for details, or verdict --version for the version.
            Exit status: 0 success, 1 refused, not found or check failed, 2 usage or configuration error,
            3 cluster unreachable.

            """
        return text
    }
}
