@testable import TestSupport
import Configuration
import Glibc
import HTTP
import Raft
import Reactor
import Replica
import Server
import TLS
import Testing

extension ClusterTests {
    @Suite("TLS")
    struct Encryption {
        private func startHTTPS(_ cluster: LocalCluster) throws {
            for node in cluster.numbers { try cluster.start(node) }
            try eventually("there is a leader") {
                try cluster.command("status", "--cluster", cluster.clusterFile).status == 0
            }
        }

        private func reload(_ cluster: LocalCluster, _ node: Int, until text: String) throws {
            let before = try cluster.log(node).ranges(of: text).count
            try cluster.signal(node, SIGHUP)
            try eventually("node \(node) says: \(text)") {
                try cluster.log(node).ranges(of: text).count > before
            }
        }

        /// Sends bytes over TLS, and returns all that comes back.
        private func exchange(_ bytes: [UInt8], port: UInt16, _ context: TLSContext)
            throws -> String
        {
            let connection = try BlockingConnection(
                to: HostPort(host: "127.0.0.1", port: port),
                tls: context,
                // For the whole transfer, which can take a minute in a debug build.
                timeout: .seconds(200)
            )
            connection.send(bytes)
            var received: [UInt8] = []
            while case let chunk = try connection.receive(), !chunk.isEmpty { received += chunk }
            return String(decoding: received, as: UTF8.self)
        }

        @Test("commands speak HTTPS and verify the certificate")
        func commands() throws {
            try withCluster(starts: false, https: true) { cluster in
                try startHTTPS(cluster)
                let at = ["--cluster", cluster.clusterFile]
                let bench = try cluster.command(
                    ["bench", "--seconds", "1", "--warmup", "0", "--connections", "6"] + at
                )
                #expect(bench.status == 0, "\(bench.errors)")
                #expect(
                    try cluster.command(["backup", "--to", cluster.directory + "/copy"] + at).status
                        == 0
                )
                try cluster.edit(cluster.clusterFile) { $0.replacing("\"ca\"", with: "\"unused\"") }
                let refused = try cluster.command(["attempt", "show", "va_1"] + at)
                #expect(refused.status == 3 && refused.errors.contains("bad certificate"))
            }
        }

        @Test("responses beyond the socket's buffers arrive whole and in order")
        func backpressure() throws {
            try withCluster(nodes: 1, starts: false, https: true) { cluster in
                try startHTTPS(cluster)
                let pages = isDebugBuild ? 100 : 300
                let requests =
                    String(repeating: Wire.request("GET", "/metrics", token: nil), count: pages)
                    + Wire.request("GET", "/livez", token: nil, headers: [("Connection", "close")])
                let trust = try TLSContext.client(trusting: [cluster.identity("ca").certificate])
                let text = try exchange(Array(requests.utf8), port: cluster.httpPort(1), trust)
                #expect(
                    text.utf8.split(separator: 10).count { $0.starts(with: "HTTP/1.1 200".utf8) }
                        == pages + 1
                )
                #expect(text.hasSuffix("alive\n"))
            }
        }

        @Test(
            "plaintext and a stalled handshake are closed and logged with their address, at a limited rate"
        )
        func badClients() throws {
            try withCluster(nodes: 1, timers: "http_head_ms: 2000", starts: false, https: true) {
                cluster in
                try startHTTPS(cluster)
                let ports = try ["http": cluster.httpPort(1), "peer": cluster.peerPort(1)]
                let stalled = try ports.values.map { try Connection(port: $0) }
                for connection in stalled { try connection.send([0x16, 3, 1, 0, 200, 1]) }
                for connection in stalled {
                    #expect(try connection.isClosedInTheEnd(within: .seconds(20)))
                }
                for port in ports.values {
                    for _ in 0..<200 {
                        let connection = try Connection(port: port)
                        try connection.send(Wire.request("GET", "/livez", token: nil))
                        #expect(try connection.isClosedInTheEnd())
                    }
                }
                for component in ports.keys {
                    func lines(_ cause: String) throws -> Int {
                        try cluster.log(1).split(separator: "\n").count {
                            $0.contains("component=\(component)")
                                && $0.contains("address=127.0.0.1:") && $0.contains(cause)
                        }
                    }
                    try eventually("both causes are logged") {
                        try lines("timed out") == 1 && lines("plaintext") > 0
                    }
                    #expect(try lines("plaintext") < 100)
                }
                #expect(try cluster.command("status", "--cluster", cluster.clusterFile).status == 0)
            }
        }

        @Test(
            "a certificate lets a connection speak only for its own node, and only from the cluster's CA"
        )
        func impostors() throws {
            try withCluster { cluster in
                let authority = try cluster.identity("ca")
                let name = try #require(authority.certificate.organization)
                var hello: [UInt8] = []
                PeerFrame.hello(
                    Hello(
                        cluster: name,
                        from: NodeID(3),
                        to: NodeID(1),
                        incarnation: 1,
                        identity: nil
                    )
                )
                .encode(into: &hello)
                let port = try cluster.peerPort(1)

                let second = try TLSContext.mutual(
                    cluster.identity("node-2"),
                    trusting: TrustStore([authority.certificate])
                )
                #expect(try exchange(hello, port: port, second).isEmpty)
                try cluster.awaitLog(
                    "is for verdict://\(name)/node/2, not verdict://\(name)/node/3",
                    at: 1
                )

                let foreign = try TLSIdentity.authority(organization: name, days: 1)
                let forged = try TLSContext.mutual(
                    foreign.issue("node", names: [.uri("verdict://\(name)/node/3")], days: 1),
                    trusting: TrustStore([foreign.certificate, authority.certificate])
                )
                #expect(throws: BlockingConnection.Failure.self) {
                    try exchange(hello, port: port, forged)
                }
                try cluster.awaitLog("bad certificate", at: 1)

                let plain = try Connection(port: port)
                try plain.send(hello)
                #expect(try plain.isClosed())
                #expect(try cluster.open("va_1", at: 3).status == 201)
            }
        }

        @Test("a running cluster switches to TLS, and no request fails", arguments: [true, false])
        func rollout(restarts: Bool) throws {
            try withCluster(starts: false) { cluster in
                try cluster.startInPlaintext()
                for mode in ["accept", "dial", "require"] {
                    for node in cluster.numbers {
                        try cluster.setPeerTLS(mode, at: node)
                        if restarts {
                            try cluster.signal(node, SIGTERM)
                            #expect(try cluster.child(node).exitStatus() == 0)
                            try cluster.start(node)
                            try cluster.awaitReady()
                        } else {
                            try reload(cluster, node, until: "peer_tls=\(mode)")
                        }
                        for at in cluster.numbers {
                            #expect(
                                try cluster.open("va_\(mode)_\(node)_\(at)", at: at).status == 201
                            )
                        }
                    }
                }
                let plain = try Connection(port: cluster.peerPort(1))
                try plain.send("VDCT")
                try cluster.awaitLog("peer_tls requires TLS", at: 1)
            }
        }

        @Test("a reload ends a handshake with the old files, but not a dial that has not connected")
        func reloadWhileDialling() throws {
            try withCluster(starts: false) { cluster in
                let unreachable = try StalledPort(cluster.peerPort(2), backlog: 0)
                let filler = try Connection(port: cluster.peerPort(2))
                let silent = try StalledPort(cluster.peerPort(3), backlog: 100)
                defer { withExtendedLifetime((unreachable, filler, silent)) {} }
                func isClosedByReload(_ peer: Int) throws -> Bool {
                    try cluster.log(1).split(separator: "\n").contains {
                        $0.contains("peer=\(peer) ") && $0.contains("peer_tls has changed")
                    }
                }
                try cluster.start(1)
                try cluster.awaitLog("message=started", at: 1)
                try eventually("a reload meets a handshake") {
                    try reload(cluster, 1, until: "peer_tls=require")
                    return try isClosedByReload(3)
                }
                #expect(try !isClosedByReload(2))
            }
        }

        @Test("SIGHUP takes a new certificate, and keeps the old one if the new one is bad")
        func renewal() throws {
            try withCluster(nodes: 1, starts: false, https: true) { cluster in
                try startHTTPS(cluster)
                let authority = try cluster.identity("ca")
                let trust = try TLSContext.client(trusting: [authority.certificate])
                let request = Wire.request(
                    "GET",
                    "/metrics",
                    token: nil,
                    headers: [("Connection", "close")]
                )
                func metrics() throws -> String {
                    try exchange(Array(request.utf8), port: cluster.httpPort(1), trust)
                }
                let stem = "\(cluster.directory)/node-1"
                #expect(
                    try cluster.command(
                        "certificate",
                        "issue",
                        "--dir",
                        cluster.directory,
                        "--node",
                        "1",
                        "--days",
                        "9"
                    ).status == 0
                )
                try reload(cluster, 1, until: "certificates reloaded")
                let expiry = try cluster.identity("node-1").certificate.validUntil
                let sample =
                    "verdict_certificate_expiry_timestamp_seconds{use=\"http\"} \(expiry)\n"
                #expect(try metrics().contains(sample))

                let uri = TLSIdentity.Name.uri(try cluster.identity("node-1").certificate.uris[0])
                let good = try authority.issue("node", names: [uri], days: 5)
                let expired = try authority.issue("node", names: [uri], days: -1)
                let other = try authority.issue(
                    "node",
                    names: [.uri("verdict://other/node/1")],
                    days: 5
                )
                let foreign = try TLSIdentity.authority(organization: "x", days: 5).issue(
                    "node",
                    names: [uri],
                    days: 5
                )
                for (certificate, key, cause) in [
                    (good.certificate.pem, other.key, "does not match the certificate"),
                    (expired.certificate.pem, expired.key, "expired at"),
                    (other.certificate.pem, other.key, "is for verdict://other/node/1"),
                    (foreign.certificate.pem, foreign.key, "is not accepted by the CA"),
                    ("nonsense", good.key, "has no certificate"),
                ] {
                    try cluster.edit("\(stem).pem") { _ in certificate }
                    try cluster.edit("\(stem).key") { $0 == key.pem ? $0 + "\n" : key.pem }
                    let check = try cluster.command("check-config", cluster.configuration(of: 1))
                    #expect(check.status == 2 && check.errors.contains(cause), "\(check.errors)")
                    try reload(cluster, 1, until: cause)
                    let status = try cluster.command("status", "--cluster", cluster.clusterFile)
                    #expect(status.output.contains("node 1 refused its last reload"), "\(status)")
                    let text = try metrics()
                    #expect(
                        text.contains(sample) && text.contains("verdict_last_reload_successful 0\n")
                    )
                }
            }
        }

        @Test("SIGHUP names the edited settings that need a restart")
        func editedConfiguration() throws {
            try withCluster(nodes: 1) { cluster in
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing("segment_mib: 1", with: "segment_mib: 2")
                }
                try reload(cluster, 1, until: "settings=journal\n")
                try cluster.edit(cluster.configuration(of: 1)) { $0 + "}" }
                try reload(cluster, 1, until: "would not restart")
                #expect(try cluster.open("va_1", at: 1).status == 201)
            }
        }

        @Test("the bytes received from a peer do not fall when its connection closes")
        func receivedBytes() throws {
            try withCluster { cluster in
                let name = #"verdict_peer_received_bytes_total{peer="3"}"#
                let before = try eventually("node 3 has sent") {
                    Optional(try cluster.gauge(name, at: 1)).flatMap { $0 > 0 ? $0 : nil }
                }
                cluster.kill(3)
                try eventually("the link is down") {
                    try cluster.hasMetric(#"verdict_peer_connected{peer="3"} 0"#, at: 1)
                }
                #expect(try cluster.gauge(name, at: 1) >= before)
            }
        }
    }
}
