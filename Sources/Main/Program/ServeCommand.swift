import CLI
import Client
import Configuration
import ConfigurationIO
import Digest
import Glibc
import Server

enum ServeCommand {
    static let command = Command(
        name: "serve",
        summary: "run a node",
        example: "--config /etc/verdict/verdict.json5",
        details: """
            Runs until SIGTERM. On SIGTERM the node transfers leadership, drains its requests and exits.
            SIGHUP reloads flows, dialling, secrets and certificates; see verdict reload.
            """,
        options: [
            .init(name: "--config", value: "FILE", help: "the node's configuration"),
            .init(
                name: "--join",
                help: "wait for verdict member add instead of founding a cluster"
            ),
        ]
    ) { arguments throws(CommandFailure) in
        let status = serve(
            configurationAt: try arguments.required("--config"),
            joins: arguments.has("--join")
        )
        // A node's exit status is its own; it need not be one of ours.
        exit(status)
    }
}

enum CheckConfigCommand {
    static let command = Command(
        name: "check-config",
        operands: ["FILE"],
        summary: "validate a configuration file",
        example: "/etc/verdict/verdict.json5",
        details: """
            Checks a node's configuration, secrets and certificates. Prints each error as
            FILE:LINE: FIELD: PROBLEM and exits 2. If there is no error, prints a summary and exits 0.
            Warnings, such as a certificate that expires soon, do not change the exit status.
            If one line can supply a missing setting, the error ends with that line.

            FILE may also be that of verdict agi. Then only its settings are checked, not the files that it names.
            """
    ) { arguments throws(CommandFailure) in
        if let problem = CryptoLibrary.problem { throw CommandFailure(.no, problem) }
        let configuration: NodeConfiguration
        let secrets: Secrets
        let tls: NodeTLS
        do throws(ConfigurationError) {
            let file = try ConfigurationFile(readingText: arguments.operands[0])
            if AGISettings.describes(file) {
                _ = try AGISettings.load(file.path)
                Terminal.print("\(file.path): good")
                return .done
            }
            configuration = try NodeConfiguration(reading: file)
            secrets = try Secrets.load(for: configuration)
            tls = try NodeTLS(configuration)
        } catch {
            Terminal.error("\(error)")
            return .usage
        }
        let warnings = configuration.warnings(with: secrets) + tls.warnings
        for warning in warnings + [configuration.floorWarning].compactMap(\.self) {
            Terminal.error("warning: \(warning)")
        }
        let twilio = secrets.providers["twilio"] == nil ? "not set" : "set"
        Terminal.print("\(configuration.summary)\ntwilio   \(twilio)")
        let others = secrets.providers.keys.filter { $0 != "twilio" }.sorted()
        if !others.isEmpty { Terminal.print("also     \(others.joined(separator: ", "))") }
        for webhook in configuration.webhooks {
            Terminal.print("webhook  \(webhook.name) (\(webhook.origin))")
        }
        for carrier in configuration.dialing?.carriers ?? [] {
            Terminal.print(
                "carrier  \(carrier.name) (\(carrier.provider) at \(carrier.origin), from \(carrier.from))"
            )
        }
        var notes = configuration.flows.flatMap(\.notes)
        if others.contains("asterisk") {
            notes += configuration.flows.flatMap(VoiceWarnings.notesForAsterisk)
        }
        for note in notes { Terminal.print("note     \(note)") }
        return .done
    }
}
