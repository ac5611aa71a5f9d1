@testable import TestSupport
@testable import VirtualNodes
import Findings
import HTTP
import Raft
import Replica
import Testing

extension VirtualCluster {
    /// Stops a node, and gives it another disk.
    ///
    /// - Returns: the disk that it had.
    @discardableResult
    fileprivate func replaceDisk(of node: Int, with disk: MemoryDisk = MemoryDisk()) -> MemoryDisk {
        kill(node)
        return exchange(&replicas.members[node - 1].disk, with: disk)
    }

    fileprivate func operate(_ path: String, _ body: String? = nil, at node: Int) throws -> Response
    {
        let connection = try connect(node)
        try connection.send(
            Wire.request("POST", "/v1/cluster/" + path, token: document.tokens.operate, body: body)
        )
        return try connection.answer()
    }

    fileprivate func readmit(_ node: Int, at other: Int) throws {
        replicas.run(for: .seconds(3))
        let response = try operate("readmit", #"{"node":\#(node)}"#, at: other)
        try #require(response.status == 200, "\(response.text)")
        reconnect()
        try awaitReady()
    }

    /// Leaves the setting to its default.
    fileprivate func removeSetting(at some: [Int]) throws {
        for node in some {
            try edit(configuration(of: node)) {
                $0.replacingFirst(#"bootstrap: "automatic","#, with: "")
            }
        }
    }

    fileprivate func startWaiting() throws {
        for node in numbers { try start(node) }
        replicas.run(for: .seconds(10))
    }

    /// Founds the cluster with a bootstrap, and cancels the attempt `va_1`.
    fileprivate func found() throws {
        try removeSetting(at: numbers)
        try startWaiting()
        try #require(try operate("bootstrap", at: 1).status == 200)
        try awaitReady()
        try #require(try open("va_1", at: 1, body: #"{"flow":"app"}"#).status == 201)
        try report("va_1", #"{"event":"cancel"}"#)
        replicas.run(for: .seconds(1))
    }

    fileprivate var conditions: Set<NodeCondition> {
        Set(numbers.compactMap { replicas.look($0 - 1) { $0.condition } })
    }

    fileprivate func hasFirstOutcome(at node: Int) throws -> Bool {
        try get("/v1/attempts/va_1", at: node).text.contains(#""state":"cancelled""#)
    }

    /// Virtual nodes do not greet a peer again that has refused them.
    fileprivate func reconnect() {
        replicas.run(for: .seconds(1))
        for node in numbers {
            for other in 1..<node { replicas.resetLink(node - 1, other - 1) }
        }
    }
}

@Suite("a cluster is founded once")
struct FoundingTests {
    @Test("a single node waits only for peers that could stop it, and for no election timeout")
    func soleVoter() throws {
        let cluster = try VirtualCluster(nodes: 1, timers: "")
        try cluster.start(1)
        cluster.replicas.run(for: .seconds(1))
        #expect(cluster.nodes[1]?.readiness.status == 503)
        cluster.replicas.run(for: .milliseconds(350))
        #expect(cluster.nodes[1]?.readiness.status == 200)
    }

    @Test("with automatic, nodes found their cluster, and a bootstrap changes nothing")
    func automatic() throws {
        try withCluster { cluster in
            let refusal = try cluster.operate("bootstrap", at: 2)
            #expect(refusal.status == 409)
            #expect(try cluster.findings().isEmpty)
        }
    }

    @Test("emptied nodes wait through restarts, and resume with their disks", arguments: [1, 3])
    func emptied(nodes: Int) throws {
        try withCluster(nodes: nodes, starts: false) { cluster in
            try cluster.found()
            let disks = cluster.numbers.map { cluster.replaceDisk(of: $0) }
            for _ in 1...3 {
                try cluster.startWaiting()
                #expect(cluster.conditions == [.forming])
            }
            #expect(try cluster.open("va_1", at: 1, body: #"{"flow":"app"}"#).status == 503)
            for (node, disk) in zip(cluster.numbers, disks) {
                cluster.replaceDisk(of: node, with: disk)
                try cluster.start(node)
                cluster.replicas.run(for: .seconds(2))
            }
            try cluster.awaitReady()
            #expect(try cluster.hasFirstOutcome(at: nodes))
        }
    }

    @Test("one finding, the 503 and the log name the disks before the command")
    func advice() throws {
        try withCluster(starts: false) { cluster in
            try cluster.removeSetting(at: cluster.numbers)
            try cluster.startWaiting()
            let findings = try cluster.findings(at: 2)
            #expect(findings.map { "\($0.severity) \($0.code)" } == ["critical not_founded"])
            let line = try #require(findings.first).line
            #expect(line.contains(/mount its disks or restore a backup.*run verdict bootstrap$/))
            #expect(try cluster.get("/readyz", at: 2).text.contains(line))
            #expect(try cluster.open("va_1", at: 2, body: #"{"flow":"app"}"#).text.contains(line))
            #expect(try cluster.log(2).contains(line))
        }
    }

    @Test("a waiting node acknowledges no callback, which would vanish with its directory")
    func queuesNothing() throws {
        try withCluster(starts: false) { cluster in
            try cluster.removeSetting(at: cluster.numbers)
            try cluster.startWaiting()
            let status = ["CallStatus": "completed", "CallbackSource": "call-progress-events"]
            #expect(try Phone(cluster, "va_1", call: "CA1", at: 1).post("", status).status == 503)
            #expect(cluster.replicas.intake(at: 0) == 0)
        }
    }

    @Test(
        "a silent founder is named instead of the command, and a refused bootstrap leaves no permission"
    )
    func silentFounder() throws {
        try withCluster(starts: false) { cluster in
            try cluster.removeSetting(at: cluster.numbers)
            try cluster.startWaiting()
            cluster.kill(3)
            let findings = try cluster.findings()
            #expect(findings.map(\.code) == ["not_founded", "node_unreachable"])
            #expect(findings.first?.line.contains("node 3 does not respond") == true)
            #expect(!findings.contains { $0.line.contains("bootstrap") })
            for node in [1, 2] {
                let refusal = try cluster.operate("bootstrap", at: node)
                #expect(refusal.status == 503 && refusal.text.contains("node 3 does not respond"))
            }
            try cluster.start(3)
            cluster.replicas.run(for: .seconds(10))
            #expect(cluster.conditions == [.forming])
        }
    }

    @Test("a second bootstrap changes nothing, also at a node whose own disk is empty")
    func secondBootstrap() throws {
        try withCluster(starts: false) { cluster in
            try cluster.found()
            #expect(try cluster.operate("bootstrap", at: 1).status == 409)
            for node in [2, 3] {
                cluster.replaceDisk(of: node)
                try cluster.start(node)
            }
            #expect(try cluster.operate("bootstrap", at: 2).status == 409)
            #expect(try !cluster.findings(at: 2).contains { $0.code == "not_founded" })
        }
    }

    @Test(
        "a restart during the bootstrap ends in a cluster, or lets the request be repeated",
        arguments: [1, 2],
        [0, 3, 6, 10, 30]
    )
    func restart(node: Int, afterMilliseconds: Int) throws {
        try withCluster(starts: false) { cluster in
            try cluster.removeSetting(at: cluster.numbers)
            try cluster.startWaiting()
            let result = cluster.replicas.with(0) { $0.bootstrap(at: cluster.replicas.now) }
            #expect(result == .founded)
            cluster.replicas.run(for: .milliseconds(afterMilliseconds))
            try cluster.start(node)
            cluster.replicas.run(for: .seconds(5))
            if cluster.conditions == [.forming] {
                #expect(try cluster.operate("bootstrap", at: 1).status == 200)
            }
            try cluster.awaitReady()
            #expect(try cluster.findings().isEmpty)
        }
    }

    @Test("one copy beside two empty directories needs no bootstrap", arguments: [1, 2, 3])
    func copy(stopped: Int) throws {
        try withCluster(starts: false) { cluster in
            try cluster.found()
            for node in [1, 3] { cluster.replaceDisk(of: node) }
            cluster.kill(2)
            cluster.replicas.members[1].place = 99
            try cluster.startWaiting()
            try cluster.awaitReady()
            cluster.kill(stopped)
            try cluster.awaitReady(cluster.numbers.filter { $0 != stopped })
            #expect(try cluster.hasFirstOutcome(at: stopped % 3 + 1))
        }
    }

    @Test("a reload removes the setting, and the findings name a node that keeps it")
    func reload() throws {
        try withCluster { cluster in
            try cluster.removeSetting(at: cluster.numbers)
            for node in [1, 2] { try cluster.reload(node) }
            let findings = try cluster.findings()
            #expect(findings.map { "\($0.code) \($0.node ?? 0)" } == ["configuration_differs 3"])
            try cluster.reload(3)
            #expect(try cluster.findings().isEmpty)
        }
    }

    @Test("a node that states the default agrees with those that leave it out")
    func statedDefault() throws {
        try withCluster { cluster in
            try cluster.removeSetting(at: [2, 3])
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacingFirst(#"bootstrap: "automatic""#, with: #"bootstrap: "manual""#)
            }
            for node in cluster.numbers { try cluster.reload(node) }
            for node in cluster.numbers { #expect(try cluster.findings(at: node).isEmpty) }
        }
    }

    @Test("founders whose disks were replaced elect a leader", arguments: [true, false])
    func replacedFounders(joins: Bool) throws {
        try withCluster(starts: false) { cluster in
            try cluster.found()
            try cluster.replicas.elect(0)
            for node in [2, 3] {
                cluster.replaceDisk(of: node)
                try cluster.start(node, joins: joins)
                try cluster.readmit(node, at: 1)
            }
            cluster.kill(1)
            try cluster.awaitReady([2, 3])
        }
    }
}
