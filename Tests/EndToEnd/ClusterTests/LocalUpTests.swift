@testable import TestSupport
import FoundationEssentials
import Glibc
import HTTP
import Testing

extension ClusterTests {
    @Suite("verdict local up")
    struct LocalUp {
        private func launch(_ cluster: LocalCluster, _ options: [String]) throws -> Child {
            // The command would leave SIGHUP ignored if the tests ran under nohup.
            _ = signal(SIGHUP, SIG_DFL)
            let path = "\(cluster.directory)/up-\(UUID().uuidString)"
            return try Child(
                ["local", "up"] + options,
                output: path + ".out",
                errors: path + ".err"
            )
        }

        private func up(_ cluster: LocalCluster) throws -> Child {
            // The pids must be found although the directory is spelt differently here.
            try welcomed(launch(cluster, ["--dir", cluster.directory + "/./"]))
        }

        private func welcomed(_ up: Child) throws -> Child {
            try eventually("the welcome text", within: .seconds(60)) {
                guard up.isRunning else { throw Child.Failure(description: up.errors) }
                return up.output.contains("Press Ctrl-C")
            }
            return up
        }

        @Test("local wait waits for a cluster whose files do not exist yet")
        func earlyWait() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let path = cluster.directory + "/new"
                let wait = try Child(
                    ["local", "wait", "--dir", path],
                    output: path + ".out",
                    errors: path + ".err"
                )
                let up = try launch(
                    cluster,
                    ["--dir", path, "--nodes", "1", "--base-port", "\(cluster.basePort)"]
                )
                #expect(try wait.exitStatus(within: .seconds(60)) == 0, "\(wait.errors)")
                up.send(SIGTERM)
                #expect(try up.exitStatus() == 0)
            }
        }

        /// The running nodes' processes, by node number.
        private func pids(_ cluster: LocalCluster, in directory: String? = nil) throws -> [Int:
            Int32]
        {
            let list = try cluster.command(
                "local",
                "nodes",
                "--dir",
                directory ?? cluster.directory
            )
            try #require(list.status == 0, "\(list.errors)")
            return list.output.split(separator: "\n").reduce(into: [:]) { pids, line in
                let words = line.split(separator: " ")
                if let node = Int(words[0]) { pids[node] = Int32(words[4]) }
            }
        }

        @Test("each signal stops the nodes gracefully, and the next run has their data")
        func signals() throws {
            let cluster = try LocalCluster(starts: false)
            for (signal, status) in [(SIGINT, 201), (SIGTERM, 200), (SIGHUP, 200)] {
                let up = try up(cluster)
                let nodes = try pids(cluster)
                #expect(nodes.count == 3)
                #expect(try cluster.open("va_1", at: 1).status == status)
                kill(try #require(nodes[2]), SIGSTOP)
                up.send(signal)
                #expect(try up.exitStatus() == 0, "\(up.errors)")
                #expect(nodes.values.allSatisfy { kill($0, 0) != 0 })
                #expect(
                    try cluster.text(cluster.clusterFile).ranges(of: #""pid" : null"#).count == 3
                )
            }
        }

        @Test("a killed node leaves the others running; a killed parent leaves none")
        func kills() throws {
            let cluster = try LocalCluster(starts: false)
            let up = try up(cluster)
            kill(try #require(pids(cluster)[1]), SIGKILL)
            try eventually("the exit is reported") {
                up.output.contains("Node 1 was killed by signal 9")
            }
            try eventually("two nodes commit") {
                try [200, 201].contains(cluster.open("va_1", at: 2).status)
            }
            #expect(try pids(cluster).keys.sorted() == [2, 3])
            up.end()
            try eventually("no node is left") { try pids(cluster).isEmpty }
        }

        @Test("a node that was restarted from outside is stopped too")
        func restarted() throws {
            let cluster = try LocalCluster(starts: false)
            let up = try up(cluster)
            kill(try #require(pids(cluster)[3]), SIGKILL)
            try eventually("the exit is reported") { up.output.contains("Node 3 was killed") }
            try cluster.start(3)
            let pid = "\(try cluster.child(3).process)"
            _ = try cluster.command(
                "local",
                "set-pid",
                "--dir",
                cluster.directory,
                "--node",
                "3",
                "--pid",
                pid
            )
            try cluster.awaitReady([3])
            up.send(SIGINT)
            #expect(try up.exitStatus() == 0, "\(up.errors)")
            #expect(try cluster.child(3).exitStatus() == 0)
        }

        @Test(
            "it creates a cluster, refuses its directory and ports to others, and ends with its nodes"
        )
        func conflicts() throws {
            // Only its ports and its directory are used.
            let cluster = try LocalCluster(nodes: 1, starts: false)
            let layout = ["--nodes", "1", "--base-port", "\(try cluster.httpPort(1) - 1)"]
            let first = cluster.directory + "/new/first"
            let up = try welcomed(launch(cluster, ["--dir", first] + layout))

            let other = cluster.directory + "/other"
            let inUse = "127.0.0.1:\(try cluster.httpPort(1)) is in use"
            for (directory, cause) in [
                (first, "already running"), (other, inUse), (cluster.directory, inUse),
            ] {
                let refused = try launch(cluster, ["--dir", directory] + layout)
                #expect(try refused.exitStatus() == 1)
                #expect(refused.errors.contains(cause), "\(refused.errors)")
            }
            // So a retry with other ports works.
            #expect(!FileManager.default.fileExists(atPath: other + "/cluster.json"))

            kill(try #require(pids(cluster, in: first)[1]), SIGTERM)
            #expect(try up.exitStatus() == 0, "\(up.errors)")
        }

        @Test("a node that fails at startup is quoted, and the others are stopped")
        func failedStart() throws {
            let cluster = try LocalCluster(starts: false)
            try cluster.edit(cluster.configuration(of: 2)) {
                $0.replacingFirst("allowed_targets:", with: "allowed_tragets:")
            }
            let up = try launch(cluster, ["--dir", cluster.directory])
            #expect(try up.exitStatus() == 1)
            #expect(up.errors.contains("node 2 exited at startup"), "\(up.errors)")
            #expect(up.errors.contains("allowed_tragets"), "\(up.errors)")
            #expect(try pids(cluster).isEmpty)
        }
    }
}
