@testable import TestSupport
import Configuration
import ConfigurationIO
import FoundationEssentials
import Glibc
import HTTP
import Server
import TLS
import Testing

extension ClusterTests {
    @Suite("names in peer certificates")
    struct PeerNames {
        private func install(_ name: TLSIdentity.Name, at node: Int, _ cluster: LocalCluster) throws
        {
            let root = cluster.directory
            let ca = try PEMFiles.identity(certificate: "\(root)/ca.pem", key: "\(root)/ca.key")
            let identity = try ca.issue("node", names: [name], days: 90)
            // The root comes first, as some key vaults export it.
            try cluster.edit("\(root)/node-\(node).pem") { _ in
                ca.certificate.pem + identity.certificate.pem
            }
            try cluster.edit("\(root)/node-\(node).key") { _ in identity.key.pem }
        }

        @Test("nodes go by their configured names, and a reload that drops a name closes its links")
        func configured() throws {
            try withCluster(starts: false) { cluster in
                try install(.dns("One.bank.example"), at: 1, cluster)
                try install(.uri("spiffe://bank.example/two"), at: 2, cluster)
                #expect(
                    try cluster.command("check-config", cluster.configuration(of: 1)).status == 2
                )
                let names = "'1': 'one.bank.example', '2': ['old', 'spiffe://bank.example/two']"
                for node in cluster.numbers {
                    try cluster.edit(cluster.configuration(of: node)) {
                        $0.replacingFirst("peer_tls: {", with: "peer_tls: { names: { \(names) },")
                    }
                    try cluster.start(node)
                }
                try cluster.awaitReady()
                let link = #"verdict_peer_connected{peer="2"}"#
                try eventually("the link is up") { try cluster.gauge(link, at: 1) == 1 }
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing("example/two", with: "example/other")
                }
                try cluster.signal(1, SIGHUP)
                try cluster.awaitLog("is for spiffe://bank.example/two, not old or", at: 1)
                #expect(try cluster.gauge(link, at: 1) == 0)
            }
        }

        @Test("a cluster whose name is no host name takes both spellings of its URI")
        func spellings() throws {
            try withCluster(nodes: 2, starts: false) { cluster in
                try install(.uri("verdict://prod:eu/node/1"), at: 1, cluster)
                try install(.uri("verdict:///prod:eu/node/2"), at: 2, cluster)
                for node in cluster.numbers {
                    try cluster.edit(cluster.configuration(of: node)) {
                        $0.replacing(/cluster: "[^"]+"/, with: "cluster: 'prod:eu'")
                    }
                    try cluster.start(node)
                }
                try cluster.awaitReady()
            }
        }
    }
}
