import Client
import Configuration

/// The files of `--settings` and `--secrets`.
struct Overlays {
    let settings: Overlay?
    let secrets: Overlay?

    init(_ arguments: Arguments) throws(CommandFailure) {
        settings = try Overlay.read(.settings, arguments)
        secrets = try Overlay.read(.secrets, arguments)
    }

    /// Checks a node's merged files before they are written; the errors name the user's files.
    func check(configuration: NewFile, secrets secretsFile: NewFile) throws(CommandFailure) {
        guard settings != nil || secrets != nil else { return }
        let node: NodeConfiguration
        do throws(ConfigurationError) {
            node = try NodeConfiguration(reading: ConfigurationFile(configuration))
            _ = try Secrets(reading: ConfigurationFile(secretsFile)).matched(with: node)
        } catch {
            let lines = error.findings.map { finding in
                let kind = finding.file == configuration.path ? Overlay.Kind.settings : .secrets
                if let overlay = kind == .settings ? settings : secrets {
                    return overlay.attributing(finding).description
                }
                // The other file needs something here, such as a webhook its secret.
                var finding = finding
                (finding.file, finding.line) = ("the file for \(kind.rawValue)", nil)
                return finding.description
            }
            throw CommandFailure(.usage, "nothing was written:\n" + lines.joined(separator: "\n"))
        }
        let own =
            node.tls.peer.map { [$0.authority, $0.keyPair.certificate, $0.keyPair.key] } ?? []
        for path in node.pemFiles where !own.contains(path) && !ClusterFile.access(path) {
            throw CommandFailure(
                .usage,
                "\(settings?.path ?? ""): \(path) does not exist; "
                    + "write an absolute path, because others start in the cluster's directory"
            )
        }
    }

    /// An existing cluster keeps its files, so it must not seem to have taken other ones.
    func requireMerged(into cluster: LocalCluster, node: Int) throws(CommandFailure) {
        let targets = [(settings, cluster.configuration(of: node)), (secrets, cluster.secretsFile)]
        for case (let overlay?, let path) in targets where !overlay.isMerged(into: path) {
            throw CommandFailure(
                .usage,
                "\(cluster.directory) holds a cluster that differs from \(overlay.path), and "
                    + "\(overlay.kind.rawValue) applies only to a new one; use another directory "
                    + "(in a checkout, cluster/up --fresh replaces it)"
            )
        }
    }
}

extension ConfigurationFile {
    fileprivate init(_ file: NewFile) { self.init(path: file.path, bytes: Array(file.text.utf8)) }
}
