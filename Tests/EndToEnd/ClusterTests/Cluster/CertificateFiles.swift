@testable import TestSupport
import ConfigurationIO
import FoundationEssentials
import TLS
import Testing

extension LocalCluster {
    func identity(_ stem: String) throws -> TLSIdentity {
        try PEMFiles.identity(
            certificate: "\(directory)/\(stem).pem",
            key: "\(directory)/\(stem).key"
        )
    }

    /// Creates or replaces a file that only its owner may read.
    func write(_ text: String, to name: String) throws {
        let path = "\(directory)/\(name)"
        let attributes: [FileAttributeKey: Any] = [.posixPermissions: 0o600]
        try #require(
            FileManager.default.createFile(
                atPath: path,
                contents: Data(text.utf8),
                attributes: attributes
            )
        )
    }

    func write(_ identity: TLSIdentity, to stem: String) throws {
        try write(identity.certificate.pem, to: "\(stem).pem")
        try write(identity.key.pem, to: "\(stem).key")
    }

    /// Runs a script in the cluster's directory, for files that only the `openssl` command can make.
    func shell(_ script: String) throws {
        let log = directory + "/shell.log"
        let child = try Child(
            running: "/bin/sh",
            ["sh", "-ec", "cd \"$0\"; umask 077; \(script)", directory],
            output: log,
            errors: log
        )
        try #require(try child.exitStatus(within: .seconds(60)) == 0, "\(child.errors)")
    }

    /// Gives every node the webhook `name`, with these further settings.
    func add(webhook name: String, url: String, _ settings: String) throws {
        for node in numbers {
            try edit(configuration(of: node)) {
                $0.replacingFirst(
                    "journal:",
                    with: "webhooks: { \(name): { url: '\(url)', \(settings) } }, journal:"
                )
            }
        }
        let secrets = "secrets: ['whsec_\(String(repeating: "dcba", count: 8))']"
        try edit(secretsFile) {
            $0.replacingFirst(
                "digest_key:",
                with: "webhooks: { \(name): { \(secrets) } }, digest_key:"
            )
        }
    }
}
