@testable import TestSupport
import Configuration
import ConfigurationIO
import FoundationEssentials
import Glibc
import HTTP
import Providers
import Server
import TLS
import Testing

extension LocalCluster {
    @discardableResult
    fileprivate func succeed(_ words: [String]) throws -> (output: String, errors: String) {
        let result = try command(words)
        guard result.status == 0 else {
            throw Child.Failure(description: "\(words) exited \(result.status): \(result.errors)")
        }
        return (result.output, result.errors)
    }

    @discardableResult
    fileprivate func members(_ words: String...) throws -> (output: String, errors: String) {
        let result = try succeed(["member"] + words + ["--cluster", clusterFile])
        try reload()
        return result
    }

    /// Writes one more node's files, as `cluster/add` does.
    fileprivate func prepare() throws -> Int {
        try #require(Int(succeed(["local", "prepare", "--dir", directory]).output.dropLast()))
    }

    fileprivate func grow() throws {
        let node = try prepare()
        try start(node, joining: true)
        try members("add", "--node", "\(node)")
        let roles = try view(of: leader()).nodes.filter { $0.node == node }.map(\.role)
        #expect(roles == ["follower"] || roles == ["leader"])
    }

    /// Expects a refusal that leaves the cluster file as it was.
    fileprivate func expectRefusal(_ reason: String, _ words: [String], status: Int32 = 1) throws {
        let before = try text(clusterFile)
        let result = try command(["member"] + words + ["--cluster", clusterFile])
        #expect(result.status == status, "\(words): \(result.errors)")
        #expect(result.errors.contains(reason), "\(words): \(result.errors)")
        #expect(try text(clusterFile) == before)
    }

    fileprivate func addresses(_ node: Int) -> [String] {
        ["--peer", "127.0.0.1:\(basePort + 1000 + node)", "--http", "127.0.0.1:\(basePort + node)"]
    }

    /// The response to the correct digits, which decides the attempt the first time.
    fileprivate func decide(_ attempt: String, at node: Int) throws -> String {
        try eventually("\(attempt) is decided at node \(node)") {
            guard try open(attempt, at: node).status < 300 else { return nil }
            let digits = #"{"event":"digits","call":"c","sequence":1,"digits":"\#(Self.digits)"}"#
            let response = try report(attempt, digits, at: node)
            return response.status == 200 ? response.text : nil
        }
    }
}

extension ClusterTests {
    @Suite("membership changes")
    struct Membership {
        @Test("under load, 3 nodes become 5 and then 3 with one founder; no answer changes")
        func replace() throws {
            try withCluster { cluster in
                let path = cluster.directory + "/load"
                let load = try Child(
                    ["demo", "--dir", cluster.directory, "--rate", isDebugBuild ? "5" : "20"],
                    output: path + ".out",
                    errors: path + ".err"
                )
                var answers: [String] = []
                func decideMore() throws {
                    for node in cluster.numbers {
                        answers.append(try cluster.decide("va_\(answers.count)", at: node))
                    }
                }
                try decideMore()
                for _ in 1...2 {
                    try cluster.grow()
                    try decideMore()
                }
                for node in [1, 2] {
                    try eventually("node \(node) leads") {
                        try cluster.command("lead", "\(node)", "--cluster", cluster.clusterFile)
                            .status == 0
                    }
                    let even = try cluster.members("remove", "\(node)").errors.contains("4 voters")
                    #expect(even == (node == 1))
                    #expect(try cluster.child(node).exitStatus() == 0)
                    #expect(try cluster.log(node).contains("removing this node from the cluster"))
                    try decideMore()
                }
                #expect(load.isRunning, "\(load.errors)")
                load.end()
                #expect(cluster.numbers == [3, 4, 5])

                for node in cluster.numbers { cluster.kill(node) }
                for node in cluster.numbers { try cluster.start(node) }
                try cluster.awaitReady()
                for node in cluster.numbers {
                    for (number, answer) in answers.enumerated() {
                        #expect(try cluster.decide("va_\(number)", at: node) == answer)
                    }
                }
                try cluster.members("remove", "1")
                try cluster.start(1)
                #expect(try cluster.child(1).exitStatus() == 0)
                #expect(try cluster.log(1).contains("this node was removed from the cluster"))
            }
        }

        @Test("one node grows to three, which survive the first")
        func growth() throws {
            try withCluster(nodes: 1) { cluster in
                let answer = try cluster.decide("va_1", at: 1)
                for _ in 1...2 { try cluster.grow() }
                #expect(try cluster.text(cluster.configuration(of: 1)).contains("{ node: 2,"))
                #expect(try cluster.text(cluster.secretsFile).contains(#""3": ["#))
                cluster.kill(1)
                #expect(try cluster.decide("va_1", at: 3) == answer)
                _ = try cluster.decide("va_2", at: 2)
                try cluster.start(1)
                try cluster.awaitReady()
            }
        }

        @Test("a learner answers decided attempts and the feed, and is no part of the quorum")
        func learner() throws {
            try withCluster(nodes: 1) { cluster in
                let answer = try cluster.decide("va_1", at: 1)
                try cluster.start(cluster.prepare(), joining: true)
                for _ in 1...2 { try cluster.members("add", "--node", "2", "--learner") }
                #expect(try cluster.decide("va_1", at: 2) == answer)
                #expect(try cluster.feedPage(at: 2) == cluster.feedPage(at: 1))

                cluster.kill(2)
                _ = try cluster.decide("va_2", at: 1)
                let status = try cluster.succeed(["status", "--cluster", cluster.clusterFile])
                #expect(status.output.contains("learner, no answer"), "\(status.output)")
                try cluster.expectRefusal("stays a learner", ["promote", "2", "--timeout", "1"])
                try cluster.start(2)
                #expect(try cluster.members("promote", "2").output.hasPrefix("node 2 is a voter"))
            }
        }

        @Test("the first host is replaced, however slowly it exits")
        func slowExit() throws {
            try unlessNotHere {
                try withCluster(nodes: 1, starts: false) { cluster in
                    let faulty = try FaultyDisk(in: cluster.directory)
                    try cluster.start(1, variables: faulty.variables(for: 1))
                    try cluster.awaitReady()
                    try cluster.grow()
                    try faulty.hangExit(1)
                    try cluster.members("remove", "1")
                    try eventually("node 1 tries to exit") { faulty.hangsInExit(1) }
                    _ = try cluster.decide("va_1", at: 2)
                    faulty.mend(1)
                }
            }
        }

        @Test("late callbacks in a follower's intake do not make its removal fail")
        func busyIntake() throws {
            try withCluster(timers: LocalCluster.quickTimers + ", drain_ms: 1000") { cluster in
                let leaving = try cluster.leader() % 3 + 1
                _ = try cluster.decide("va_1", at: leaving)
                let path = cluster.directory + "/removal"
                let removal = try Child(
                    ["member", "remove", "\(leaving)", "--cluster", cluster.clusterFile],
                    output: path + ".out",
                    errors: path + ".err"
                )
                var accepted = 0
                try eventually("the removal ends") {
                    let body = #"{"event":"ended","call":"late","sequence":\#(accepted)}"#
                    if (try? cluster.report("va_1", body, at: leaving))?.status == 200 {
                        accepted += 1
                    }
                    return !removal.isRunning
                }
                #expect(try removal.exitStatus() == 0, "\(removal.errors)")
                #expect(try cluster.child(leaving).exitStatus() == 0)
                let timeline = try cluster.timeline("va_1", at: leaving % 3 + 1)
                #expect(timeline.entries.count { $0.call == "late" } >= accepted)
            }
        }

        @Test("an emptied first node whose peers list only itself gives no second outcome")
        func emptiedFounder() throws {
            try withCluster(nodes: 1) { cluster in
                let alone = try cluster.text(cluster.configuration(of: 1))
                for _ in 1...2 { try cluster.grow() }
                let answer = try cluster.decide("va_1", at: 1)
                cluster.kill(1)
                try FileManager.default.removeItem(atPath: cluster.dataDirectory(of: 1))
                try cluster.edit(cluster.configuration(of: 1)) { _ in alone }
                try cluster.start(1)
                try cluster.awaitLog("this node is excluded", at: 1)
                #expect(try cluster.get("/readyz", at: 1).status == 503)
                #expect(try cluster.decide("va_1", at: 2) == answer)
            }
        }

        @Test("a node moves to other ports")
        func move() throws {
            try withCluster { cluster in
                let words = ["set-address", "3"] + cluster.addresses(7)
                try cluster.expectRefusal("does not answer", words)
                cluster.kill(3)
                try cluster.edit(cluster.configuration(of: 3)) { text in
                    [0, 1000].reduce(text) {
                        $0.replacing(
                            ":\(cluster.basePort + $1 + 3)\"",
                            with: ":\(cluster.basePort + $1 + 7)\""
                        )
                    }
                }
                try cluster.start(3)
                try eventually("node 3 has moved") {
                    try cluster.command(["member"] + words + ["--cluster", cluster.clusterFile])
                        .status == 0
                }
                try cluster.reload()
                #expect(try cluster.member(3).public == "http://127.0.0.1:\(cluster.basePort + 7)")
                cluster.kill(1)
                _ = try cluster.decide("va_1", at: 3)
            }
        }

        @Test("bad changes are refused with the reason, and change nothing")
        func refusals() throws {
            try withCluster(timers: LocalCluster.quickTimers + ", drain_ms: 60000") { cluster in
                let add = ["add", "--region", "r", "--wait", "0"]
                let host = ["--host", "127.0.0.2"]
                try cluster.expectRefusal("--host must be", add + ["--host", "a b"], status: 2)
                try cluster.expectRefusal("is a member already", add + host + ["--node", "2"])
                try cluster.expectRefusal(
                    "node 2 has this",
                    add + cluster.addresses(2) + ["--node", "4"]
                )
                try cluster.expectRefusal("node 2 has this", add + cluster.addresses(2))
                try cluster.expectRefusal("does not answer", add + cluster.addresses(4))
                try cluster.expectRefusal("is not a member", ["remove", "9"])
                try cluster.expectRefusal("is not a member", ["promote", "9"])
                try withCluster(nodes: 4, starts: false) { other in
                    try other.start(4, joining: true)
                    try eventually("it runs") { try other.get("/livez", at: 4).status == 200 }
                    try cluster.expectRefusal("of this cluster does not", add + other.addresses(4))
                }

                // A node that drains keeps its removal pending.
                let leader = try cluster.leader()
                let leaving = leader % 3 + 1
                let path = cluster.directory + "/removal"
                let removal = try Child(
                    ["member", "remove", "\(leaving)", "--cluster", cluster.clusterFile],
                    output: path + ".out",
                    errors: path + ".err"
                )
                try cluster.awaitLog("removing this node", at: leaving)
                try cluster.expectRefusal("another change", add + cluster.addresses(4))
                let status = try cluster.succeed(["status", "--cluster", cluster.clusterFile])
                #expect(status.output.contains("in progress for node \(leaving)"))
                cluster.kill(leaving)
                #expect(try removal.exitStatus() == 0, "\(removal.errors)")

                try cluster.expectRefusal("used again", add + host + ["--node", "\(leaving)"])
                #expect(!FileManager.default.fileExists(atPath: cluster.configuration(of: 4)))
            }
        }

        @Test("member add writes the directory of a node for a cluster from verdict init")
        func deployment() throws {
            try withCluster(nodes: 1, starts: false) { scratch in
                let directory = scratch.directory + "/real"
                func run(_ name: String, _ words: [String]) throws -> Child {
                    let path = "\(scratch.directory)/\(name)"
                    return try Child(words, output: path + ".out", errors: path + ".err")
                }
                func file(_ node: Int, _ name: String) -> String {
                    "\(directory)/node-\(node)/\(name)"
                }
                try scratch.succeed([
                    "init", "--dir", directory, "--cluster", "bank", "--node", "a=127.0.0.1",
                    "--http-port", "\(scratch.basePort + 1)", "--peer-port",
                    "\(scratch.basePort + 1001)",
                ])
                try scratch.edit(file(1, "verdict.json5")) {
                    $0.replacing("app:", with: "mine:").replacing(/\n  public: ("[^"]+")/) {
                        "\n  public: [\($0.1), 'https://lb.example/v']"
                    }
                }
                let nextCA = try TLSIdentity.authority(organization: "next", days: 90).certificate
                try scratch.edit(file(1, "ca.pem")) { $0 + nextCA.pem }
                let first = try run("first", ["serve", "--config", file(1, "verdict.json5")])
                let at = ["--cluster", directory + "/cluster.json"]
                try scratch.succeed(["bootstrap"] + at)

                let add = ["member", "add", "--region", "b", "--host", "127.0.0.2"] + at
                let interrupted = try run("add", add)
                try eventually("it waits") { interrupted.errors.contains("json5 --join") }
                interrupted.end()
                let second = try run(
                    "second",
                    ["serve", "--config", file(2, "verdict.json5"), "--join"]
                )
                for _ in 1...2 {
                    #expect(try scratch.succeed(add).output.hasPrefix("node 2 is a voter"))
                }

                #expect(try scratch.text(file(2, "verdict.json5")).contains("mine:"))
                let origins = try NodeConfiguration.load(file(2, "verdict.json5")).publicOrigins
                #expect(origins.count == 2 && origins[0].text.hasPrefix("https://127.0.0.2:"))
                #expect(origins.last?.text == "https://lb.example/v")
                #expect(try scratch.text(file(2, "ca.pem")) == scratch.text(file(1, "ca.pem")))
                #expect(try scratch.text(file(1, "verdict.json5")).contains("{ node: 2,"))
                let keys = try [1, 2].map {
                    try scratch.text(file($0, "secrets.json5")).matches(of: /"(\d+)": \["(\w+)"\]/)
                }
                #expect(keys.map { $0.map(\.1) } == [["1"], ["2"]])
                #expect(keys[0].first?.2 != keys[1].first?.2)
                let status = try scratch.succeed(["status"] + at).output
                #expect(!status.contains("differs") && !status.contains("no answer"), "\(status)")
                #expect(first.isRunning && second.isRunning)
            }
        }
    }
}
