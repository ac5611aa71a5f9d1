import Digest
import FoundationEssentials
import HTTP
import Providers
import Testing

/// What an earlier release wrote and answered: the files `Fixtures/level-N-*`.
struct OldRelease {
    private struct Recorded: Decodable {
        var method, target, body, response: String
        var headers: [String: String]?
        var status: Int
        var type: String?
    }

    let level: Int

    private var clusterName: String { "level-\(level)" }

    func path(_ name: String) -> String {
        URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().path
            + "/Fixtures/level-\(level)-\(name)"
    }

    func fixture(_ name: String) throws -> Data {
        try Data(contentsOf: URL(filePath: path(name)))
    }

    func unpack(_ name: String, into directory: String) throws {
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

    /// Gives a cluster the name and the keys of the fixtures.
    func adopt(_ cluster: LocalCluster) throws {
        let digestKey = String(repeating: "0123456789abcdef", count: 4)
        let proofKey = String(repeating: "a1", count: 32)
        let clusterKey = String(repeating: "b2", count: 32)
        let nodeKey = String(repeating: "c3", count: 32)
        try cluster.edit(cluster.secretsFile) {
            $0.replacing(/digest_key: "[^"]*"/, with: "digest_key: \"\(digestKey)\"")
                .replacing(/signing_keys: \["[^"]*"/, with: "signing_keys: [\"\(proofKey)\"")
                .replacing(/cluster_keys: \["[^"]*"/, with: "cluster_keys: [\"\(clusterKey)\"")
                .replacing(/"1": \["[^"]*"/, with: "\"1\": [\"\(nodeKey)\"")
        }
        for node in cluster.numbers {
            try cluster.edit(cluster.configuration(of: node)) {
                $0.replacing(/cluster: "[^"]*"/, with: "cluster: \"\(clusterName)\"")
                    .replacingFirst("journal: {", with: "journal: { may_move: true,")
            }
        }
        // As `cluster/up` does; it issues certificates for the new name.
        try #require(try cluster.command("local", "init", "--dir", cluster.directory).status == 0)
    }

    func restore(_ backup: String, to cluster: LocalCluster) throws {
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
                clusterName,
                "--segment-mib",
                "1"
            )
            try #require(restored.status == 0, "\(restored.errors)")
            try cluster.start(node)
        }
        try cluster.awaitReady()
    }

    /// Repeats the recorded requests, or only those whose target contains `part`.
    func expectRecordedResponses(
        _ cluster: LocalCluster,
        containing part: String = "/",
        at node: Int = 1
    ) throws {
        let all = try JSONDecoder().decode([Recorded].self, from: fixture("responses.json"))
        for recorded in all where recorded.target.contains(part) {
            let response = try send(recorded, to: cluster, at: node)
            #expect(response.text == recorded.response, "\(recorded.target) \(recorded.body)")
            #expect(response.status == recorded.status && response.contentType == recorded.type)
        }
    }

    private func send(_ recorded: Recorded, to cluster: LocalCluster, at node: Int) throws
        -> Response
    {
        var headers: [(String, String)] = (recorded.headers ?? [:]).map { ($0.key, $0.value) }
        let isTwilio = recorded.target.contains("/twilio")
        if isTwilio {
            // The signature covers the node's port, so it cannot be recorded.
            let origin = try cluster.member(node).public
            let form = recorded.body.split(separator: "&").map { $0.split(separator: "=") }
            let signature = TwilioSignature.sign(
                url: origin + recorded.target,
                form: form.map { (String($0[0]), String($0[1])) },
                authToken: cluster.document.providers.twilio.secret
            )
            headers.append(("Content-Type", "application/x-www-form-urlencoded"))
            headers.append(("X-Twilio-Signature", signature))
        }
        return try cluster.send(
            recorded.method,
            recorded.target,
            at: node,
            token: isTwilio ? nil : cluster.document.tokens.ingest,
            headers: headers,
            body: recorded.body
        )
    }
}

/// The format version of an `IDENTITY` or `BACKUP` file.
func formatVersion(of path: String) throws -> UInt8 {
    try Data(contentsOf: URL(filePath: path))[8]
}
