@testable import TestSupport
import FoundationEssentials
import Glibc
import HTTP
import Testing

extension LocalCluster {
    /// Writes a cluster file with these origins, away from the nodes' files, as a job has one.
    fileprivate func jobFile(_ origins: [Int: String]) throws -> String {
        try FileManager.default.createDirectory(
            atPath: directory + "/job",
            withIntermediateDirectories: true
        )
        let path = directory + "/job/cluster.json"
        let rows = origins.sorted { $0.key < $1.key }.map {
            #"{"node":\#($0.key),"http":"\#($0.value)"}"#
        }
        let tokens = #"{"read":"\#(document.tokens.read)","operate":"\#(document.tokens.operate)"}"#
        let text = #"{"nodes":[\#(rows.joined(separator: ","))],"tokens":\#(tokens)}"#
        try Data(text.utf8).write(to: URL(filePath: path))
        return path
    }

    fileprivate func jobFile(without missing: Int? = nil) throws -> String {
        var origins: [Int: String] = [:]
        for node in numbers where node != missing { origins[node] = try member(node).http }
        return try jobFile(origins)
    }

    /// The environment of a command in which a system call always fails.
    fileprivate func failing(_ call: String, with code: String) throws -> [String: String] {
        let source = "#include <errno.h>\nint \(call)(void) { errno = \(code); return -1; }\n"
        return ["LD_PRELOAD": try compileLibrary(source, at: "\(directory)/\(call)")]
    }

    fileprivate func startJob(_ words: [String]) throws -> Child {
        let path = "\(directory)/\(UUID())"
        return try Child(words, output: path + ".out", errors: path + ".err")
    }
}

extension FakeChecker {
    /// Where it stands in for a node.
    fileprivate var nodeOrigin: String { url.replacing("/check", with: "") }
}

extension ClusterTests {
    @Suite("commands in scripts")
    struct ScriptedCommands {
        private static func view(level: Int) -> String {
            #"{"term":1,"level":\#(level),"nodes":[{"node":1,"version":"0.\#(level).0","supported_level":\#(level)}]}"#
        }

        @Test("upgrade finish names a node that is older than the command, and accepts a newer one")
        func otherRelease() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let node = try FakeChecker()
                let words = [
                    "upgrade", "finish", "--cluster", try cluster.jobFile([1: node.nodeOrigin]),
                ]
                let early = try cluster.startJob(words)
                try node.next().answer(200, Self.view(level: 8))
                #expect(try early.exitStatus() == 1)
                #expect(early.errors.contains("nothing was activated: node 1 runs 0.8.0"))

                let older = try cluster.startJob(words)
                for body in [Self.view(level: 99), #"{"level":99}"#, Self.view(level: 99)] {
                    try node.next().answer(200, body)
                }
                #expect(try older.exitStatus() == 0)
                #expect(older.output == "the cluster is at level 99\n")
            }
        }

        @Test(
            "a node that is away prevents a stop, but neither a summary nor a repeated upgrade finish"
        )
        func absentNode() throws {
            try withCluster { cluster in
                let at = ["--cluster", cluster.clusterFile]
                try cluster.signal(1, SIGSTOP)
                _ = try cluster.leader(accordingTo: [2, 3], besides: 1)
                let summary = try cluster.command(["summary", "--timeout", "1"] + at)
                #expect(summary.status == 0, "\(summary)")
                cluster.kill(1)
                let finish = try cluster.command(["upgrade", "finish"] + at)
                #expect(finish.status == 0, "\(finish)")
                let stop = try cluster.command(["status", "--can-stop", "2"] + at)
                #expect(
                    stop.status == 1 && stop.errors.hasSuffix("node 1 does not respond\n"),
                    "\(stop)"
                )
            }
        }

        @Test("a summary waits beyond its timeout for a node that is alive")
        func longRead() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let node = try FakeChecker()
                let file = try cluster.jobFile([1: node.nodeOrigin])
                let summary = try cluster.startJob(["summary", "--timeout", "1", "--cluster", file])
                let read = try node.next()
                for status in [503, 200] { try node.next().answer(status, "") }
                read.answer(200, #"{"groups":[]}"#)
                #expect(try summary.exitStatus() == 0, "\(summary.errors)")
            }
        }

        @Test(
            "a removal whose request timed out succeeds only if the leader has committed it",
            arguments: [("[2]", 1, 0), ("[]", 1, 3), ("[3]", 1, 3), ("[2]", 3, 3)]
        )
        func lateRemoval(removed: String, leader: Int, status: Int32) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let node = try FakeChecker()
                let file = try cluster.jobFile([1: node.nodeOrigin])
                let row = #"{"node":1,"region":"r","peer":"127.0.0.1:1","http":"127.0.0.1:2"}"#
                func list(removed: String, leader: Int) -> String {
                    #"{"index":5,"leader":\#(leader),"members":[\#(row)],"removed":\#(removed)}"#
                }
                let words = ["member", "remove", "2", "--timeout", "2", "--cluster", file]
                let removal = try cluster.startJob(words)
                try node.next().answer(200, list(removed: "[]", leader: 1))
                let unanswered = try node.next()
                try node.next().answer(200, list(removed: removed, leader: leader))
                #expect(try removal.exitStatus() == status, "\(removal.errors)")
                withExtendedLifetime(unanswered) {}
            }
        }

        @Test("--can-stop says that the cluster file lacks a member, whether that leads or follows")
        func outdatedFile() throws {
            try withCluster { cluster in
                for missing in cluster.numbers {
                    let file = try cluster.jobFile(without: missing)
                    for node in [missing, missing % 3 + 1] {
                        let run = try eventually("the file is called outdated") {
                            let run = try cluster.command(
                                "status",
                                "--can-stop",
                                "\(node)",
                                "--cluster",
                                file
                            )
                            return run.errors.contains("the cluster file is outdated") ? run : nil
                        }
                        #expect(run.status == (node == missing ? 2 : 1))
                        #expect(run.errors.hasSuffix("member list --cluster \(file)\n"), "\(run)")
                    }
                }
            }
        }

        @Test("member commands warn of read-only files, and change only the content of others")
        func memberFiles() throws {
            try unlessNotHere {
                try withCluster { cluster in
                    let readOnly = try cluster.failing("rename", with: "EROFS")
                    let remove = ["member", "remove", "--cluster", cluster.clusterFile]
                    #expect(try cluster.command(remove + ["9"], readOnly).status == 1)
                    let run = try cluster.command(remove + ["3"], readOnly)
                    #expect(run.status == 0 && run.output.hasPrefix("node 3 is removed"), "\(run)")
                    #expect(run.errors.contains("warning: the cluster file is outdated"))

                    for variables in [[:], try cluster.failing("fchown", with: "EPERM")] {
                        try expectRefresh(cluster, variables)
                    }
                }
            }
        }

        private func expectRefresh(_ cluster: LocalCluster, _ variables: [String: String]) throws {
            let file = try cluster.jobFile()
            let owner = geteuid() == 0 ? 4242 : geteuid()
            _ = unsafe chown(file, owner, getegid())
            _ = unsafe chmod(file, 0o660)
            try eventually("the removed node leaves the file") {
                _ = try cluster.command(["member", "list", "--cluster", file], variables)
                return try cluster.text(file).ranges(of: #""node""#).count == 2
            }
            var status = stat()
            _ = unsafe stat(file, &status)
            #expect(status.st_uid == owner)
            #expect(status.st_mode & 0o777 == 0o660)
            #expect(
                try FileManager.default.contentsOfDirectory(atPath: cluster.directory + "/job")
                    .count == 1
            )
        }

        @Test("a job may make the backup's directory itself, and hold a lock on it")
        func jobWithOwnLock() throws {
            try withCluster(nodes: 1) { cluster in
                let copy = cluster.directory + "/copy"
                try FileManager.default.createDirectory(
                    atPath: copy,
                    withIntermediateDirectories: true
                )
                let descriptor = unsafe open(copy, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
                defer { close(descriptor) }
                let locked = flock(descriptor, LOCK_EX | LOCK_NB)
                try #require(locked == 0)
                let words = ["backup", "--to", copy, "--cluster", cluster.clusterFile]
                let run = try cluster.command(words)
                #expect(run.status == 0, "\(run)")
            }
        }

        @Test("of two backups into one directory, the first to write wins", arguments: [1, 2])
        func twoBackups(responsesBeforeWinner: Int) throws {
            let state = """
                {"backup":"b","node":1,"cluster":"c","state":"ready","entry":{"term":1,"index":1},
                 "log_from":1,"files":[{"file":"CHECKPOINT","bytes":9,"checksum":0}]}
                """
            try withCluster(nodes: 1) { cluster in
                let node = try FakeChecker()
                let copy = cluster.directory + "/copy"
                let words = ["backup", "--to", copy, "--cluster"]
                let loser = try cluster.startJob(words + [cluster.jobFile([1: node.nodeOrigin])])
                for _ in 0..<responsesBeforeWinner { try node.next().answer(200, state) }
                // The request for the list of files, or for the first file.
                let held = try node.next()
                #expect(try cluster.command(words + [cluster.clusterFile]).status == 0)
                let checkpoint = try cluster.text(copy + "/CHECKPOINT")
                held.answer(200, state)
                try node.next().answer(200, "")
                #expect(try loser.exitStatus() == 1)
                #expect(
                    loser.errors.contains("is in use") && !loser.errors.contains("remove"),
                    "\(loser.errors)"
                )
                #expect(try cluster.text(copy + "/CHECKPOINT") == checkpoint)
            }
        }
    }
}
