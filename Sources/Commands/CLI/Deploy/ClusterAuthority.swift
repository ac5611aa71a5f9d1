package import Client
import Configuration
import ConfigurationIO
import Raft
import TLS

/// A cluster's certificate authority: `ca.pem` and `ca.key`; the certificate names the cluster.
package struct ClusterAuthority {
    /// Every node's certificate has this name too, so that a proxy can verify all nodes by one name.
    static let sharedName = "verdict.internal"
    static let days = 3650
    static let nodeDays = 365

    var cluster: String
    let identity: TLSIdentity

    init(creatingFor cluster: String) throws(CommandFailure) {
        self.cluster = cluster
        do {
            identity = try .authority(organization: cluster, days: ClusterAuthority.days)
        } catch {
            throw CommandFailure(.no, error.description)
        }
    }

    package init(loadingFrom directory: String) throws(CommandFailure) {
        do {
            identity = try PEMFiles.identity(
                certificate: "\(directory)/ca.pem",
                key: "\(directory)/ca.key"
            )
        } catch {
            throw CommandFailure(.usage, "\(error)")
        }
        guard let name = identity.certificate.organization, isName(name) else {
            throw CommandFailure(
                .usage,
                "\(directory)/ca.pem: its organization (O) must be the cluster's name"
            )
        }
        cluster = name
    }

    /// `ca.pem` and `ca.key` in a directory.
    func files(in directory: String) -> [NewFile] { identity.files(at: "\(directory)/ca") }

    /// A certificate for both ports of a node; `hosts` are the names and addresses that HTTPS clients use.
    func issue(node: Int, hosts: [String], days: Int) throws(CommandFailure)
        -> TLSIdentity
    {
        let uri = TLSSettings.uri(cluster: cluster, node: NodeID(UInt32(node)))
        var names = [TLSIdentity.Name.uri(uri)]
        for host in hosts + [ClusterAuthority.sharedName] {
            let name: TLSIdentity.Name =
                SocketAddress(host: host, port: 1).isNumeric
                ? .address(host) : .dns(host.hasSuffix(".") ? String(host.dropLast()) : host)
            if !names.contains(name) { names.append(name) }
        }
        do {
            return try identity.issue("Verdict node \(node)", names: names, days: days)
        } catch {
            throw CommandFailure(.no, error.description)
        }
    }
}

extension TLSIdentity {
    /// The key and the certificate, as `stem.key` and `stem.pem`.
    func files(at stem: String) -> [NewFile] {
        [
            NewFile(path: "\(stem).key", text: key.pem, isSecret: true),
            NewFile(path: "\(stem).pem", text: certificate.pem),
        ]
    }
}
