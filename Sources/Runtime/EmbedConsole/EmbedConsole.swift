import Foundation
import PackagePlugin

/// Runs `embed.sh` in every build.
///
/// SwiftPM caches a plugin's commands, so a list of input files would miss a new file.
@main
struct EmbedConsole: BuildToolPlugin {
    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let sources = context.package.directoryURL.path + "/Sources/Runtime"
        let output = context.pluginWorkDirectoryURL
        // The script changes this input each time, so the command is never up to date.
        let trigger = output.appending(path: "trigger")
        try Data().write(to: trigger)
        return [
            .buildCommand(
                displayName: "Embedding the console",
                executable: URL(filePath: "/bin/sh"),
                arguments: [
                    sources + "/EmbedConsole/embed.sh", sources + "/Console/web", output.path,
                ],
                inputFiles: [trigger],
                outputFiles: [output.appending(path: "EmbeddedFiles.swift")]
            )
        ]
    }
}
