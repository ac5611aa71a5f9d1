import Foundation
import PackagePlugin

/// Runs `stamp.sh` in every build.
///
/// Neither the manifest nor a prebuild command can do this: SwiftPM caches the results of both, so the
/// commit would be stale.
@main
struct StampCommit: BuildToolPlugin {
    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let root = context.package.directoryURL.path
        let output = context.pluginWorkDirectoryURL
        // The script changes this input each time, so the command is never up to date.
        let trigger = output.appending(path: "trigger")
        try Data().write(to: trigger)
        return [
            .buildCommand(
                displayName: "Recording the commit",
                executable: URL(filePath: "/bin/sh"),
                arguments: [root + "/Sources/Main/StampCommit/stamp.sh", root, output.path],
                inputFiles: [trigger],
                outputFiles: [output.appending(path: "StampedCommit.swift")]
            )
        ]
    }
}
