@testable import TestSupport
import FoundationEssentials
import HTTP
import Testing

extension ClusterTests {
    @Suite("data directories of real nodes")
    struct Directories {
        @Test("an emptied node is refused, with what to do, and let in again by one command")
        func emptied() throws {
            try withCluster { cluster in
                _ = try cluster.leader()
                #expect(try cluster.open("va_1", at: 1).status == 201)
                let at = ["--cluster", cluster.clusterFile]
                // Nobody is refused: there is nothing to let in.
                let early = try cluster.command(["readmit", "3"] + at)
                #expect(early.status == 1, "\(early.output)")
                #expect(early.errors.contains("409"), "\(early.errors)")

                cluster.kill(3)
                let data = cluster.directory + "/node-3"
                for name in try FileManager.default.contentsOfDirectory(atPath: data)
                where name != "log" {
                    try FileManager.default.removeItem(atPath: "\(data)/\(name)")
                }
                try cluster.start(3)
                try eventually("the node says that it takes no part") {
                    try cluster.log(3).contains("this node is excluded")
                }
                try eventually("the others say what to do") {
                    try cluster.log(1).contains("verdict readmit 3")
                }
                let status = try cluster.command(["status"] + at)
                #expect(status.output.contains("node 3 is excluded"), "\(status.output)")
                // Who waits for the cluster does not wait for this node.
                let local = ["--dir", cluster.directory, "--node", "3"]
                let pid = "\(try cluster.child(3).process)"
                let noted = try cluster.command(["local", "set-pid", "--pid", pid] + local)
                #expect(noted.status == 0)
                let begun = ContinuousClock.now
                let wait = try cluster.command(["local", "wait"] + local)
                #expect(wait.status == 1)
                #expect(wait.errors.contains("node 3 is excluded: "), "\(wait.errors)")
                #expect(ContinuousClock.now - begun < .seconds(15))
                // The cluster is well: what is asked of this node says that it is not in it.
                let read = try cluster.get("/v1/attempts/va_1", at: 3)
                #expect(read.status == 503)
                #expect(read.problem?.name == "not-admitted", "\(read.text)")
                #expect(read.headers.first("retry-after") != nil)
                // Who tries the wrong remedy is told the right one.
                let rebuild = try cluster.command(["rebuild", "3"] + at)
                #expect(rebuild.status == 1)
                #expect(rebuild.errors.contains("verdict readmit 3"), "\(rebuild.errors)")
                // It has promised nothing yet, and that is no damage.
                let inspected = try cluster.command("inspect", data)
                #expect(inspected.status == 0, "\(inspected.output)")
                // The others go on.
                #expect(try cluster.open("va_2", at: 1).status == 201)

                let readmit = try cluster.command(["readmit", "3"] + at)
                #expect(readmit.status == 0, "\(readmit.errors)")
                try cluster.awaitReady([3])
                try eventually("the node counts again") {
                    try cluster.log(3).contains("has caught up and votes again")
                }
                for attempt in ["va_1", "va_2"] {
                    let show = ["attempt", "show", attempt, "--node", "3"] + at
                    #expect(try cluster.command(show).status == 0)
                }
            }
        }

        @Test("a copy of a node's directory is not taken for it, and is let in by the same command")
        func copied() throws {
            try withCluster { cluster in
                _ = try cluster.leader()
                #expect(try cluster.open("va_1", at: 1).status == 201)
                cluster.kill(3)
                let data = cluster.dataDirectory(of: 3)
                let files = FileManager.default
                try files.copyItem(atPath: data, toPath: data + ".copy")
                try files.moveItem(atPath: data, toPath: data + ".old")
                try files.moveItem(atPath: data + ".copy", toPath: data)
                try cluster.start(3)
                try eventually("the node says that its directory is a copy, and takes no part") {
                    let log = try cluster.log(3)
                    return log.contains("was copied from another place")
                        && log.contains("this node is excluded")
                }
                let at = ["--cluster", cluster.clusterFile]
                let status = try cluster.command(["status"] + at)
                #expect(status.output.contains("node 3 is excluded"), "\(status.output)")
                try eventually("node 3 is let in") {
                    try cluster.command(["readmit", "3"] + at).status == 0
                }
                try cluster.awaitReady([3])
                let show = ["attempt", "show", "va_1", "--node", "3"] + at
                #expect(try cluster.command(show).status == 0)
            }
        }

        @Test(
            "an older state of a node's files, put back where they were, is not taken for the newest one"
        )
        func olderCopy() throws {
            try withCluster { cluster in
                #expect(try cluster.open("va_1", at: 1).status == 201)
                cluster.kill(3)
                let data = cluster.dataDirectory(of: 3)
                let manager = FileManager.default
                let old = try manager.contentsOfDirectory(atPath: data).map { name in
                    (name: name, bytes: try Data(contentsOf: URL(filePath: "\(data)/\(name)")))
                }
                try cluster.start(3)
                try cluster.awaitReady([3])
                for number in 2...9 {
                    #expect(try cluster.open("va_\(number)", at: 3).status == 201)
                }
                try eventually("node 1 knows what node 3 has promised") {
                    let known = try cluster.view(of: 1).node(3)?.applied_index
                    return try known == cluster.commitIndex(at: 1)
                }
                cluster.kill(3)
                for name in try manager.contentsOfDirectory(atPath: data)
                where !old.contains(where: { $0.name == name }) {
                    try manager.removeItem(atPath: "\(data)/\(name)")
                }
                for (name, bytes) in old { try bytes.write(to: URL(filePath: "\(data)/\(name)")) }
                try cluster.start(3)
                let at = ["--cluster", cluster.clusterFile]
                try eventually("the others say what was put back") {
                    try cluster.command(["status"] + at).output
                        .contains("an older copy of its data directory")
                }
                #expect(try cluster.get("/v1/attempts/va_9", at: 3).status == 503)
                try eventually("node 3 is let in") {
                    try cluster.command(["readmit", "3"] + at).status == 0
                }
                try cluster.awaitReady([3])
                #expect(try cluster.get("/v1/attempts/va_9", at: 3).status == 200)
            }
        }

        @Test("a node whose LOCK was removed does not take its own directory for a copy")
        func withoutLock() throws {
            try withCluster { cluster in
                _ = try cluster.leader()
                cluster.kill(3)
                let lock = cluster.dataDirectory(of: 3) + "/LOCK"
                try FileManager.default.removeItem(atPath: lock)
                // However often it is tried.
                for _ in 0..<2 {
                    try cluster.start(3)
                    #expect(try cluster.child(3).exitStatus() == 2)
                    #expect(try cluster.log(3).contains("start once with journal.may_move: true"))
                }
                let configuration = cluster.configuration(of: 3)
                try cluster.edit(configuration) {
                    $0.replacingFirst("segment_mib: 1", with: "segment_mib: 1, may_move: true")
                }
                try cluster.start(3)
                try cluster.awaitReady([3])
                cluster.kill(3)
                try cluster.edit(configuration) { $0.replacingFirst(", may_move: true", with: "") }
                try cluster.start(3)
                try cluster.awaitReady([3])
                cluster.kill(2)
                #expect(try cluster.open("va_1", at: 3).status == 201)
            }
        }

        @Test("a node of a new cluster with another digest_key is not let in, and all say why")
        func otherKey() throws {
            try withCluster(starts: false) { cluster in
                for node in [1, 2] { try cluster.start(node) }
                try eventually("two nodes have read their secrets") {
                    try [1, 2].allSatisfy { try cluster.get("/livez", at: $0).status == 200 }
                }
                let other = "digest_key: \"\(String(repeating: "ab", count: 32))\""
                try cluster.edit(cluster.secretsFile) {
                    $0.replacing(/digest_key: "[0-9a-f]+"/, with: other)
                }
                try cluster.start(3)
                for node in 1...3 {
                    try eventually("node \(node) says that a digest_key differs") {
                        try cluster.log(node).contains("has another digest_key")
                    }
                }
                // Nobody can tell from this alone which key is the right one.
                for (node, judge) in [(1, 3), (2, 3), (3, 1)] {
                    try eventually("status says that node \(judge) refuses node \(node)") {
                        let status = try cluster.command("status", "--cluster", cluster.clusterFile)
                        let who = "node \(node), refused by node \(judge): node \(node)"
                        return status.output.hasPrefix("no leader")
                            && status.output.contains("\(who) has another digest_key")
                    }
                }
            }
        }

        @Test("a directory can be looked into without a node, whole and damaged")
        func inspect() throws {
            try withCluster(nodes: 1) { cluster in
                #expect(try cluster.open("va_1", at: 1).status == 201)
                cluster.kill(1)
                let data = cluster.directory + "/node-1"
                let whole = try cluster.command("inspect", data, "--entries", "1-9")
                #expect(whole.status == 0, "\(whole.output)\(whole.errors)")
                #expect(whole.output.contains("open va_1"), "\(whole.output)")
                #expect(!whole.output.contains(LocalCluster.digits))
                let json = try cluster.command("inspect", data, "--json")
                #expect(json.output.contains("\"damage\":[]"), "\(json.output)")
                // A byte of the first batch, below what was written later.
                let file = URL(filePath: "\(data)/log-0000000000000001.seg")
                var bytes = try Data(contentsOf: file)
                bytes[512 + 60] ^= 1
                try bytes.write(to: file)
                let damaged = try cluster.command("inspect", data)
                #expect(damaged.status == 1)
                #expect(
                    damaged.output.contains("DAMAGE: log-0000000000000001.seg at byte 512"),
                    "\(damaged.output)"
                )
                try FileManager.default.removeItem(atPath: "\(data)/IDENTITY")
                let nameless = try cluster.command("inspect", data)
                #expect(nameless.status == 1)
                #expect(nameless.output.contains("DAMAGE: IDENTITY"), "\(nameless.output)")
            }
        }
    }
}
