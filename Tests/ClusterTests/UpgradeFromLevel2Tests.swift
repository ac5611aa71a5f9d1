import FoundationEssentials
import HTTP
import Testing

extension ClusterTests {
    /// The fixtures were made by commit 7bfc604, the release of level 2.
    ///
    /// Their log sets a retention of 100 years, so that the attempts keep their details.
    @Suite("upgrades from level 2")
    struct UpgradesFromLevel2 {
        private struct Subject: Decodable {
            var failures: Int
            var locked: Bool
        }

        private let old = OldRelease(level: 2)

        private func recordedFeed() throws -> FeedPageDocument {
            try JSONDecoder().decode(FeedPageDocument.self, from: old.fixture("feed.json"))
        }

        private func expectLevel(_ level: Int, _ cluster: LocalCluster) throws {
            for node in cluster.numbers {
                #expect(try cluster.view(of: node).level == level)
                let version = try formatVersion(of: cluster.dataDirectory(of: node) + "/IDENTITY")
                #expect(Int(version) == level)
                let alerts = try cluster.get("/v1/alerts", at: node)
                if level == 2 {
                    #expect(alerts.status == 409 && alerts.problem?.name == "upgrade-not-finished")
                } else {
                    #expect(alerts.status == 200, "\(alerts.text)")
                }
            }
        }

        private func expectRecordedState(_ cluster: LocalCluster, at node: Int = 1) throws {
            // The recording ended with one attempt open. A restored feed first needs its new origin.
            let recorded = try recordedFeed().items
            try eventually("the open attempt has expired") {
                let page: FeedPageDocument = try cluster.decode(cluster.get("/v1/feed", at: node))
                return page.items.count > recorded.count
            }
            try old.expectRecordedResponses(cluster, at: node)

            let items = try cluster.feedPage(at: node).items
            #expect(Array(items.dropLast()) == recorded)
            #expect(items.last?.attempt == "left_open" && items.last?.state == "expired")
            let subject: Subject = try cluster.decode(cluster.get("/v1/subjects/guesser", at: node))
            #expect(subject.failures == 3 && !subject.locked)
            for target in ["/v1/attempts/fraud", "/v1/attempts/late_fraud/timeline"] {
                let text = try cluster.get(target, at: node).text
                #expect(text.contains(#""reason":"fraud""#), "\(text)")
            }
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
            let path = "\(cluster.directory)/evidence-\(words[0])"
            try Data(text.utf8).write(to: URL(filePath: path))
            return path
        }

        private func expectProof(_ file: String, keys: String, _ cluster: LocalCluster) throws {
            let result = try cluster.command("evidence", "verify", file, "--keys", keys)
            #expect(result.status == 0, "\(result.errors)")
            for part in ["approved ended as verified", "120 Euro", "CA5"] {
                #expect(result.output.contains(part), "\(result.output)")
            }
        }

        /// Checks at level 2, after the upgrade is finished, and after a restart.
        private func upgrade(_ cluster: LocalCluster, checking check: () throws -> Void) throws {
            try check()
            try expectLevel(2, cluster)

            // The leader needs every node's announcement, which may be later than readiness.
            try eventually("the upgrade is finished") {
                try cluster.command("upgrade", "finish", "--cluster", cluster.clusterFile).status
                    == 0
            }
            try check()
            try expectLevel(3, cluster)

            for node in cluster.numbers { try cluster.start(node) }
            try cluster.awaitReady()
            try check()
            try expectLevel(3, cluster)
        }

        @Test("a data directory keeps its responses, feed and evidence through the upgrade")
        func directory() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try old.adopt(cluster)
                try old.unpack("directory.txt", into: cluster.dataDirectory(of: 1))
                try cluster.start(1)
                try cluster.awaitReady()
                let origin = try recordedFeed().origin
                try upgrade(cluster) {
                    try expectRecordedState(cluster)
                    #expect(try cluster.feedPage().origin == origin)
                    let file = try save(["export", "approved"], of: cluster)
                    try expectProof(file, keys: old.path("keys.txt"), cluster)
                }
            }
        }

        @Test("a backup is restored at its level, and keeps the same through the upgrade")
        func backup() throws {
            try withCluster(starts: false) { cluster in
                try old.adopt(cluster)
                try old.unpack("backup.txt", into: cluster.directory + "/old")
                try old.restore(cluster.directory + "/old", to: cluster)
                try upgrade(cluster) {
                    for node in cluster.numbers { try expectRecordedState(cluster, at: node) }
                    // A restore changes the origin, and with it the keys' names.
                    let keys = try save(["keys"], of: cluster)
                    let file = try save(["export", "approved"], of: cluster)
                    try expectProof(file, keys: keys, cluster)
                }
            }
        }

        @Test("an evidence file of that release still verifies")
        func evidence() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try expectProof(old.path("evidence.txt"), keys: old.path("keys.txt"), cluster)
            }
        }
    }
}
