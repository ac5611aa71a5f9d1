@testable import TestSupport
import API
import HTTP
import Testing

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
        try cancel(attempt)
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
            let waiting = try cluster.webhooks()
            #expect(waiting.contains(#""retries":5"#) && waiting.contains("reload all nodes"))
            if leaderDies {
                cluster.kill(leader)
            } else {
                try cluster.reload([leader], replacing: "['app']", with: "['app', 'fresh']")
            }
            #expect(cluster.posted().sorted() == fresh + ["own"])
        }
    }

    @Test(
        "a flow that the leader has dropped is not sent, and stops waiting once no node lists it",
        arguments: [false, true]
    )
    func narrowed(followerDies: Bool) throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app', 'otp']")
            let last = try cluster.leader() % 3 + 1
            try cluster.reload(
                cluster.numbers.filter { $0 != last },
                replacing: ", 'otp']",
                with: "]"
            )
            try cluster.decide("foreign", flow: "otp")
            try cluster.decide("own", flow: "app")
            if followerDies {
                cluster.kill(last)
                cluster.replicas.run(for: .seconds(300))
            } else {
                try cluster.reload([last], replacing: ", 'otp']", with: "]")
            }
            #expect(cluster.posted() == ["own"])
            #expect(try cluster.webhooks().contains(#""retries":0"#))
        }
    }

    @Test("a dead node's settings keep no outcome of a dropped flow for its return")
    func narrowedBesideDeadNode() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app', 'otp']")
            cluster.replicas.run(for: .seconds(2))
            let leader = try cluster.leader()
            let dead = leader % 3 + 1
            cluster.kill(dead)
            let running = cluster.numbers.filter { $0 != dead }
            try cluster.reload(running, replacing: ", 'otp']", with: "]")
            for (attempt, flow) in [("foreign", "otp"), ("own", "app")] {
                _ = try cluster.open(attempt, at: leader, body: #"{"flow":"\#(flow)"}"#)
                try cluster.report(attempt, #"{"event":"cancel"}"#, at: leader)
            }
            #expect(cluster.posted() == ["own"])
            #expect(try cluster.webhooks().contains(#""retries":0"#))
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
