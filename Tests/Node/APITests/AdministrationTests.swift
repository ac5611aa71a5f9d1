@testable import TestSupport
@testable import VirtualNodes
import Configuration
import HTTP
import Journal
import Raft
import Replica
import Testing
import Verification

extension VirtualCluster {
    /// Sends an operator's request, and does not wait for the response.
    fileprivate func ask(_ method: String, _ path: String, _ body: String? = nil, at node: Int = 1)
        throws -> any TestConnection
    {
        let connection = try connect(node)
        try connection.send(
            Wire.request(method, "/v1/" + path, token: document.tokens.operate, body: body)
        )
        return connection
    }

    fileprivate func post(_ path: String, _ body: String? = nil, at node: Int = 1) throws
        -> Response
    {
        try ask("POST", path, body, at: node).answer()
    }

    fileprivate func addition(of node: Int) throws -> String {
        let member = try member(node)
        return
            #"{"node":\#(node),"region":"new","peer":"\#(member.peer)","http":"\#(member.http)"}"#
    }

    fileprivate func add(_ node: Int) throws {
        let response = try post("cluster/members", addition(of: node))
        try #require(response.status == 200, "\(response.text)")
        // The followers admit the node only once they have learned of it, so it may have to dial again.
        replicas.run(for: .seconds(2))
    }

    fileprivate func members() throws -> String { try get("/v1/cluster/members", at: 1).text }
}

@Suite("the operators' routes")
struct AdministrationTests {
    /// Node 1 leads three voters; further nodes wait to be added.
    private func withLeader(
        nodes: Int = 3,
        prepare: (VirtualCluster) throws -> Void = { _ in },
        _ scenario: (VirtualCluster) throws -> Void
    ) throws {
        try withCluster(nodes: nodes, starts: false) { cluster in
            try cluster.limitFounders(to: 3)
            try prepare(cluster)
            for node in 1...3 { try cluster.start(node) }
            try cluster.awaitReady([1, 2, 3])
            try cluster.replicas.elect(0)
            for node in cluster.numbers.dropFirst(3) { try cluster.start(node) }
            try scenario(cluster)
        }
    }

    @Test("a transfer to a node that is cut off times out, also through a follower")
    func transfer() throws {
        try withLeader { cluster in
            cluster.replicas.cutOff(2)
            for node in [1, 2] {
                let body = #"{"node":3,"forward":true}"#
                #expect(
                    try cluster.post("cluster/leader", body, at: node).problem?.name
                        == "not-handed-over"
                )
                #expect(cluster.replicas.leader == 0)
            }
            cluster.replicas.heal()
            try cluster.awaitReady()
            #expect(
                try cluster.post("cluster/leader", #"{"node":3}"#, at: 2).problem?.name
                    == "not-leader"
            )
            let moved = try cluster.post("cluster/leader", #"{"node":3,"forward":true}"#, at: 2)
            #expect(moved.text.hasPrefix(#"{"leader":3,"term":"#), "\(moved.text)")
        }
    }

    @Test(
        "a transfer to a node that is known to be unreachable is refused at once",
        arguments: [1, 2]
    )
    func transferToDeadNode(node: Int) throws {
        try withLeader { cluster in
            cluster.replicas.cutOff(2)
            cluster.replicas.run(for: .seconds(3))
            let refusal = try cluster.post(
                "cluster/leader",
                #"{"node":3,"forward":true}"#,
                at: node
            )
            #expect(
                refusal.problem?.name == "not-handed-over"
                    && refusal.text.contains("cannot reach it")
            )
        }
    }

    @Test("a learner that lags is refused within seconds, and promoted once it has caught up")
    func laggingLearner() throws {
        try withLeader(nodes: 4) { cluster in
            try cluster.add(4)
            cluster.replicas.cutOff(3)
            try cluster.addOutcomes(0..<2)
            let promotion = try cluster.ask("POST", "cluster/members/4/promote")
            let refusal = try #require(try promotion.receive(within: .seconds(3)).response)
            #expect(refusal.problem?.name == "not-caught-up", "\(refusal.text)")
            #expect(try cluster.members().contains(#""role":"learner""#))
            cluster.replicas.heal()
            for other in 0..<3 { cluster.replicas.resetLink(3, other) }
            cluster.replicas.run(for: .seconds(3))
            let promoted = try cluster.post("cluster/members/4/promote")
            #expect(promoted.status == 200, "\(promoted.text)")
            #expect(try !cluster.members().contains("learner"))
        }
    }

    @Test("a second change is refused while one runs, and a repeat shares its result")
    func twoChanges() throws {
        try withLeader(nodes: 4) { cluster in
            let body = try cluster.addition(of: 4)
            let first = try cluster.ask("POST", "cluster/members", body)
            let other = try cluster.ask("DELETE", "cluster/members/2")
            let again = try cluster.ask("POST", "cluster/members", body)
            #expect(try other.answer().problem?.name == "change-pending")
            let added = try first.answer()
            #expect(added.text.contains(#"{"node":4,"region":"new","role":"learner""#))
            #expect(try again.answer().body == added.body)
            #expect(try cluster.members().contains(#""removed":[]"#))
        }
    }

    @Test("a node that does not answer its probe is not added")
    func unanswered() throws {
        try withLeader(nodes: 4) { cluster in
            cluster.kill(4)
            let refusal = try cluster.post("cluster/members", cluster.addition(of: 4))
            #expect(refusal.problem?.name == "member-unreachable", "\(refusal.text)")
            #expect(try !cluster.members().contains(#""node":4"#))
        }
    }

    @Test("a removal goes on after its client has left, however long the node drains")
    func clientLeaves() throws {
        try withLeader { cluster in
            try cluster.edit(cluster.configuration(of: 3)) {
                $0.replacing("timers: {", with: "timers: { drain_ms: 35000,")
            }
            try cluster.start(3)
            try cluster.awaitReady()
            try cluster.ask("DELETE", "cluster/members/3").resetWhenClosed()
            try eventually("node 3 is told to stop", on: cluster.clock) {
                cluster.replicas.look(2) { $0.isLeaving } == true
            }
            cluster.replicas.run(for: .seconds(30))
            #expect(try cluster.members().contains(#""changing":3"#))
            try eventually("node 3 is removed", on: cluster.clock) {
                try cluster.members().contains(#""removed":[3]"#)
            }
            // It learns of that from a refused connection.
            try eventually("node 3 exits", on: cluster.clock) { !cluster.isRunning(3) }
        }
    }

    @Test("a new disk is readmitted only by a majority of the other nodes")
    func readmission() throws {
        try withLeader { cluster in
            let body = #"{"node":3}"#
            #expect(try cluster.post("cluster/readmit", body).problem?.name == "not-waiting")
            cluster.kill(3)
            cluster.replicas.members[2].disk = MemoryDisk()
            try cluster.start(3)
            cluster.kill(2)
            let last = cluster.replicas.look(0) { $0.raft.lastIndex }
            let refusal = try cluster.post("cluster/readmit", body)
            #expect(refusal.text.contains("needs 2 other nodes"), "\(refusal.text)")
            #expect(cluster.replicas.look(0) { $0.raft.lastIndex } == last)

            try cluster.start(2)
            try cluster.awaitReady([1, 2])
            let directory = try #require(cluster.replicas.look(2) { $0.greeting?.directory } ?? nil)
            let readmitted = try cluster.post("cluster/readmit", body)
            #expect(readmitted.text == #"{"node":3,"directory":"\#(directory)"}"#)
        }
    }

    @Test("an upgrade needs every node, and is not confirmed before it commits")
    func upgrade() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startBelowFloor()
            cluster.supportedLevel = .newest
            for node in [1, 2] { try cluster.start(node) }
            try cluster.awaitUnfinishedUpgrade()
            let refusal = try cluster.post("cluster/upgrade")
            #expect(refusal.problem?.name == "upgrade-refused", "\(refusal.text)")

            try cluster.start(3)
            try cluster.awaitUnfinishedUpgrade()
            cluster.replicas.run(for: .seconds(2))
            let undecided = try cluster.ask("POST", "cluster/upgrade")
            cluster.replicas.cutOff(0)
            #expect(try undecided.answer().status == 503)
            cluster.replicas.heal()
            try eventually("the upgrade finishes", on: cluster.clock) {
                try cluster.post("cluster/upgrade").text == #"{"level":\#(FeatureLevel.newest)}"#
            }
        }
    }

    @Test("a replay beyond the end of the feed is refused, and one within it moves the cursor")
    func replay() throws {
        try withLeader(prepare: { try $0.configureWebhook() }) { cluster in
            cluster.receiver.answer(200)
            try cluster.edit(cluster.configuration(of: 3)) {
                $0.replacing(
                    "webhooks: {",
                    with: "webhooks: { new: { url: 'http://127.0.0.1:1/' },"
                )
            }
            try cluster.edit(cluster.secretsFile) {
                $0.replacing(
                    "webhooks: {",
                    with:
                        "webhooks: { new: { secrets: ['whsec_\(String(repeating: "cdab", count: 8))'] },"
                )
            }
            // The leader registers a webhook as soon as a node announces it.
            cluster.replicas.intercept = { _, _, message in
                if case .webhooks = message { nil } else { message }
            }
            try cluster.start(3)
            let unknown = try cluster.post("webhooks/new/pause", at: 3).text
            #expect(unknown.contains("is not registered"), "\(unknown)")
            try cluster.addOutcomes(0..<3)
            cluster.replicas.run(for: .seconds(2))
            let refusal = try cluster.post("webhooks/crm/replay", #"{"from":9}"#, at: 2)
            #expect(refusal.status == 400 && refusal.text.contains("which has 3 items"))
            #expect(try cluster.get("/v1/webhooks", at: 3).text.contains(#""cursor":3,"lag":0"#))
            let replayed = try cluster.post("webhooks/crm/replay", #"{"from":1}"#, at: 2)
            #expect(replayed.text.contains(#""cursor":1,"lag":2"#), "\(replayed.text)")
        }
    }

    @Test("a backup's chunk waits for the disk, and a client that has left gets none")
    func backup() throws {
        struct Backup: Decodable {
            struct File: Decodable { var file: String, bytes: Int }
            var backup: String
            var files: [File]?
        }
        try withLeader { cluster in
            try cluster.addOutcomes(0..<2)
            let path = "backups/" + (try cluster.decode(cluster.post("backups")) as Backup).backup
            let file = try eventually("the backup is ready", on: cluster.clock) {
                (try cluster.decode(cluster.ask("GET", path).answer()) as Backup).files?.first {
                    $0.file.hasSuffix(".run")
                }
            }
            let gone = try cluster.ask("GET", "\(path)/files/\(file.file)")
            gone.resetWhenClosed()
            let chunk = try cluster.ask("GET", "\(path)/files/\(file.file)").answer()
            #expect(chunk.status == 200 && chunk.body.count == file.bytes)
            #expect(throws: ConnectionFailure.self) { try gone.receive(within: .seconds(1)) }
            #expect(try cluster.ask("DELETE", path).answer().status == 204)
            #expect(try cluster.ask("GET", path).answer().problem?.name == "unknown-backup")
        }
    }
}
