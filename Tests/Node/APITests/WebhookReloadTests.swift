@testable import TestSupport
import API
import Findings
import HTTP
import Replica
import Testing
import Verification

extension VirtualCluster {
    fileprivate func start(webhook settings: String) throws {
        receiver.answer(200)
        try configureWebhook(settings)
        try startAll()
    }

    fileprivate func reload(_ some: [Int], replacing old: String, with new: String) throws {
        for node in some {
            try edit(configuration(of: node)) { $0.replacing(old, with: new) }
            try reload(node)
        }
    }

    fileprivate func decide(_ attempt: String, flow: String, at node: Int = 1) throws {
        try #require(try open(attempt, at: node, body: #"{"flow":"\#(flow)"}"#).status == 201)
        try report(attempt, #"{"event":"cancel"}"#, at: node)
    }

    /// Opens attempts that expire in ten seconds.
    fileprivate func openMany(_ count: Int, flow: String, at node: Int) throws {
        let body = #"{"flow":"\#(flow)","expires_in":10}"#
        for number in 1...count {
            let connection = try connect(node)
            try connection.send(
                Wire.request(
                    "PUT",
                    "/v1/attempts/many_\(number)",
                    token: document.tokens.ingest,
                    body: body
                )
            )
            if number % 200 == 0 || number == count {
                try #require(try connection.answer().status == 201)
            }
        }
    }

    /// Reloads only one follower with the flow `fresh`, and returns it.
    fileprivate func addFreshFlow(isListed: Bool) throws -> Int {
        let follower = try leader() % 3 + 1
        try add(flows: "fresh: { kind: 'confirm' }")
        for node in numbers where isListed {
            try edit(configuration(of: node)) { $0.replacing("['app']", with: "['app', 'fresh']") }
        }
        try reload(follower)
        return follower
    }

    fileprivate func operate(_ path: String, body: String? = nil) throws {
        let response = try send(
            "POST",
            path,
            at: leader(),
            token: document.tokens.operate,
            body: body
        )
        try #require(response.status == 200, "\(response.text)")
    }

    fileprivate func posted(to port: Int = 2) -> [String] {
        replicas.run(for: .seconds(8))
        return service(port: port).exchanges.compactMap {
            $0.text.firstMatch(of: /"attempt":"(\w+)"/).map { String($0.1) }
        }
    }

    fileprivate func webhooks() throws -> String { try get("/v1/webhooks", at: leader()).text }
}

@Suite("a reload of webhooks")
struct WebhookReloadTests {
    @Test(
        "nodes announce their states and flows, so that a leader of 0.8.0 keeps what it has postponed"
    )
    func announcement() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app'], states: ['cancelled']")
            var announced: Set<WebhookAnnouncement> = []
            cluster.replicas.intercept = { _, _, message in
                if case .webhooks(let webhooks) = message { announced.formUnion(webhooks) }
                return message
            }
            cluster.replicas.run(for: .seconds(1))
            let own = WebhookAnnouncement(
                name: "crm",
                states: [.cancelled],
                flows: FlowFilter(["app"])
            )
            #expect(announced == [own])
        }
    }

    @Test(
        "a new flow's outcomes wait for a leader that is reloaded last or replaced, and hold no others up",
        arguments: [false, true]
    )
    func newFlow(leaderDies: Bool) throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let leader = try cluster.leader()
            let followers = cluster.numbers.filter { $0 != leader }
            try cluster.add(flows: "fresh: { kind: 'confirm' }")
            try cluster.reload(followers, replacing: "['app']", with: "['app', 'fresh']")
            let fresh = (1...5).map { "fresh_\($0)" }
            for attempt in fresh { try cluster.decide(attempt, flow: "fresh", at: followers[0]) }
            try cluster.decide("foreign", flow: "otp")
            try cluster.decide("own", flow: "app")
            #expect(cluster.posted() == ["own"])
            #expect(try cluster.webhooks().contains(#""retries":5"#))
            let findings = try cluster.findings(at: followers[0])
            #expect(findings.map(\.code) == ["reload_needed", "configuration_differs"])
            #expect(findings.first?.node == leader)
            if leaderDies {
                cluster.kill(leader)
            } else {
                try cluster.reload([leader], replacing: "['app']", with: "['app', 'fresh']")
            }
            #expect(cluster.posted().sorted() == fresh + ["own"])
        }
    }

    @Test("a withdrawn flow delays nothing, and is not sent when a forgotten node leads later")
    func withdrawn() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app', 'otp']")
            let forgotten = try cluster.leader() % 3 + 1
            try cluster.reload(
                cluster.numbers.filter { $0 != forgotten },
                replacing: ", 'otp']",
                with: "]"
            )
            try cluster.openMany(10_400, flow: "otp", at: forgotten)
            cluster.replicas.run(for: .seconds(11))
            try cluster.decide("own", flow: "app")
            #expect(cluster.posted() == ["own"])
            try cluster.operate("/v1/cluster/leader", body: #"{"node":\#(forgotten)}"#)
            #expect(cluster.posted().count == 1)
        }
    }

    @Test("a new flow's outcome outlasts the only node that knew the flow")
    func onlyWitnessStops() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let follower = try cluster.addFreshFlow(isListed: true)
            try cluster.openMany(1, flow: "fresh", at: follower)
            cluster.kill(follower)
            cluster.replicas.run(for: .seconds(20))
            for node in cluster.numbers { try cluster.reload(node) }
            #expect(cluster.posted() == ["many_1"])
        }
    }

    @Test("another team's new flow delays nothing, even after a failure, and leaves nothing behind")
    func otherTeam() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app'], retry_schedule: [20]")
            try cluster.openMany(10_400, flow: "fresh", at: cluster.addFreshFlow(isListed: false))
            cluster.replicas.run(for: .seconds(15))
            cluster.receiver.faults = [.init(failure: .status(400), count: 1)]
            try cluster.decide("refused", flow: "app")
            #expect(cluster.posted() == ["refused"])
            try cluster.decide("own", flow: "app")
            #expect(cluster.posted() == ["refused", "own"])
            for node in cluster.numbers { try cluster.reload(node) }
            #expect(cluster.posted() == ["refused", "own", "refused"])
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":0"#))
        }
    }

    @Test("another team's waiting outcomes do not make a paused webhook critical after a reload")
    func paused() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let follower = try cluster.addFreshFlow(isListed: false)
            for number in 1...12 {
                try cluster.decide("new_\(number)", flow: "fresh", at: follower)
            }
            #expect(cluster.posted().isEmpty)
            try cluster.operate("/v1/webhooks/crm/pause")
            for node in cluster.numbers { try cluster.reload(node) }
            #expect(
                try cluster.findings().map { "\($0.severity) \($0.code)" } == [
                    "warning webhook_paused"
                ]
            )
        }
    }

    @Test("the last outcomes of another team's retired flow do not wait")
    func retired() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            try cluster.openMany(20, flow: "otp", at: 1)
            try cluster.reload(cluster.numbers, replacing: #"otp: { kind: "speak" },"#, with: "")
            cluster.replicas.run(for: .seconds(11))
            try cluster.decide("own", flow: "app")
            #expect(cluster.posted() == ["own"])
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":0"#))
        }
    }

    @Test("a leader that reads its old files again keeps a waiting outcome as a dead letter")
    func oldFilesAgain() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let leader = try cluster.leader()
            let old = try cluster.settings(of: leader)
            try cluster.decide("new", flow: "fresh", at: cluster.addFreshFlow(isListed: true))
            #expect(cluster.posted().isEmpty)
            try cluster.nodes[leader]?.reload(old, cluster.secrets())
            #expect(cluster.posted().isEmpty)
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":1"#))
            try cluster.reload(leader)
            try cluster.operate("/v1/webhooks/crm/replay")
            #expect(cluster.posted() == ["new"])
        }
    }

    @Test("thousands of another team's outcomes that turn out to be retired pause no webhook")
    func manyRetired() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let leader = try cluster.leader()
            let old = try cluster.settings(of: leader)
            try cluster.openMany(10_400, flow: "fresh", at: cluster.addFreshFlow(isListed: false))
            cluster.replicas.run(for: .seconds(15))
            try cluster.nodes[leader]?.reload(old, cluster.secrets())
            #expect(cluster.posted().isEmpty)
            try cluster.decide("own", flow: "app")
            #expect(cluster.posted() == ["own"])
            #expect(try cluster.webhooks().contains(#""retries":5400,"dead_letters":5000"#))
        }
    }

    @Test("a new webhook starts at the first node's reload")
    func added() throws {
        try withCluster { cluster in
            let leader = try cluster.leader()
            try cluster.decide("before", flow: "app")
            cluster.receiver.answer(200)
            try cluster.configureWebhook()
            try cluster.reload(leader % 3 + 1)
            try cluster.decide("between", flow: "app")
            try cluster.reload(leader)
            #expect(cluster.posted() == ["between"])
            #expect(try cluster.webhooks().contains(#""name":"crm""#))
        }
    }

    @Test("a moved webhook keeps its cursor and dead letters, and an unchanged one its requests")
    func moved() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "retry_schedule: [1], timeout_seconds: 60")
            cluster.receiver.answer(400)
            try cluster.decide("dead", flow: "app")
            #expect(cluster.posted() == ["dead", "dead"])
            cluster.receiver.handle = { _ in }
            try cluster.decide("hanging", flow: "app")
            for node in cluster.numbers { try cluster.reload(node) }
            #expect(cluster.posted() == ["dead", "dead", "hanging"])
            cluster.service(port: 3).answer(200)
            try cluster.reload(cluster.numbers, replacing: ":2/hook", with: ":3/hook")
            #expect(cluster.posted(to: 3) == ["hanging"])
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":1"#))
        }
    }
}
