import API
import CLI
import Client
import Configuration
import ConfigurationIO

/// `verdict flow preview`; it is here because it uses the server's own reading of an open.
enum FlowPreviewCommand {
    private static let localConfiguration = ".verdict/node-1.json5"

    static let command = Command(
        name: "flow preview",
        operands: ["NAME"],
        summary: "print every prompt of a flow as a caller would hear it",
        example: "transfer --language de-DE",
        details: """
            Includes the built-in prompts. Needs no cluster and no secrets, and opens nothing. A variable that
            is not given stays in braces, and codes are examples. Exits 2 if an open would refuse a variable.
            """,
        options: [
            .init(
                name: "--config",
                value: "FILE",
                help: "a node's configuration (default \(localConfiguration))"
            ),
            .init(name: "--language", value: "TAG", help: "the attempt's language"),
            .init(
                name: "--variable",
                value: "NAME=VALUE",
                help: "text for {NAME} in the prompts; repeatable",
                isRepeatable: true
            ),
        ]
    ) { arguments throws(CommandFailure) in
        guard arguments.has("--config") || ClusterFile.access(localConfiguration) else {
            throw arguments.failure("--config is missing, and there is no \(localConfiguration)")
        }
        let path = arguments.value("--config") ?? localConfiguration
        let flow = try flow(named: arguments.operands[0], in: path)
        let language = arguments.value("--language")?.replacing("_", with: "-")
        let variables = try arguments.variables()
        if let language, !LanguageTag.isValid(language) {
            throw arguments.failure("--language must be a tag such as de-DE")
        }
        let preview: FlowPreview
        do throws(Problem) {
            preview = try FlowPreview(flow, language: language, variables: variables)
        } catch {
            throw CommandFailure(.usage, "\(error.field ?? "variables"): \(error.detail)")
        }
        if let language, language.lowercased() != preview.language.lowercased() {
            Terminal.error(
                "note: the flow has no translation for \(language), so callers hear \(preview.language)"
            )
        }
        let rows = preview.prompts.map { [$0, $1 + ($2.isEmpty ? "" : " [recording \($2)]")] }
        Terminal.print(Terminal.table(["language", preview.language], rows))
        return .done
    }

    private static func flow(named name: String, in path: String) throws(CommandFailure)
        -> FlowSettings
    {
        let configuration: NodeConfiguration
        do { configuration = try NodeConfiguration.load(path) } catch {
            throw CommandFailure(.usage, "\(error)")
        }
        guard let flow = configuration.flow(named: name) else {
            let names = configuration.flows.map(\.name).joined(separator: ", ")
            throw CommandFailure(.usage, "\(path) has no flow \(name); it has \(names)")
        }
        return flow
    }
}
