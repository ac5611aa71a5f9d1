import Foundation
import PackagePlugin

/// Runs `stamp.sh` before every build.
///
/// The manifest cannot ask git instead: SwiftPM caches its result, so the commit would be stale.
@main
struct StampCommit: BuildToolPlugin {
    func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
        let root = context.package.directoryURL
        let output = context.pluginWorkDirectoryURL
        return [
            .prebuildCommand(
                displayName: "Record the commit",
                executable: URL(filePath: "/bin/sh"),
                arguments: [root.path + "/Sources/StampCommit/stamp.sh", root.path, output.path],
                // git needs PATH, and HOME for the user's safe.directory setting.
                environment: ProcessInfo.processInfo.environment.filter {
                    ["PATH", "HOME"].contains($0.key)
                },
                outputFilesDirectory: output
            )
        ]
    }
}
