@testable import TestSupport
@testable import VirtualNodes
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

    /// Gives only these nodes' files the flow `fresh`, also in the webhook's list, and reloads them.
    fileprivate func rollOutFreshFlow(to some: [Int]) throws {
        try add(flows: "fresh: { kind: 'confirm' }", at: some)
        try reload(some, replacing: "['app'", with: "['app', 'fresh'")
    }

    /// Gives one follower the flow `fresh`, decides `early`, opens further attempts, and takes the flow back.
    fileprivate func tryFreshFlow(opening count: Int, forSeconds seconds: Int = 3) throws {
        let canary = try followers()[0]
        let old = try text(of: configuration(of: canary))
        replicas.run(for: .seconds(1))
        try rollOutFreshFlow(to: [canary])
        try decide("early", flow: "fresh", at: canary)
        try openMany(count, flow: "fresh", at: canary)
        replicas.run(for: .seconds(seconds))
        try edit(configuration(of: canary)) { _ in old }
        try reload(canary)
    }

    fileprivate func retireOTP(at some: [Int]) throws {
        try reload(some, replacing: #"otp: { kind: "speak", on_machine: "continue" },"#, with: "")
    }

    fileprivate func followers() throws -> [Int] {
        let leader = try leader()
        return numbers.filter { $0 != leader }
    }

    fileprivate func lead(_ node: Int) throws { try replicas.elect(node - 1) }

    fileprivate func keepsNothing() throws -> Bool {
        try webhooks().contains(#""retries":0,"dead_letters":0"#)
    }

    fileprivate func webhooks() throws -> String { try get("/v1/webhooks", at: leader()).text }
}

@Suite("a reload of webhooks")
struct WebhookReloadTests {
    @Test(
        "nodes announce the flows of their webhooks"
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

    enum Disturbance: CaseIterable { case reread, restart, cut, secondEdit, rollback, witnessDown }

    @Test("a new flow's outcomes arrive once a leader lists it", arguments: Disturbance.allCases)
    func newFlow(after disturbance: Disturbance) throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let leader = try cluster.leader()
            let (witness, other) = try (cluster.followers()[0], cluster.followers()[1])
            try cluster.rollOutFreshFlow(to: [witness])
            try cluster.decide("early", flow: "fresh", at: witness)
            try cluster.openMany(2, flow: "fresh", at: witness)
            switch disturbance {
            case .reread: try cluster.reload(leader)
            case .restart: for node in cluster.numbers { try cluster.start(node) }
            case .cut: cluster.replicas.cutOff(witness - 1)
            case .secondEdit:
                try cluster.add(flows: "later: { kind: 'confirm' }", at: [leader])
                try cluster.reload(leader)
            case .rollback:
                let old = try cluster.text(of: cluster.configuration(of: other))
                try cluster.rollOutFreshFlow(to: [other])
                cluster.replicas.run(for: .seconds(1))
                try cluster.edit(cluster.configuration(of: other)) { _ in old }
                try cluster.reload(other)
            case .witnessDown:
                cluster.kill(witness)
                for node in [leader, other] { try cluster.start(node) }
            }
            cluster.replicas.run(for: .seconds(15))
            try cluster.rollOutFreshFlow(to: [leader, other])
            cluster.replicas.heal()
            #expect(cluster.posted().sorted() == ["early", "many_1", "many_2"])
            #expect(try cluster.keepsNothing())
        }
    }

    @Test("the outcomes of a new flow that is taken back become dead letters, also later ones")
    func flowTakenBack() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            try cluster.decide("own", flow: "app")
            try cluster.tryFreshFlow(opening: 1)
            cluster.replicas.run(for: .seconds(15))
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":2"#))
            try cluster.operate("/v1/webhooks/crm/replay", body: #"{"from":1}"#)
            cluster.replicas.run(for: .seconds(5))
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":2"#))
            try cluster.rollOutFreshFlow(to: cluster.numbers)
            try cluster.operate("/v1/webhooks/crm/replay")
            #expect(cluster.posted().sorted() == ["early", "many_1", "own"])
            #expect(try cluster.keepsNothing())
        }
    }

    @Test("a leader that has started since a flow was added keeps its outcomes too")
    func flowTakenBackAfterRestart() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let (canary, restarted) = try (cluster.followers()[0], cluster.followers()[1])
            let old = try cluster.text(of: cluster.configuration(of: canary))
            try cluster.rollOutFreshFlow(to: [canary])
            try cluster.start(restarted)
            try cluster.awaitReady()
            try cluster.lead(restarted)
            try cluster.openMany(3, flow: "fresh", at: canary)
            cluster.replicas.run(for: .seconds(3))
            try cluster.edit(cluster.configuration(of: canary)) { _ in old }
            try cluster.reload(canary)
            cluster.replicas.run(for: .seconds(15))
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":3"#))
        }
    }

    @Test("outcomes that waited during the leader's restart become dead letters too")
    func flowTakenBackAfterWaiting() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let (canary, restarted) = try (cluster.followers()[0], cluster.followers()[1])
            let old = try cluster.text(of: cluster.configuration(of: canary))
            try cluster.rollOutFreshFlow(to: [canary])
            try cluster.decide("early", flow: "fresh", at: canary)
            #expect(cluster.posted().isEmpty)
            try cluster.start(restarted)
            try cluster.awaitReady()
            try cluster.lead(restarted)
            #expect(cluster.posted().isEmpty)
            try cluster.edit(cluster.configuration(of: canary)) { _ in old }
            try cluster.reload(canary)
            #expect(cluster.posted().isEmpty)
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":1"#))
        }
    }

    @Test(
        "outcomes that a paused webhook reaches after the leader's restart become dead letters too"
    )
    func flowTakenBackWhilePaused() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let (canary, restarted) = try (cluster.followers()[0], cluster.followers()[1])
            let old = try cluster.text(of: cluster.configuration(of: canary))
            try cluster.operate("/v1/webhooks/crm/pause")
            try cluster.rollOutFreshFlow(to: [canary])
            try cluster.decide("early", flow: "fresh", at: canary)
            try cluster.start(restarted)
            try cluster.awaitReady()
            try cluster.lead(restarted)
            #expect(cluster.posted().isEmpty)
            try cluster.edit(cluster.configuration(of: canary)) { _ in old }
            try cluster.reload(canary)
            try cluster.operate("/v1/webhooks/crm/resume")
            #expect(cluster.posted().isEmpty)
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":1"#))
        }
    }

    @Test(
        "a replay leaves no dead letters of a flow that a rolling restart has retired",
        arguments: [false, true]
    )
    func retiredByRestart(isNodeDown: Bool) throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let old = try cluster.numbers.map {
                try cluster.text(of: cluster.configuration(of: $0))
            }
            try cluster.rollOutFreshFlow(to: cluster.numbers)
            try cluster.decide("past", flow: "fresh")
            #expect(cluster.posted() == ["past"])
            for node in cluster.numbers {
                try cluster.edit(cluster.configuration(of: node)) { _ in old[node - 1] }
                try cluster.start(node)
                cluster.replicas.run(for: .seconds(5))
            }
            try cluster.lead(1)
            if isNodeDown {
                cluster.kill(3)
                cluster.replicas.run(for: .seconds(30))
            }
            try cluster.operate("/v1/webhooks/crm/replay", body: #"{"from":0}"#)
            cluster.replicas.run(for: .seconds(3))
            if isNodeDown { try cluster.start(3) }
            #expect(cluster.posted() == ["past"])
            #expect(try cluster.keepsNothing())
        }
    }

    @Test(
        "a flooded flow that is taken back leaves the webhook's other flows alone, and a replay sends it",
        arguments: [false, true]
    )
    func largeFlowTakenBack(hasWaited: Bool) throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            // Beyond the room for dead letters, the outcomes either have waited for a reload or come later.
            try cluster.tryFreshFlow(opening: 5_100, forSeconds: hasWaited ? 15 : 3)
            cluster.replicas.run(for: .seconds(15))
            try cluster.decide("own", flow: "app")
            #expect(cluster.posted() == ["own"])
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":5000"#))
            let warnings = try cluster.logLines("were passed over", at: cluster.leader())
            let first = try #require(warnings[0].firstMatch(of: /from=(\d+)/)).1
            try cluster.rollOutFreshFlow(to: cluster.numbers)
            try cluster.operate("/v1/webhooks/crm/replay")
            cluster.replicas.run(for: .seconds(10))
            try cluster.operate("/v1/webhooks/crm/replay", body: #"{"from":\#(first)}"#)
            #expect(Set(cluster.posted()).count == 5_102)
        }
    }

    @Test(
        "a retired flow leaves dead letters only if the list drops it before its last attempt ends",
        arguments: [true, false]
    )
    func addedThenRetired(endsFirst: Bool) throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let leader = try cluster.leader()
            let followers = try cluster.followers()
            let old = try cluster.numbers.map {
                try cluster.text(of: cluster.configuration(of: $0))
            }
            for node in followers + [leader] {
                cluster.replicas.run(for: .seconds(1))
                try cluster.rollOutFreshFlow(to: [node])
            }
            try cluster.decide("own", flow: "fresh")
            #expect(cluster.posted() == ["own"])
            if endsFirst {
                try cluster.decide("last", flow: "fresh", at: followers[0])
                #expect(cluster.posted() == ["own", "last"])
            }
            for node in [leader] + followers {
                try cluster.edit(cluster.configuration(of: node)) { _ in old[node - 1] }
                try cluster.reload(node)
                if node == leader, !endsFirst {
                    try cluster.decide("last", flow: "fresh", at: followers[0])
                }
                cluster.replicas.run(for: .seconds(5))
            }
            if endsFirst {
                try cluster.operate("/v1/webhooks/crm/replay", body: #"{"from":0}"#)
                #expect(cluster.posted() == ["own", "last"])
            }
            let kept = #""retries":0,"dead_letters":\#(endsFirst ? 0 : 1)"#
            #expect(try cluster.webhooks().contains(kept))
        }
    }

    @Test("another team's new flow delays nothing, and leaves nothing behind")
    func otherTeam() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            try cluster.openMany(31_000, flow: "fresh", at: cluster.addFreshFlow(isListed: false))
            cluster.replicas.run(for: .seconds(15))
            try cluster.decide("own", flow: "app")
            #expect(cluster.posted() == ["own"])
            #expect(try cluster.keepsNothing())
        }
    }

    @Test("another team's flow delays nothing while a node is down, even after a failure")
    func silentMember() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app'], retry_schedule: [20]")
            let leader = try cluster.leader()
            let (silent, other) = try (cluster.followers()[0], cluster.followers()[1])
            cluster.kill(silent)
            try cluster.retireOTP(at: [leader])
            try cluster.openMany(31_000, flow: "otp", at: other)
            cluster.replicas.run(for: .seconds(15))
            cluster.receiver.faults = [.init(failure: .status(400), count: 1)]
            try cluster.decide("refused", flow: "app", at: leader)
            #expect(cluster.posted() == ["refused"])
            try cluster.decide("own", flow: "app", at: leader)
            #expect(cluster.posted() == ["refused", "own"])
            #expect(
                try cluster.log(leader).contains(/were passed over.* from=10000 .*silent node \d/)
            )
            let finding = try cluster.findings(at: other).first { $0.code == "reload_needed" }
            #expect(finding?.text.contains("node \(silent) has not said") == true)
            try cluster.start(silent)
            #expect(cluster.posted() == ["refused", "own", "refused"])
            #expect(try cluster.keepsNothing())
        }
    }

    @Test("the webhook's own retired flow delays its others not even while a node is down")
    func retiredBesideSilentMember() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app', 'otp']")
            try cluster.lead(1)
            cluster.replicas.run(for: .seconds(1))
            cluster.kill(3)
            try cluster.reload([1], replacing: ", 'otp']", with: "]")
            try cluster.retireOTP(at: [1])
            try cluster.reload([2], replacing: ", 'otp']", with: "]")
            try cluster.openMany(30_100, flow: "otp", at: 2)
            cluster.replicas.run(for: .seconds(20))
            try cluster.decide("own", flow: "app")
            #expect(cluster.posted() == ["own"])
        }
    }

    @Test("a node without webhooks announces that, so nothing waits for it")
    func tieBreaker() throws {
        try withCluster(starts: false) { cluster in
            let plain = try cluster.text(of: cluster.configuration(of: 3))
            try cluster.start(webhook: "flows: ['app']")
            try cluster.edit(cluster.configuration(of: 3)) { _ in plain }
            try cluster.start(3)
            try cluster.lead(1)
            try cluster.retireOTP(at: [1])
            try cluster.decide("retired", flow: "otp", at: 2)
            #expect(cluster.posted().isEmpty)
            #expect(try cluster.keepsNothing())
        }
    }

    @Test("a member that is removed is awaited no longer")
    func removedMember() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            try cluster.lead(1)
            cluster.replicas.run(for: .seconds(1))
            try cluster.rollOutFreshFlow(to: [3])
            try cluster.decide("new", flow: "fresh", at: 3)
            cluster.replicas.run(for: .seconds(1))
            cluster.kill(3)
            #expect(cluster.posted().isEmpty)
            #expect(try !cluster.keepsNothing())
            let token = cluster.document.tokens.operate
            #expect(
                try cluster.send("DELETE", "/v1/cluster/members/3", at: 1, token: token).status
                    == 200
            )
            #expect(cluster.posted().isEmpty)
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":1"#))
        }
    }

    @Test("the finding says when the webhook's own waiting items have stopped its cursor")
    func stoppedCursor() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            try cluster.openMany(30_100, flow: "fresh", at: cluster.addFreshFlow(isListed: true))
            cluster.replicas.run(for: .seconds(20))
            let finding = try cluster.findings().first { $0.code == "reload_needed" }
            #expect(finding?.text.contains("webhook crm gets no new items") == true)
        }
    }

    @Test("another team's waiting outcomes do not make a paused webhook critical after a reload")
    func paused() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let follower = try cluster.addFreshFlow(isListed: false)
            let silent = try #require(cluster.followers().first { $0 != follower })
            cluster.kill(silent)
            for number in 1...12 {
                try cluster.decide("new_\(number)", flow: "fresh", at: follower)
            }
            #expect(cluster.posted().isEmpty)
            try cluster.operate("/v1/webhooks/crm/pause")
            try cluster.start(silent)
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
            try cluster.reload(
                cluster.numbers,
                replacing: #"otp: { kind: "speak", on_machine: "continue" },"#,
                with: ""
            )
            cluster.replicas.run(for: .seconds(11))
            try cluster.decide("own", flow: "app")
            #expect(cluster.posted() == ["own"])
            #expect(try cluster.webhooks().contains(#""retries":0,"dead_letters":0"#))
        }
    }

    @Test(
        "another team's flow that is retired node by node leaves no finding",
        arguments: [1, 31_000]
    )
    func retiredInTurn(attempts: Int) throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            let followers = try cluster.followers()
            try cluster.retireOTP(at: [cluster.leader()])
            try cluster.openMany(attempts, flow: "otp", at: followers[0])
            try cluster.retireOTP(at: followers)
            cluster.replicas.run(for: .seconds(15))
            try cluster.decide("own", flow: "app")
            #expect(cluster.posted() == ["own"])
            #expect(try cluster.keepsNothing())
            #expect(try !cluster.findings().contains { $0.code == "reload_needed" })
        }
    }

    @Test("items that release 0.9.0 has stored as waiting are judged again")
    func storedByEarlierRelease() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            try cluster.lead(1)
            try cluster.operate("/v1/webhooks/crm/pause")
            try cluster.rollOutFreshFlow(to: [2])
            try cluster.decide("new", flow: "fresh", at: 2)
            try cluster.decide("foreign", flow: "otp")
            cluster.kill(3)
            try cluster.operate("/v1/webhooks/crm/resume")
            cluster.replicas.with(0) { replica in
                guard let state = replica.machine.webhook("crm") else { return }
                var progress = WebhookState.Progress(from: state)
                let never = WallTime(milliseconds: 253_370_764_800_000)
                progress.cursor = 2
                progress.retries = [0, 1].map { .init(sequence: $0, tries: 0, dueAt: never) }
                replica.propose(.progress(progress), of: "crm")
            }
            cluster.replicas.run(for: .milliseconds(200))
            try #require(try cluster.webhooks().contains(#""retry_sequences":[0,1]"#))
            for node in cluster.numbers { try cluster.start(node) }
            try cluster.lead(1)
            #expect(cluster.posted().isEmpty)
            #expect(try cluster.webhooks().contains(#""retry_sequences":[0]"#))
            try cluster.rollOutFreshFlow(to: [1])
            #expect(cluster.posted() == ["new"])
        }
    }

    @Test("no URL gets a flow that its own file does not list")
    func movedWithNewFlows() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            cluster.service(port: 3).answer(200)
            try cluster.lead(1)
            try cluster.add(flows: "fresh: { kind: 'confirm' }", at: [2])
            try cluster.edit(cluster.configuration(of: 2)) {
                $0.replacing("['app']", with: "['fresh']")
            }
            try cluster.reload([2], replacing: ":2/hook", with: ":3/hook")
            try cluster.decide("new", flow: "fresh", at: 2)
            try cluster.decide("old", flow: "app", at: 2)
            // Another node with outdated files leads in between.
            try cluster.lead(3)
            #expect(Set(cluster.posted()) == ["old"])
            try cluster.lead(2)
            try cluster.decide("withdrawn", flow: "app", at: 3)
            #expect(cluster.posted(to: 3) == ["new"])
            #expect(Set(cluster.posted()) == ["old"])
        }
    }

    @Test("a webhook gains an existing flow from the leader's reload on")
    func widened() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(webhook: "flows: ['app']")
            try cluster.reload(cluster.followers(), replacing: "['app']", with: "['app', 'otp']")
            try cluster.decide("before", flow: "otp")
            #expect(cluster.posted().isEmpty)
            try cluster.reload([cluster.leader()], replacing: "['app']", with: "['app', 'otp']")
            try cluster.decide("after", flow: "otp")
            #expect(cluster.posted() == ["after"])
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
