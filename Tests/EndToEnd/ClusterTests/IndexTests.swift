@testable import TestSupport
import Foundation
import HTTP
import Testing

/// Decided attempts, with the responses that a retry must get again.
private struct DecidedAttempts {
    private let cluster: LocalCluster
    private var responses: [[UInt8]] = []
    private(set) var names: [String] = []

    init(_ cluster: LocalCluster) { self.cluster = cluster }

    /// Opens and decides 25 more.
    mutating func add(at node: Int) throws {
        let new = (0..<25).map { "va_\(names.count + $0)" }
        let opened = try exchange(new.map(open), at: node)
        let decided = try exchange(new.map(decide), at: node)
        for (open, decision) in zip(opened, decided) {
            try #require(open.status == 201, "\(open.text)")
            try #require(decision.disposition == "accepted", "\(decision.text)")
            responses += [open.body, decision.body]
        }
        names += new
    }

    /// Adds attempts until each node has logged a text once more.
    mutating func add(untilLogged text: String, at nodes: [Int]) throws {
        let before = try nodes.map { try cluster.count(text, at: $0) }
        try eventually("nodes \(nodes) say: \(text)", within: .seconds(90)) {
            try add(at: nodes[0])
            return try zip(nodes, before).allSatisfy { try cluster.count(text, at: $0) > $1 }
        }
    }

    /// Adds enough attempts for one more index file at each node, and waits for it.
    mutating func addIndexFile(at nodes: [Int]) throws {
        let before = try nodes.map { try cluster.count("index file written", at: $0) }
        try add(untilLogged: "checkpoint written", at: nodes)
        for (node, count) in zip(nodes, before) {
            try eventually("node \(node) writes an index file") {
                try cluster.count("index file written", at: node) > count
            }
        }
    }

    /// Reads every attempt at each node, and repeats its requests there.
    func expectUnchanged(at nodes: [Int], after event: String) throws {
        let token = cluster.document.tokens.read
        let reads = names.map { Wire.request("GET", "/v1/attempts/\($0)", token: token) }
        for node in nodes {
            for read in try exchange(reads, at: node) {
                try #require(
                    read.text.contains(#""state":"verified""#),
                    "node \(node) after \(event): \(read.text)"
                )
            }
            let retries = try exchange(names.flatMap { [open($0), decide($0)] }, at: node)
            for (retry, body) in zip(retries, responses) {
                try #require(
                    retry.status == 200 && retry.body == body,
                    "node \(node) after \(event): \(retry.text)"
                )
            }
        }
    }

    private func open(_ name: String) -> String {
        Wire.request(
            "PUT",
            "/v1/attempts/\(name)",
            token: cluster.document.tokens.ingest,
            body: LocalCluster.openBody.replacingFirst(LocalCluster.subject, with: "user-\(name)")
        )
    }

    private func decide(_ name: String) -> String {
        let digits = LocalCluster.digits
        return Wire.request(
            "POST",
            "/v1/attempts/\(name)/callbacks",
            token: cluster.document.tokens.ingest,
            body: #"{"event":"digits","call":"c-\#(name)","sequence":1,"digits":"\#(digits)"}"#
        )
    }

    /// Sends over several connections, so that requests share commits.
    private func exchange(_ requests: [String], at node: Int) throws -> [Response] {
        let connections = try (0..<25).map { _ in try Connection(port: cluster.httpPort(node)) }
        return try stride(from: 0, to: requests.count, by: connections.count).flatMap { start in
            let batch = Array(zip(connections, requests[start...]))
            for (connection, request) in batch { try connection.send(request) }
            return try batch.map { connection, _ in try #require(try connection.receive().response)
            }
        }
    }
}

extension LocalCluster {
    /// Starts the nodes without a cache, so that every old attempt is looked up.
    fileprivate func startIndexing(checkpointAttempts: Int, variables: [String: String] = [:])
        throws
    {
        try configure(
            state:
                "index_after_records: 100, cache_mib: 0, checkpoint_attempts: \(checkpointAttempts)"
        )
        for node in numbers { try start(node, variables: variables) }
        try awaitReady()
    }

    fileprivate func count(_ text: String, at node: Int) throws -> Int {
        try log(node).components(separatedBy: text).count - 1
    }

    /// Overwrites the first page of a node's only index file, and returns the file's name.
    fileprivate func damageIndex(of node: Int) throws -> String {
        let names = try files(of: node).filter { $0.hasPrefix("INDEX-") }
        try #require(names.count == 1, "\(names)")
        let file = try FileHandle(
            forWritingTo: URL(filePath: "\(dataDirectory(of: node))/\(names[0])")
        )
        try file.write(contentsOf: Data(repeating: 0xA5, count: 4096))
        try file.close()
        return names[0]
    }
}

extension ClusterTests {
    @Suite("with index files")
    struct IndexFiles {
        private let unusable = "index file is unusable"

        @Test("no answer changes after a second rewrite, a compaction or a member's removal")
        func upkeep() throws {
            try withCluster(starts: false) { cluster in
                try cluster.startIndexing(checkpointAttempts: 100)
                var attempts = DecidedAttempts(cluster)
                for _ in 1...2 { try attempts.addIndexFile(at: [1, 2, 3]) }
                try attempts.expectUnchanged(at: [1, 2, 3], after: "a second rewrite")

                try attempts.add(untilLogged: "data files compacted", at: [1, 2, 3])
                try attempts.expectUnchanged(at: [1, 2, 3], after: "a compaction")

                let leader = try cluster.leader()
                let others = cluster.numbers.filter { $0 != leader }
                let removal = try cluster.command(
                    "member",
                    "remove",
                    "\(leader)",
                    "--cluster",
                    cluster.clusterFile
                )
                try #require(removal.status == 0, "\(removal.errors)")
                #expect(try cluster.child(leader).exitStatus() == 0)
                try cluster.awaitReady(others)
                try attempts.expectUnchanged(at: others, after: "the leader's removal")
                for node in cluster.numbers { #expect(try cluster.count(unusable, at: node) == 0) }
            }
        }

        @Test("no answer changes after a snapshot replaces the data files that a node has indexed")
        func snapshot() throws {
            try withCluster(starts: false) { cluster in
                let clock = try WrongClock(in: cluster.directory)
                try cluster.startIndexing(checkpointAttempts: 100, variables: clock.variables)
                var attempts = DecidedAttempts(cluster)
                try attempts.addIndexFile(at: [1, 2, 3])
                cluster.kill(3)
                _ = try cluster.leader(besides: 3)
                try attempts.addIndexFile(at: [1, 2])

                // The log is kept for 7 days, and its first segment goes only with the second.
                for day: Int64 in [10, 20, 30] {
                    let index = try cluster.commitIndex(at: cluster.leader())
                    try clock.advance(hours: day * 24, in: cluster)
                    for node in [1, 2] { try cluster.awaitCheckpoint(beyond: index, at: node) }
                }
                for node in [1, 2] {
                    try eventually("node \(node) drops the start of its log") {
                        try !cluster.files(of: node).contains("log-0000000000000001.seg")
                    }
                }
                // The leader would still have those entries in memory.
                for node in cluster.numbers { try cluster.start(node, variables: clock.variables) }
                try cluster.awaitLog("snapshot installed", at: 3)
                try cluster.awaitCondition("healthy", at: 3)
                try cluster.awaitReady()
                try eventually("node 3 indexes the snapshot") {
                    try cluster.log(3).components(separatedBy: "snapshot installed").last?
                        .contains("index file written") == true
                }
                try attempts.expectUnchanged(at: [3, 1, 2], after: "a snapshot")
            }
        }

        @Test(
            "a leader with a corrupt page commits on, and rebuilds once the others are a majority"
        )
        func corruptPage() throws {
            try withCluster(starts: false) { cluster in
                try cluster.startIndexing(checkpointAttempts: 400)
                var attempts = DecidedAttempts(cluster)
                try attempts.addIndexFile(at: [1, 2, 3])
                let leader = try cluster.leader()
                let absent = leader % 3 + 1
                cluster.kill(absent)
                // A false positive of the filter would need the page to apply an open. So the new
                // attempts are looked up before the damage, and have no subject.
                let new = (1...3).map { "new_\($0)" }
                let body = LocalCluster.openBody.replacingFirst(
                    #""subject":"\#(LocalCluster.subject)","#,
                    with: ""
                )
                for name in new {
                    try #require(try cluster.get("/v1/attempts/\(name)", at: leader).status == 404)
                }
                _ = try cluster.damageIndex(of: leader)

                let paths = attempts.names.map { "/v1/attempts/\($0)" }
                let failing = try paths.first { try cluster.get($0, at: leader).status != 200 }
                let path = try #require(failing)
                for name in new {
                    try #require(try cluster.get(path, at: leader).status == 503)
                    try #require(try cluster.open(name, at: leader, body: body).status == 201)
                }
                try #require(try cluster.count(unusable, at: leader) == 0)
                try #require(try cluster.count("restarting", at: leader) == 0)

                try cluster.start(absent)
                try cluster.awaitLog(unusable, at: leader)
                try eventually("the attempt is found") {
                    try cluster.get(path, at: leader).status == 200
                }
                try cluster.awaitReady()
                try attempts.expectUnchanged(at: [leader], after: "the rebuild")
            }
        }

        @Test("inspect names a corrupt index file and says to remove it, which loses nothing")
        func inspect() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.startIndexing(checkpointAttempts: 400)
                var attempts = DecidedAttempts(cluster)
                try attempts.addIndexFile(at: [1])
                cluster.kill(1)
                let directory = cluster.dataDirectory(of: 1)
                #expect(try cluster.command("inspect", directory).status == 0)

                let name = try cluster.damageIndex(of: 1)
                let damaged = try cluster.command("inspect", directory)
                let text = damaged.output + damaged.errors
                #expect(damaged.status == 1, "\(text)")
                #expect(text.contains(name) && text.lowercased().contains("remove"), "\(text)")

                try FileManager.default.removeItem(atPath: "\(directory)/\(name)")
                #expect(try cluster.command("inspect", directory).status == 0)
                try cluster.start(1)
                try cluster.awaitReady()
                try attempts.expectUnchanged(at: [1], after: "the file's removal")
            }
        }
    }
}
