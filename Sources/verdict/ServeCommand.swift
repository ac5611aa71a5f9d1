import Glibc
import Server

enum ServeCommand {
    static let command = Command(
        name: "serve",
        summary: "run a node",
        details: """
            Runs until SIGTERM. On SIGTERM the node transfers leadership, drains its requests and exits.
            SIGHUP reloads the secrets file.
            """,
        options: [.init(name: "--config", value: "FILE", help: "the node's configuration")]
    ) { arguments throws(CommandFailure) in
        let status = serve(configurationAt: try arguments.required("--config"))
        // A node's exit status is its own; it need not be one of ours.
        exit(status)
    }
}

enum CheckConfigCommand {
    static let command = Command(
        name: "check-config",
        operands: ["FILE"],
        summary: "validate a configuration file",
        details: """
            Checks a node's configuration and its secrets file. Prints each error as FILE:LINE: FIELD: PROBLEM
            and exits 2. If there is no error, prints a summary and exits 0. Warnings, such as a prompt
            without a translation, do not change the exit status.
            """
    ) { arguments throws(CommandFailure) in
        let configuration: NodeConfiguration
        let secrets: Secrets
        do throws(ConfigurationError) {
            configuration = try NodeConfiguration.load(arguments.operands[0])
            secrets = try Secrets.load(configuration.secretsFile)
        } catch {
            Terminal.error("\(error)")
            return .usage
        }
        for warning in configuration.warnings(with: secrets) {
            Terminal.error("warning: \(warning)")
        }
        let twilio = secrets.providers["twilio"] == nil ? "not set" : "set"
        Terminal.print("\(configuration.summary)\ntwilio   \(twilio)")
        return .done
    }
}
