@testable import TestSupport
import FoundationEssentials
import HTTP
import Testing

extension ClusterTests {
    @Suite("on disks that lose data")
    struct Damage {
        /// What happens to the files of a node while it is down.
        private struct Harm: CustomTestStringConvertible, Sendable {
            var testDescription: String
            var inflict: @Sendable (NodeFiles) throws -> Void
        }

        private static let harms: [Harm] = [
            Harm(testDescription: "a flipped byte") { files in
                try files.change(1) { try $0.flip(0x10, from: $0.used / 3) }
            },
            Harm(testDescription: "a zeroed page") { files in
                try files.change(1) { bytes in
                    let page = bytes.used / 2 / 4096 * 4096
                    for at in page..<page + 4096 { bytes[at] = 0 }
                }
            },
            Harm(testDescription: "a segment cut short") { files in
                try files.change(1) { $0.removeLast($0.count - 100_000) }
            },
            Harm(testDescription: "a lost segment") { try files(remove: 1, in: $0) },
            Harm(testDescription: "segments that changed places") { files in
                let first = try files.read(1)
                let second = try files.read(2)
                try files.change(1) { $0 = second }
                try files.change(2) { $0 = first }
            },
        ]

        private static func files(remove segment: Int, in files: NodeFiles) throws {
            try FileManager.default.removeItem(atPath: files.path(segment))
        }

        @Test("a node whose files were damaged repairs from the others and takes part, each time")
        func repairs() throws {
            try withCluster { cluster in
                let opened = try fill(cluster)
                let decided = try cluster.twilio(
                    .gathered(LocalCluster.digits),
                    of: "stream-1",
                    at: 1
                )
                #expect(decided.disposition == "accepted")
                let files = NodeFiles(cluster, 2)
                let notice = "neither votes nor acknowledges until peers have repaired it"
                for (number, harm) in Self.harms.enumerated() {
                    cluster.kill(2)
                    try harm.inflict(files)
                    try cluster.start(2)
                    try awaitWhole(2, cluster)
                    let notices = try eventually("node 2 says that it has found \(harm)") {
                        let count = try cluster.log(2).components(separatedBy: notice).count - 1
                        return count > number ? count : nil
                    }
                    #expect(notices == number + 1, "\(harm)")
                    #expect(try files.removeEvidence(), "\(harm)")
                }

                // It has everything, and is as good as any: with node 1 gone it makes the majority.
                cluster.kill(1)
                _ = try cluster.leader(accordingTo: [2, 3])
                #expect(try cluster.open("after", at: 2).status == 201)
                for (attempt, body) in opened {
                    let again = try open(attempt, at: 2, cluster)
                    #expect(again.status == 200 && again.body == body, "\(attempt)")
                }
                let repeated = try cluster.twilio(
                    .gathered(LocalCluster.digits),
                    of: "stream-1",
                    at: 2
                )
                #expect(repeated.disposition == "repeated" && repeated.body == decided.body)
                // Damage is found once; a restart finds a whole log.
                cluster.kill(2)
                try cluster.start(2)
                try cluster.awaitReady([2])
                #expect(try cluster.view(of: 2).node(2)?.role != "repairing")
            }
        }

        @Test(
            "damage at two nodes of three, one after the other and in different places, loses nothing"
        )
        func twoNodes() throws {
            try withCluster { cluster in
                let opened = try fill(cluster)
                for node in [2, 3] {
                    cluster.kill(node)
                    try NodeFiles(cluster, node).change(1) { bytes in
                        try bytes.flip(0x01, from: bytes.used / (node + 1))
                    }
                    try cluster.start(node)
                    try cluster.awaitLog("until peers have repaired it", at: node)
                    try awaitWhole(node, cluster)
                }
                // What was never damaged goes: nothing may depend on it.
                cluster.kill(1)
                _ = try cluster.leader(accordingTo: [2, 3])
                for (attempt, body) in opened {
                    #expect(try open(attempt, at: 3, cluster).body == body, "\(attempt)")
                }
            }
        }

        @Test(
            "damage behind a checkpoint is found by looking for it, and mended while the node goes on"
        )
        func behindCheckpoint() throws {
            try withCluster(starts: false) { cluster in
                for node in cluster.numbers {
                    try cluster.edit(cluster.configuration(of: node)) { text in
                        text.replacingFirst(
                            "journal: {",
                            with: "state: { checkpoint_attempts: 100 }, journal: {"
                        )
                    }
                    try cluster.start(node)
                }
                try cluster.awaitReady()
                _ = try fill(cluster, count: 300)
                // The first segment holds about a hundred of them.
                try cluster.awaitCheckpoint(beyond: 150, at: 2)
                cluster.kill(2)
                let files = NodeFiles(cluster, 2)
                try files.change(1) { try $0.flip(0x10, from: $0.used / 3) }
                try cluster.start(2)
                try cluster.awaitReady([2])
                try eventually("the damage is found") {
                    try cluster.log(2).contains("a sealed log segment is corrupt")
                }
                // The corrupt file is moved aside before the new one gets its name.
                try eventually("the segment is made again") {
                    try !files.evidence().isEmpty
                        && FileManager.default.fileExists(
                            atPath: "\(files.directory)/log-0000000000000001.seg"
                        )
                }
                #expect(try !cluster.log(2).contains("neither votes nor acknowledges"))
                // What was in it is there, without the others.
                let timeline = try cluster.timeline("stream-1", at: 2, isLocal: true)
                #expect(timeline.entries.map(\.event) == ["opened"], "\(timeline)")
                cluster.kill(2)
                let looked = try cluster.command("inspect", files.directory)
                #expect(looked.status == 0, "\(looked.output)")
            }
        }

        @Test(
            "a flipped bit in the state of every node at once, each in another record, loses nothing"
        )
        func stateOfAllNodes() throws {
            try withCluster(starts: false) { cluster in
                try cluster.configure(state: "checkpoint_attempts: 100")
                for node in cluster.numbers { try cluster.start(node) }
                try cluster.awaitReady()
                let digits = TwilioCallback.gathered(LocalCluster.digits)
                var answers: [String: [UInt8]] = [:]
                for attempt in ["harmed-1", "harmed-2", "harmed-3", "spared"] {
                    try #require(try cluster.open(attempt, at: 1).status == 201)
                    let decided = try cluster.twilio(digits, of: attempt, at: 1)
                    try #require(decided.disposition == "accepted")
                    answers[attempt] = decided.body
                }
                let opened = try (0..<100).map { try cluster.open("va_\($0)", at: 1).body }
                for node in cluster.numbers { try cluster.awaitLog("checkpoint written", at: node) }

                for node in cluster.numbers { cluster.kill(node) }
                for node in cluster.numbers {
                    try NodeFiles(cluster, node).change("state-0000000000000001.run") { bytes in
                        let name: Range<Int>? = bytes.firstRange(of: Array("harmed-\(node)".utf8))
                        let end = try #require(name).upperBound
                        bytes[end + 8] ^= 0x10
                    }
                }
                // In the first of its two copies (docs/internals/storage.md).
                try NodeFiles(cluster, 2).change("CHECKPOINT") { $0[4096 + 40] ^= 0x01 }
                for node in cluster.numbers { try cluster.start(node) }

                // Nobody has asked for these attempts: the scrub finds them.
                let repaired = "a corrupt record was repaired from another node"
                for node in cluster.numbers { try cluster.awaitLog(repaired, at: node) }
                try cluster.awaitLog("CHECKPOINT is corrupt", at: 2)
                try cluster.awaitReady()
                for node in cluster.numbers {
                    try cluster.awaitCondition("healthy", at: node)
                    for (attempt, body) in answers {
                        let again = try cluster.twilio(digits, of: attempt, at: node)
                        #expect(again.disposition == "repeated" && again.body == body, "\(attempt)")
                    }
                    for (number, body) in opened.enumerated() {
                        let again = try cluster.open("va_\(number)", at: node)
                        #expect(again.status == 200 && again.body == body, "va_\(number)")
                    }
                    let log = try cluster.log(node)
                    for words in ["downloading a snapshot", "restarting", "moved aside"] {
                        #expect(!log.contains(words), "\(log)")
                    }
                }
            }
        }

        @Test("a node that has to mend its log on a nearly full disk has the reserve for it")
        func mendsFromReserve() throws {
            try unlessNotHere {
                try withCluster(starts: false) { cluster in
                    try cluster.edit(cluster.configuration(of: 3)) { text in
                        text.replacingFirst(
                            "segment_mib: 1",
                            with: "segment_mib: 1, reserve_mib: 4"
                        )
                    }
                    let disk = try SmallFileSystem(
                        at: cluster.dataDirectory(of: 3),
                        mebibytes: 12
                    )
                    cluster.fileSystems[3] = disk
                    for node in cluster.numbers { try cluster.start(node) }
                    try cluster.awaitReady()
                    _ = try fill(cluster, count: 40)
                    cluster.kill(3)
                    // The second batch.
                    try NodeFiles(cluster, 3).change(1) { $0[1024 + 50] ^= 0x10 }
                    try disk.fill(leaving: 2 << 20)
                    try cluster.start(3)
                    try awaitWhole(3, cluster)
                    try cluster.awaitLog("until peers have repaired it", at: 3)
                    #expect(try open("stream-40", at: 3, cluster).status == 200)
                }
            }
        }

        @Test("a node whose log and promises are both damaged does not start, and says what to do")
        func promiseLost() throws {
            try withCluster { cluster in
                _ = try fill(cluster, count: 40)
                cluster.kill(2)
                let files = NodeFiles(cluster, 2)
                try files.change(1) { try $0.flip(0x10, from: $0.used / 3) }
                try files.change("PROMISE") { bytes in
                    for at in bytes.indices { bytes[at] = 0xFF }
                }
                try cluster.start(2)
                #expect(try cluster.child(2).exitStatus() == 1)
                let log = try cluster.log(2)
                #expect(log.contains("PROMISE is corrupt or missing"), "\(log)")
                #expect(log.contains("Move everything except intake-*.rec"), "\(log)")
                #expect(try cluster.open("still", at: 1).status == 201)
            }
        }

        @Test("a node with an older log and without its vote record gives no second outcome")
        func outdatedWithoutPromise() throws {
            try withCluster { cluster in
                try #require(try cluster.open("va_1", at: 1).status == 201)
                try awaitDurable(cluster)
                let files = NodeFiles(cluster, 2)
                let older = try files.read(1)
                cluster.kill(3)
                try eventually("va_1 is cancelled") {
                    try cluster.report("va_1", #"{"event":"cancel"}"#).status == 200
                }
                for node in [1, 2] { cluster.kill(node) }
                try files.change(1) { $0 = older }
                try FileManager.default.removeItem(atPath: files.directory + "/PROMISE")
                let report = try cluster.command("inspect", files.directory)
                #expect(
                    report.status == 1 && report.output.contains("verdict readmit"),
                    "\(report)"
                )
                for node in [2, 3] { try cluster.start(node) }
                try cluster.awaitLog("PROMISE is missing or corrupt", at: 2)
                try cluster.awaitCondition("excluded", at: 2)
                let digits = #"{"event":"digits","call":"c","sequence":1,"digits":"482913"}"#
                let target = "/v1/attempts/va_1/callbacks?hold_ms=500"
                let token = cluster.document.tokens.ingest
                #expect(
                    try cluster.send("POST", target, at: 3, token: token, body: digits).status
                        == 503
                )

                try cluster.start(1)
                try eventually("node 2 is readmitted") {
                    try cluster.command("readmit", "2", "--cluster", cluster.clusterFile).status
                        == 0
                }
                try cluster.awaitReady()
                for node in cluster.numbers {
                    #expect(try cluster.attempt("va_1", at: node).state == "cancelled")
                }
            }
        }

        @Test("a node alone in its cluster refuses a damaged log and changes nothing")
        func alone() throws {
            try withCluster(nodes: 1) { cluster in
                _ = try fill(cluster, count: 40)
                cluster.kill(1)
                let files = NodeFiles(cluster, 1)
                try files.change(1) { try $0.flip(0x10, from: $0.used / 3) }
                let before = try files.read(1)
                try cluster.start(1)
                #expect(try cluster.child(1).exitStatus() == 1)
                #expect(try cluster.log(1).contains("is corrupt at byte"))
                #expect(try cluster.log(1).contains("restore the newest backup"))
                #expect(try files.read(1) == before)
                #expect(try files.evidence().isEmpty)
            }
        }

        // MARK: Helpers

        private func request(_ attempt: String, _ cluster: LocalCluster) -> String {
            Wire.request(
                "PUT",
                "/v1/attempts/\(attempt)",
                token: cluster.document.tokens.ingest,
                body: LocalCluster.longOpenBody
            )
        }

        private func open(
            _ attempt: String,
            at node: Int,
            _ cluster: LocalCluster
        ) throws -> Response {
            let connection = try Connection(port: cluster.httpPort(node))
            try connection.send(request(attempt, cluster))
            return try #require(try connection.receive().response)
        }

        /// Opens attempts until each node has a second segment.
        private func fill(
            _ cluster: LocalCluster,
            count: Int = 150
        ) throws -> [(attempt: String, body: [UInt8])] {
            let connection = try Connection(port: cluster.httpPort(1))
            var opened: [(String, [UInt8])] = []
            for number in 1...count {
                try connection.send(request("stream-\(number)", cluster))
                // Some at a time, so that they share batches.
                guard number % 10 == 0 || number == count else { continue }
                for done in (number - 1) / 10 * 10 + 1...number {
                    let response = try #require(try connection.receive().response)
                    try #require(response.status == 201, "\(response.text)")
                    if done % 10 == 1 { opened.append(("stream-\(done)", response.body)) }
                }
            }
            // Damage is told from a torn tail by a batch behind it, and a majority answers without the slowest node.
            try awaitDurable(cluster)
            try #require(try cluster.open("behind", at: 1).status == 201)
            try awaitDurable(cluster)
            guard count > 100 else { return opened }
            for node in cluster.numbers {
                try eventually("node \(node) has a second segment in use") {
                    try NodeFiles(cluster, node).read(2).used > 4096
                }
            }
            return opened
        }

        private func awaitDurable(_ cluster: LocalCluster) throws {
            let index = try cluster.commitIndex(at: 1)
            for node in cluster.numbers {
                try eventually("node \(node) has entry \(index) on its disk") {
                    try cluster.gauge("verdict_raft_durable_index", at: node) >= index
                }
            }
        }

        private func awaitWhole(_ node: Int, _ cluster: LocalCluster) throws {
            try cluster.awaitReady([node])
            try eventually("node \(node) has repaired") {
                let role = try cluster.view(of: node).node(node)?.role
                return role == "follower" || role == "leader"
            }
        }
    }
}

/// The files of a node that is down.
private struct NodeFiles {
    let directory: String

    init(_ cluster: LocalCluster, _ node: Int) {
        directory = "\(cluster.directory)/node-\(node)"
    }

    func path(_ segment: Int) -> String {
        let digits = String(segment, radix: 16)
        return "\(directory)/log-\(String(repeating: "0", count: 16 - digits.count))\(digits).seg"
    }

    func read(_ segment: Int) throws -> [UInt8] {
        Array(try Data(contentsOf: URL(filePath: path(segment))))
    }

    func change(_ segment: Int, _ change: (inout [UInt8]) throws -> Void) throws {
        try write(path(segment), change)
    }

    func change(_ file: String, _ change: (inout [UInt8]) throws -> Void) throws {
        try write("\(directory)/\(file)", change)
    }

    private func write(_ path: String, _ change: (inout [UInt8]) throws -> Void) throws {
        var bytes = Array(try Data(contentsOf: URL(filePath: path)))
        try change(&bytes)
        try Data(bytes).write(to: URL(filePath: path))
    }

    /// Names of what was moved aside.
    func evidence() throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: directory)
            .filter { $0.hasPrefix("damaged-") }
    }

    /// Whether there was any.
    func removeEvidence() throws -> Bool {
        let names = try evidence()
        for name in names { try FileManager.default.removeItem(atPath: "\(directory)/\(name)") }
        return !names.isEmpty
    }
}

extension [UInt8] {
    /// Bytes up to the last that is not zero.
    fileprivate var used: Int { (lastIndex { $0 != 0 } ?? 0) + 1 }

    /// Flips bits of the next byte that is not zero: the padding behind a batch is nobody's data.
    fileprivate mutating func flip(_ bits: UInt8, from offset: Int) throws {
        let place = self[offset...].firstIndex { $0 != 0 }
        self[try #require(place)] ^= bits
    }
}
