@testable import TestSupport
import Configuration
import ConfigurationIO
import FoundationEssentials
import Glibc
import HTTP
import Testing

extension LocalCluster {
    /// Leaves the setting to its default.
    fileprivate func removeSetting(at some: [Int]) throws {
        for node in some {
            try edit(configuration(of: node)) {
                $0.replacing(/bootstrap: .*/, with: "")
            }
        }
    }

    fileprivate func bootstrap(seconds: Int = 30) throws -> (
        status: Int32, output: String, errors: String
    ) {
        try command("bootstrap", "--cluster", clusterFile, "--timeout", "\(seconds)")
    }

    fileprivate func status() throws -> String {
        try command("status", "--cluster", clusterFile).output
    }

    /// Founds the cluster with the command, and opens the attempt `va_1`.
    fileprivate func found() throws {
        try removeSetting(at: numbers)
        for node in numbers { try start(node) }
        let run = try bootstrap()
        try #require(run.status == 0, "\(run)")
        try #require(try open("va_1", at: 1).status == 201)
    }

    fileprivate func emptyDirectories() throws {
        for node in numbers { kill(node) }
        for node in numbers { try FileManager.default.removeItem(atPath: dataDirectory(of: node)) }
    }

    fileprivate func expectFirstAttempt(without stopped: Int) throws {
        kill(stopped)
        let others = numbers.filter { $0 != stopped }
        try eventually("the others serve") {
            try get("/v1/attempts/va_1", at: others[0]).status == 200
        }
    }
}

extension ClusterTests {
    @Suite("a manual bootstrap")
    struct Bootstrap {
        @Test("the command founds a cluster once, and emptied nodes wait", arguments: [1, 3])
        func once(nodes: Int) throws {
            try withCluster(nodes: nodes, starts: false) { cluster in
                try cluster.found()
                #expect(try cluster.status().contains("all is well"))
                let second = try cluster.bootstrap()
                #expect(second.status == 1 && second.errors.contains("founded already"))

                try cluster.emptyDirectories()
                for node in cluster.numbers { try cluster.start(node) }
                try eventually("the status names the command, and nothing else") {
                    try cluster.status().contains(
                        /(?s)mount its disks.* bootstrap --cluster \S+ \[not_founded\].*: 1 problem/
                    )
                }
                #expect(try cluster.get("/readyz", at: 1, token: nil).status == 503)
            }
        }

        @Test("the command names a node that is down, and can be repeated")
        func nodeDown() throws {
            try withCluster(starts: false) { cluster in
                try cluster.removeSetting(at: cluster.numbers)
                #expect(try cluster.bootstrap(seconds: 1).status == 3)
                for node in [1, 2] { try cluster.start(node) }
                try eventually("the status names the node") {
                    try cluster.status().contains("node 3 does not respond")
                }
                #expect(try !cluster.status().contains(/verdict bootstrap/))
                let refused = try cluster.bootstrap(seconds: 1)
                #expect(refused.status == 1 && refused.errors.contains("node 3"), "\(refused)")
                try cluster.start(3)
                #expect(try cluster.bootstrap().status == 0)
            }
        }

        @Test("nodes that do not trust each other are told the reason from TLS")
        func distrust() throws {
            try withCluster(starts: false) { cluster in
                try cluster.removeSetting(at: cluster.numbers)
                let other = cluster.directory + "/other"
                let name = try NodeConfiguration.load(cluster.configuration(of: 3)).cluster
                for words in [["ca", "--cluster", name], ["issue", "--node", "3", "--host", "a"]] {
                    let run = try cluster.command(["certificate"] + words + ["--dir", other])
                    try #require(run.status == 0, "\(run)")
                }
                try cluster.edit(cluster.configuration(of: 3)) {
                    $0.replacing("ca.pem", with: "other/ca.pem")
                        .replacing("node-3.pem", with: "other/node-3/node.pem")
                        .replacing("node-3.key", with: "other/node-3/node.key")
                }
                for node in cluster.numbers { try cluster.start(node) }
                try eventually("the status names TLS") {
                    try cluster.status().contains(/TLS: bad certificate.*\[not_founded\]/)
                }
                let refused = try cluster.bootstrap(seconds: 1)
                #expect(refused.status == 1 && refused.errors.contains("TLS: bad certificate"))
                for text in [try cluster.status(), refused.errors] {
                    #expect(!text.contains(/start (or|the)|upgrade/), "\(text)")
                }
            }
        }

        @Test("a reload removes the setting, and the status names a node that keeps it")
        func reload() throws {
            try withCluster { cluster in
                try cluster.removeSetting(at: [1, 2])
                for node in [1, 2] {
                    let run = try cluster.command("reload", "\(cluster.child(node).process)")
                    #expect(run.status == 0 && !run.errors.contains("restart"), "\(run)")
                }
                #expect(try cluster.status().contains(/node 3: .* differs .* in bootstrap;/))
            }
        }

        @Test("a restore needs no bootstrap")
        func restore() throws {
            try withCluster(starts: false) { cluster in
                try cluster.found()
                let backup = cluster.directory + "/backup"
                let taken = try cluster.command(
                    ["backup", "--cluster", cluster.clusterFile] + ["--node", "1", "--to", backup]
                )
                try #require(taken.status == 0, "\(taken)")
                try cluster.emptyDirectories()
                let name = try #require(
                    try cluster.text(cluster.configuration(of: 1)).firstMatch(of: /cluster: "(.*)"/)
                )
                for node in cluster.numbers {
                    let made = try cluster.command(
                        ["restore", "--from", backup, "--data", cluster.dataDirectory(of: node)]
                            + ["--node", "\(node)", "--cluster-name", "\(name.1)"]
                            + ["--segment-mib", "1"]
                    )
                    try #require(made.status == 0, "\(made)")
                    try cluster.start(node)
                }
                try cluster.awaitReady()
                try cluster.expectFirstAttempt(without: 1)
            }
        }

        @Test("a recovery needs no bootstrap")
        func recovery() throws {
            try withCluster(starts: false) { cluster in
                for node in cluster.numbers { try cluster.setPeerTLS(nil, at: node) }
                try cluster.found()
                // The others may have committed the open before node 1 has written it.
                try cluster.signal(1, SIGTERM)
                #expect(try cluster.child(1).exitStatus() == 0)
                for node in cluster.numbers { cluster.kill(node) }
                let made = try cluster.command(
                    ["recover", "--from", cluster.dataDirectory(of: 1), "--yes"]
                        + ["--data", cluster.directory + "/recovered", "--cluster-name", "second"]
                )
                try #require(made.status == 0, "\(made)")
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing(/cluster: ".*"/, with: #"cluster: "second""#)
                        .replacing(/data: ".*"/, with: #"data: "recovered""#)
                        .replacing(/\{ node: [23],.*/, with: "")
                }
                try cluster.start(1)
                try cluster.awaitReady([1])
                #expect(try cluster.get("/v1/attempts/va_1", at: 1).status == 200)
            }
        }

        @Test("no member is prepared while a member's file lacks a required line")
        func incompleteFile() throws {
            try withCluster { cluster in
                try cluster.edit(cluster.configuration(of: 2)) {
                    $0.replacing(/decimal_mark: .*/, with: "")
                }
                let run = try cluster.command("local", "prepare", "--dir", cluster.directory)
                #expect(run.status == 2 && run.errors.contains(/node-2.json5.* Add: decimal_mark/))
            }
        }

        @Test("a new member needs no bootstrap", arguments: [true, false])
        func newMember(joins: Bool) throws {
            try withCluster(starts: false) { cluster in
                try cluster.found()
                try #require(
                    try cluster.command("local", "prepare", "--dir", cluster.directory).status == 0
                )
                #expect(try !cluster.text(cluster.configuration(of: 4)).contains("automatic"))
                try cluster.start(4, joining: joins)
                let added = try cluster.command(
                    ["member", "add", "--node", "4", "--cluster", cluster.clusterFile]
                )
                try #require(added.status == 0, "\(added)")
                try cluster.reload()
                try cluster.expectFirstAttempt(without: 1)

                // The emptied founders do not know of the one node that still has the data.
                for node in cluster.numbers { cluster.kill(node) }
                for node in 1...3 {
                    try FileManager.default.removeItem(atPath: cluster.dataDirectory(of: node))
                    try cluster.start(node)
                }
                try eventually("the status names the new member") {
                    try cluster.status().contains("node 4 does not respond")
                }
                let refused = try cluster.bootstrap(seconds: 1)
                #expect(refused.status == 1 && refused.errors.contains("no node has founded"))
            }
        }
    }
}
