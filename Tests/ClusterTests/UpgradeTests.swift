import Digest
import FoundationEssentials
import HTTP
import Testing

extension ClusterTests {
    /// The fixtures were made by commit 253d704, the release of level 1.
    @Suite("upgrades from level 1")
    struct Upgrades {
        private struct Recorded: Decodable {
            var method, target, body, response: String
            var status: Int
            var type: String?
        }

        private func fixture(_ name: String) throws -> Data {
            try Data(
                contentsOf: URL(filePath: #filePath).deletingLastPathComponent().appending(
                    path: "Fixtures/level-1-\(name)"
                )
            )
        }

        private func unpack(_ name: String, into directory: String) throws {
            var files: [(name: Substring, bytes: [UInt8])] = []
            for line in String(decoding: try fixture(name), as: UTF8.self).split(separator: "\n")
            where !line.hasPrefix("#") {
                let words = line.split(separator: " ")
                if let offset = Int(words[0]) {
                    let row = try #require(Hex.decode(words[1]))
                    files[files.count - 1].bytes.replaceSubrange(
                        offset..<offset + row.count,
                        with: row
                    )
                } else {
                    files.append(
                        (words[1], Array(repeating: 0, count: try #require(Int(words[2]))))
                    )
                }
            }
            try FileManager.default.createDirectory(
                atPath: directory,
                withIntermediateDirectories: true
            )
            for file in files {
                try Data(file.bytes).write(to: URL(filePath: "\(directory)/\(file.name)"))
            }
        }

        /// Gives a cluster the name and the digest key of the fixtures.
        private func adopt(_ cluster: LocalCluster) throws {
            let key = String(repeating: "0123456789abcdef", count: 4)
            try cluster.edit(cluster.secretsFile) {
                $0.replacing(/digest_key: "[^"]*"/, with: "digest_key: \"\(key)\"")
            }
            for node in cluster.numbers {
                try cluster.edit(cluster.configuration(of: node)) {
                    $0.replacing(/cluster: "[^"]*"/, with: "cluster: \"level-1\"")
                        .replacingFirst("journal: {", with: "journal: { may_move: true,")
                }
            }
            // As `cluster/up` does; it issues certificates for the new name.
            try #require(
                try cluster.command("local", "init", "--dir", cluster.directory).status == 0
            )
        }

        private func restore(_ backup: String, to cluster: LocalCluster) throws {
            for node in cluster.numbers {
                let restored = try cluster.command(
                    "restore",
                    "--from",
                    backup,
                    "--data",
                    cluster.dataDirectory(of: node),
                    "--node",
                    "\(node)",
                    "--cluster-name",
                    "level-1",
                    "--segment-mib",
                    "1"
                )
                try #require(restored.status == 0, "\(restored.errors)")
                try cluster.start(node)
            }
            try cluster.awaitReady()
        }

        private func expectRecordedResponses(
            _ cluster: LocalCluster,
            ofBackup: Bool = false,
            at node: Int = 1
        ) throws {
            let all = try JSONDecoder().decode([Recorded].self, from: fixture("responses.json"))
            for recorded in all where !ofBackup || recorded.target.contains("_1") {
                let response: Response
                if let match = recorded.target.wholeMatch(of: #//v1/callbacks/twilio/(\w+)(.*)/#) {
                    let form = recorded.body.split(separator: "&").map { $0.split(separator: "=") }
                    let callback = TwilioCallback(
                        query: String(match.2),
                        form: form.map { (String($0[0]), String($0[1])) }
                    )
                    response = try cluster.twilio(callback, of: String(match.1), at: node)
                } else {
                    response = try cluster.send(
                        recorded.method,
                        recorded.target,
                        at: node,
                        token: cluster.document.tokens.ingest,
                        body: recorded.body
                    )
                }
                #expect(response.text == recorded.response, "\(recorded.target) \(recorded.body)")
                #expect(response.status == recorded.status && response.contentType == recorded.type)
            }
        }

        private func formatVersion(of path: String) throws -> UInt8 {
            try Data(contentsOf: URL(filePath: path))[8]
        }

        @Test("a data directory keeps its responses before and after the upgrade is finished")
        func directory() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try adopt(cluster)
                try unpack("directory.txt", into: cluster.dataDirectory(of: 1))
                try cluster.start(1)
                try cluster.awaitReady()
                try expectRecordedResponses(cluster)
                let identity = cluster.dataDirectory(of: 1) + "/IDENTITY"
                #expect(try cluster.view(of: 1).level == 1 && formatVersion(of: identity) == 1)
                #expect(
                    try cluster.command("status", "--cluster", cluster.clusterFile).output.contains(
                        "verdict upgrade finish"
                    )
                )
                for member in [#""proof":true"#, #""call":"CA1""#] {
                    let refused = try cluster.open("va_1", at: 1, body: "{\(member)}")
                    #expect(
                        refused.status == 409 && refused.problem?.name == "upgrade-not-finished"
                    )
                }
                #expect(try Phone(cluster, "verified_1", call: "CA8").post().passes)

                #expect(
                    try cluster.command("upgrade", "finish", "--cluster", cluster.clusterFile)
                        .status == 0
                )
                #expect(try formatVersion(of: identity) == 2)
                for _ in 0..<2 {
                    try expectRecordedResponses(cluster)
                    #expect(try Phone(cluster, "verified_1", call: "CA8").post().passes)
                    for attempt in ["verified_1", "verified_2", "confirmed_1"] {
                        #expect(try Phone(cluster, attempt, call: "CA9").post().isTurnedAway)
                        #expect(try Phone(cluster, attempt).post("?poll=1").passes)
                    }
                    try cluster.start(1)
                    try cluster.awaitReady()
                }
                #expect(try cluster.view(of: 1).level == 2)
            }
        }

        @Test("a backup is restored at its level, and upgraded once every node is there")
        func backup() throws {
            try withCluster(starts: false) { cluster in
                try adopt(cluster)
                try unpack("backup.txt", into: cluster.directory + "/old")
                try restore(cluster.directory + "/old", to: cluster)
                try expectRecordedResponses(cluster, ofBackup: true, at: 2)

                cluster.kill(3)
                try eventually("node 3 is missed") {
                    try cluster.view(of: 1).node(3)?.supported_level == nil
                }
                let refused = try cluster.command(
                    "upgrade",
                    "finish",
                    "--cluster",
                    cluster.clusterFile
                )
                #expect(
                    refused.status == 1 && refused.errors.contains("node 3 cannot be reached"),
                    "\(refused)"
                )
                #expect(
                    try cluster.command("upgrade", "status", "--cluster", cluster.clusterFile)
                        .output.contains("node 3 does not respond")
                )
                try cluster.start(3)
                try cluster.awaitReady()
                let follower = try cluster.leader() % 3 + 1
                try eventually("a follower finishes the upgrade") {
                    try cluster.send(
                        "POST",
                        "/v1/cluster/upgrade",
                        at: follower,
                        token: cluster.document.tokens.operate
                    ).text == #"{"level":2}"#
                }
                // Another node may not have applied the activation yet.
                try cluster.begin("va_1", #""call":"CA1","#, at: follower % 3 + 1)
                #expect(
                    try Phone(cluster, "va_1").post("?step=1", ["Digits": LocalCluster.digits])
                        .passes
                )

                // A backup of both levels' attempts.
                let backup = cluster.directory + "/new"
                #expect(
                    try cluster.command(
                        "backup",
                        "--to",
                        backup,
                        "--node",
                        "1",
                        "--cluster",
                        cluster.clusterFile
                    ).status == 0
                )
                #expect(try formatVersion(of: backup + "/BACKUP") == 2)
                try withCluster(nodes: 1, starts: false) { restored in
                    try adopt(restored)
                    try restore(backup, to: restored)
                    #expect(try restored.view(of: 1).level == 2)
                    try expectRecordedResponses(restored, ofBackup: true)
                    #expect(try Phone(restored, "va_1", call: "CA2").post().isTurnedAway)
                }
            }
        }

        @Test("a new cluster is at the newest level when it is ready")
        func newCluster() throws {
            try withCluster { cluster in
                for node in cluster.numbers {
                    let view = try cluster.view(of: node)
                    #expect(
                        view.level == 2
                            && view.nodes.allSatisfy {
                                $0.supported_level == 2 && $0.version == "0.2.0"
                            }
                    )
                }
                #expect(
                    try !cluster.command("status", "--cluster", cluster.clusterFile).output
                        .contains("upgrade")
                )
                #expect(
                    try cluster.command("upgrade", "finish", "--cluster", cluster.clusterFile)
                        .status == 0
                )
            }
        }
    }
}
