@testable import TestSupport
import Digest
import FoundationEssentials
import HTTP
import Providers
import Testing
import Verification

/// What an earlier release wrote and answered: the files `Fixtures/level-N-*`.
struct OldRelease {
    private struct Recorded: Decodable {
        var method, target, body, response: String
        var headers: [String: String]?
        var status: Int
        var type: String?

        var isRead: Bool { method == "GET" }

        /// A read also counts repeated requests, which the test itself sends.
        func comparable(_ text: String, isServed: Bool) -> String {
            guard isRead else { return isServed ? text : Self.withoutWording(text) }
            return text.replacing(#/,"(?:repeated|repeats|last_repeat_at)":[^,}]*/#, with: "")
        }

        /// Below the floor a retry gets today's words, which differ in these parts alone.
        private static func withoutWording(_ text: String) -> String {
            text.replacing(#/<Pause length="\d"/>|<Response/>/#, with: "")
                .replacing(#/,"(?:url_token|detail)":"[^"]*"/#, with: "")
        }

        /// Today's code reads another event in it than that level did, so its retry is a new line.
        func isReadDifferently(at level: Int) -> Bool {
            level == 1 && body.contains("DialCallStatus=")
                || level == 6 && body.contains("SipResponseCode=603")
        }
    }

    let level: Int
    var isServed: Bool { level >= FeatureLevel.floor.number }
    /// Also the start of its files' names.
    private let clusterName: String

    init(level: Int) { self.init(level: level, name: "level-\(level)") }

    init(level: Int, name: String) { (self.level, clusterName) = (level, name) }

    func path(_ name: String) -> String {
        URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent().path
            + "/Fixtures/\(clusterName)-\(name)"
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

    /// Waits for nodes that have this release's data, and have not finished the upgrade.
    func awaitStart(_ cluster: LocalCluster) throws {
        try isServed ? cluster.awaitReady() : cluster.awaitUnfinishedUpgrade()
    }

    /// Repeats the recorded requests, or only those whose target contains `part`.
    func expectRecordedResponses(
        _ cluster: LocalCluster,
        containing part: String = "/",
        onlyReads: Bool = false,
        at node: Int = 1
    ) throws {
        let all = try JSONDecoder().decode([Recorded].self, from: fixture("responses.json"))
        for recorded in all where recorded.target.contains(part) && (recorded.isRead || !onlyReads)
        {
            if recorded.isReadDifferently(at: level) { continue }
            let response = try send(recorded, to: cluster, at: node)
            // Most responses are equal as they are, and the regular expressions are slow.
            if response.text != recorded.response {
                let text = recorded.comparable(response.text, isServed: isServed)
                let expected = recorded.comparable(recorded.response, isServed: isServed)
                #expect(text == expected, "\(recorded.target) \(recorded.body)")
            }
            #expect(response.status == recorded.status)
            #expect(response.contentType == recorded.type || !isServed && recorded.response.isEmpty)
        }
    }

    /// Repeats the requests that `expectRecordedResponses` leaves out, which must decide nothing.
    func expectOtherReadingsChangeNoOutcome(_ cluster: LocalCluster) throws {
        let all = try JSONDecoder().decode([Recorded].self, from: fixture("responses.json"))
        for recorded in all where recorded.isReadDifferently(at: level) {
            let id = String(try #require(recorded.target.firstMatch(of: /twilio\/(\w+)/)).1)
            let before = try cluster.attempt(id).state
            #expect(try send(recorded, to: cluster, at: 1).status == 200)
            #expect(try before != "open" && cluster.attempt(id).state == before)
        }
    }

    private func send(_ recorded: Recorded, to cluster: LocalCluster, at node: Int) throws
        -> Response
    {
        var headers: [(String, String)] = (recorded.headers ?? [:]).map { ($0.key, $0.value) }
        let providers = cluster.document.providers
        let isPlatform = recorded.target.contains(/\/(twilio|asterisk)/)
        if isPlatform {
            let signer =
                recorded.target.contains("/asterisk") ? providers.asterisk : providers.twilio
            // The signature covers the node's port, so it cannot be recorded.
            let origin = try cluster.member(node).public
            let form = recorded.body.split(separator: "&")
                .map { $0.split(separator: "=", omittingEmptySubsequences: false) }
            let signature = TwilioSignature.sign(
                url: origin + recorded.target,
                form: form.map { (String($0[0]), String($0[1])) },
                authToken: try #require(signer).secret
            )
            headers.append(("Content-Type", "application/x-www-form-urlencoded"))
            headers.append(("X-Twilio-Signature", signature))
        }
        let token = recorded.isRead ? cluster.document.tokens.read : cluster.document.tokens.ingest
        return try cluster.send(
            recorded.method,
            recorded.target,
            at: node,
            token: isPlatform ? nil : token,
            headers: headers,
            body: recorded.isRead ? nil : recorded.body
        )
    }
}

/// The checks for releases from level 2 on, which have a feed and evidence.
///
/// Each of their recordings has an attempt `approved`, and ends with the attempt `left_open` undecided.
extension OldRelease {
    /// Gets a node and the active level.
    typealias NodeCheck = (_ node: Int, _ level: Int) throws -> Void

    /// Starts a single node on the data directory, and checks it through the upgrade.
    func upgradeDirectory(_ cluster: LocalCluster, checking check: NodeCheck) throws {
        try unpack("directory.txt", into: cluster.dataDirectory(of: 1))
        try cluster.start(1)
        try awaitStart(cluster)
        let origin = try recordedFeed().origin
        try upgrade(cluster) { active in
            try expectRecordedState(cluster, at: 1)
            try check(1, active)
            #expect(try cluster.feedPage().origin == origin)
            let file = try save(["export", "approved"], of: cluster)
            try expectProof(file, keys: path("keys.txt"), cluster)
        }
    }

    /// Restores the backup to every node, which activates the newest level, and checks them also after a restart.
    func upgradeBackup(_ cluster: LocalCluster, checking check: NodeCheck) throws {
        try unpack("backup.txt", into: cluster.directory + "/old")
        try restore(cluster.directory + "/old", to: cluster)
        try checkAcrossRestart(cluster) { active in
            for node in cluster.numbers {
                try expectRecordedState(cluster, at: node)
                try check(node, active)
            }
            // A restore changes the origin, and with it the keys' names.
            let keys = try save(["keys"], of: cluster)
            let file = try save(["export", "approved"], of: cluster)
            try expectProof(file, keys: keys, cluster)
        }
    }

    func expectRecordedEvidence(_ cluster: LocalCluster) throws {
        try expectProof(path("evidence.txt"), keys: path("keys.txt"), cluster)
    }

    static func finishUpgrade(_ cluster: LocalCluster) throws {
        // The leader needs every node's announcement, which may be later than readiness.
        try eventually("the upgrade is finished") {
            try cluster.command("upgrade", "finish", "--cluster", cluster.clusterFile).status == 0
        }
    }

    /// The feed must begin with the recorded items, byte for byte apart from newer fields; they include each leaf.
    func expectRecordedFeed(_ cluster: LocalCluster, at node: Int = 1) throws {
        func items(_ page: String) -> Substring { page.drop { $0 != "[" }.prefix { $0 != "]" } }
        let recorded = items(String(decoding: try fixture("feed.json"), as: UTF8.self))
        let page = try cluster.get("/v1/feed?limit=1000", at: node).text
        let served = items(
            level >= 10 ? page : page.replacing(/"(country|carrier)":"[^"]*",/, with: "")
        )
        #expect(recorded.contains("leaf") && served.hasPrefix(recorded), "\(served)")
    }

    /// Checks that a new evidence file verifies with the cluster's keys, and returns the report.
    func verifiedEvidence(of attempt: String, _ cluster: LocalCluster) throws -> String {
        let keys = try save(["keys"], of: cluster)
        let file = try save(["export", attempt], of: cluster)
        let result = try cluster.command("evidence", "verify", file, "--keys", keys)
        #expect(result.status == 0, "\(result.errors)")
        return result.output
    }

    /// Checks at the old level, after the upgrade is finished, and after a restart.
    private func upgrade(_ cluster: LocalCluster, checking check: (Int) throws -> Void) throws {
        try check(level)
        try expectLevel(level, cluster)

        try Self.finishUpgrade(cluster)
        try checkAcrossRestart(cluster, check)
    }

    private func checkAcrossRestart(_ cluster: LocalCluster, _ check: (Int) throws -> Void) throws {
        let newest = Int(FeatureLevel.newest.number)
        try check(newest)
        try expectLevel(newest, cluster)

        for node in cluster.numbers { try cluster.start(node) }
        try cluster.awaitReady()
        try check(newest)
        try expectLevel(newest, cluster)
    }

    private func expectLevel(_ expected: Int, _ cluster: LocalCluster) throws {
        for node in cluster.numbers {
            #expect(try cluster.view(of: node).level == expected)
            let version = try formatVersion(of: cluster.dataDirectory(of: node) + "/IDENTITY")
            #expect(Int(version) == expected)
        }
    }

    private func recordedFeed() throws -> FeedPageDocument {
        try JSONDecoder().decode(FeedPageDocument.self, from: fixture("feed.json"))
    }

    private func expectRecordedState(_ cluster: LocalCluster, at node: Int) throws {
        // A restored feed first needs its new origin.
        let recorded = try recordedFeed().items
        try eventually("the open attempt has expired") {
            let response = try cluster.get("/v1/feed?limit=1000", at: node)
            let page: FeedPageDocument = try cluster.decode(response)
            return page.items.count > recorded.count
        }
        let isReady = try cluster.view(of: node).level >= FeatureLevel.floor.number
        try expectRecordedResponses(cluster, onlyReads: !isReady, at: node)

        let items = try cluster.feedPage("?limit=1000", at: node).items
        #expect(Array(items.dropLast()) == recorded)
        #expect(items.last?.attempt == "left_open" && items.last?.state == "expired")
    }

    /// Runs `verdict evidence` until it succeeds, and returns the path of its output.
    private func save(_ words: [String], of cluster: LocalCluster) throws -> String {
        // After a restore, the nodes' keys reach the log only once the cluster runs.
        let text: String = try eventually("verdict evidence \(words) succeeds") {
            let result = try cluster.command(
                ["evidence"] + words + ["--cluster", cluster.clusterFile]
            )
            return result.status == 0 ? result.output : nil
        }
        let file = "\(cluster.directory)/evidence-\(words[0])"
        try Data(text.utf8).write(to: URL(filePath: file))
        return file
    }

    private func expectProof(_ file: String, keys: String, _ cluster: LocalCluster) throws {
        let result = try cluster.command("evidence", "verify", file, "--keys", keys)
        #expect(result.status == 0, "\(result.errors)")
        for part in ["approved ended as verified", "120 Euro", "CA5"] {
            #expect(result.output.contains(part), "\(result.output)")
        }
    }
}

/// The format version of an `IDENTITY` or `BACKUP` file.
func formatVersion(of path: String) throws -> UInt8 {
    try Data(contentsOf: URL(filePath: path))[8]
}
