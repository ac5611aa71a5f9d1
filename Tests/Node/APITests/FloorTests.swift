@testable import TestSupport
@testable import VirtualNodes
import API
import Configuration
import Digest
import Findings
import HTTP
import Journal
import Providers
import Raft
import Replica
import Testing
import Verification

/// An attempt as a release below the floor has put it into the log.
private struct StoredAttempt {
    static let number = "+15555550101"

    let name: String
    let level: FeatureLevel
    var isDialled = false

    var body: String {
        let dial = isDialled ? #","dial":{"to":"\#(Self.number)"}"# : ""
        return #"{"flow":"login","challenge":{"digits":"482913"}\#(dial)}"#
    }

    func commit(to cluster: VirtualCluster) throws {
        let settings = try cluster.settings(of: 1)
        let keys = AttemptKeys(try cluster.secrets().digestKey)
        let id = try #require(AttemptID(name))
        var flow = try #require(settings.flow(named: "login")).definition
        flow.call = level > .initial ? CallSettings(level: level, speech: flow.speech) : nil
        flow.digest = FlowDigest(bytes: SHA256.hash(of: flow.canonicalBytes))
        var open = OpenAttempt(
            attempt: id,
            flow: flow.digest,
            subject: "",
            expiresInSeconds: 600,
            challenge: keys.digest(Array("482913".utf8), of: id),
            maxTries: 3,
            targets: [Target(state: .verified, url: Phone.verifiedTarget)],
            stated: [],
            origin: settings.origin(at: cluster.replicas.wall(0))
        )
        open.level = level
        open.origin.client = "ingest"
        open.codeShape = DigitsShape(rawValue: 6)
        if isDialled {
            let origin = try #require(cluster.replicas.look(0) { $0.feedOrigin } ?? nil)
            open.dial = FirstDial(
                to: keys.destination(Callee(Self.number), of: id, .zero, in: flow),
                DialTerms(
                    ringSeconds: 30,
                    callsPerNumber: .init(count: 9, seconds: 60),
                    callsPerHour: 100,
                    feedOrigin: origin
                )
            )
        }
        cluster.commit(.open(open), definition: flow)
    }
}

extension VirtualCluster {
    fileprivate func commit(_ command: Command, definition: FlowDefinition? = nil) {
        _ = replicas.with(0) {
            $0.submit(command, definition: definition, context: .max, at: replicas.now)
        }
        replicas.run(for: .seconds(1))
    }

    fileprivate func installNewest() throws {
        supportedLevel = .newest
        for node in numbers { kill(node) }
        for node in numbers { try start(node) }
        try awaitUnfinishedUpgrade()
    }

    /// Whether a record comes back from its bytes as it is in memory, as after a restart.
    fileprivate func expectSameAfterRestart(_ attempt: String) throws {
        let targets = ["/v1/attempts/\(attempt)", "/v1/attempts/\(attempt)/timeline"]
        replicas.run(for: .seconds(2))
        let before = try targets.map { try get($0, at: 3).text }
        let applied = try #require(replicas.look(2) { $0.appliedIndex })
        try addOutcomes(0..<12)
        try eventually("a checkpoint has the attempt", on: clock) {
            replicas.look(2) { $0.checkpoint?.index ?? .zero >= applied } == true
        }
        try start(3)
        try awaitReady()
        #expect(try targets.map { try get($0, at: 3).text } == before)
        replicas.expectEqualStates()
    }
}

@Suite("a node serves the floor and later levels")
struct FloorTests {
    private static let storedLevels = (1..<FeatureLevel.floor.number).map { FeatureLevel($0) }

    @Test("below it, nothing is taken, and every refusal names the command that helps")
    func refusals() throws {
        try withCluster(starts: false) { cluster in
            try cluster.configure([cluster.carrier(201)])
            try cluster.startBelowFloor()
            try StoredAttempt(name: "old", level: .belowFloor).commit(to: cluster)
            try cluster.installNewest()
            for node in cluster.numbers {
                let refusals = [
                    try cluster.open("va_1", at: node),
                    try cluster.report("old", #"{"event":"cancel"}"#, at: node),
                    try cluster.redial("old", key: "a", at: node),
                    try Phone(cluster, "old", at: node).hangUp(),
                    try cluster.get("/readyz", at: node, token: nil),
                    try cluster.get("/routez", at: node, token: nil),
                ]
                for refusal in refusals {
                    #expect(
                        refusal.status == 503 && refusal.text.contains("verdict upgrade finish")
                    )
                }
                for number in 0..<12 { _ = try cluster.open("va_\(number)", at: node) }
                let findings = try cluster.findings(at: node).filter { $0.severity == .critical }
                #expect(findings.map(\.command) == ["verdict upgrade finish"])
                #expect(try cluster.attempt("old", at: node).state == "open")
                #expect(try cluster.feedPage(at: node).items.isEmpty)
            }
            let phone = Phone(cluster, "old")
            #expect(try phone.post("?step=1", ["Digits": "482913"]).text.contains("held="))
            #expect(try cluster.callbacks("old", count: 0).isEmpty)

            try cluster.finishUpgrade()
            #expect(try phone.follow().passes, "the held caller goes on")
            #expect(try cluster.open("va_1", at: 1).status == 201)
            #expect(try cluster.findings().allSatisfy { $0.severity != .critical })
        }
    }

    @Test("below it, dials, webhooks and queued callbacks wait")
    func waitingWork() throws {
        try withCluster(starts: false) { cluster in
            let carrier = cluster.carrier(201, #"{"sid":"CA1"}"#)
            let receiver = cluster.receiver
            receiver.answer(200)
            try cluster.configure([carrier])
            try cluster.configureWebhook()
            try cluster.startBelowFloor()
            cluster.replicas.run(for: .seconds(1))
            try StoredAttempt(name: "dialled", level: .belowFloor, isDialled: true).commit(
                to: cluster
            )
            var cancels: [Callback] = []
            for name in ["decided", "queued"] {
                try StoredAttempt(name: name, level: .belowFloor).commit(to: cluster)
                var cancel = Callback(
                    try #require(CallbackKey(provider: Callback.ownProvider, chosen: "a")),
                    .cancel,
                    of: try #require(AttemptID(name)),
                    from: Callback.ownProvider,
                    try cluster.settings(of: 1).origin(at: cluster.replicas.wall(0))
                )
                cancel.level = .belowFloor
                cancels.append(cancel)
            }
            cluster.commit(.callback(cancels[0]))
            _ = cluster.replicas.with(0) {
                $0.takeIn(cancels[1], context: .max, at: cluster.replicas.now)
            }
            cluster.replicas.run(for: .seconds(1))
            try cluster.installNewest()
            cluster.replicas.run(for: .seconds(30))
            #expect(carrier.requests.isEmpty && receiver.requests.isEmpty)
            #expect(try cluster.attempt("queued").state == "open")

            try cluster.finishUpgrade()
            try carrier.awaitRequests(1, on: cluster.clock)
            try receiver.awaitRequests(2, on: cluster.clock)
            #expect(try cluster.attempt("queued").state == "cancelled")
        }
    }

    @Test("a new cluster holds an open until it has activated its level", arguments: 1...3)
    func earlyOpen(node: Int) throws {
        try withCluster(starts: false) { cluster in
            for node in cluster.numbers { try cluster.start(node) }
            #expect(try cluster.open("va_1", at: node).status == 201)
        }
    }

    @Test("an emptied node of a healthy cluster is only catching up")
    func emptiedNode() throws {
        try withCluster { cluster in
            try cluster.addOutcomes(0..<3)
            cluster.kill(3)
            cluster.replicas.members[2].disk = MemoryDisk()
            cluster.replicas.intercept = { _, to, message in
                guard to == 2, case .raft(let raft) = message,
                    case .appendEntries(let append) = raft.body
                else { return message }
                return append.entries.isEmpty ? message : nil
            }
            try cluster.start(3)
            try eventually("node 3 is readmitted", on: cluster.clock) {
                try cluster.send(
                    "POST",
                    "/v1/cluster/readmit",
                    at: 1,
                    token: cluster.document.tokens.operate,
                    body: #"{"node":3}"#
                ).status == 200
            }
            cluster.replicas.run(for: .milliseconds(200))
            for peer in [0, 1] { cluster.replicas.connect(2, peer) }
            cluster.replicas.run(for: .seconds(2))
            try #require(cluster.replicas.look(2) { $0.isBelowFloor } == true)
            for target in ["/readyz", "/routez"] {
                let health = try cluster.get(target, at: 3, token: nil)
                #expect(
                    health.status == 503 && health.text.contains("catching up"),
                    "\(health.text)"
                )
            }
            for node in cluster.numbers {
                #expect(
                    try cluster.findings(at: node).allSatisfy { $0.code != "upgrade_unfinished" }
                )
            }
            cluster.replicas.intercept = { _, _, message in message }
            try cluster.awaitReady()
        }
    }

    @Test("an attempt that was open below it can be repeated and finished", arguments: storedLevels)
    func openAttempt(level: FeatureLevel) throws {
        try withCluster(starts: false) { cluster in
            cluster.useDataFiles()
            try cluster.startBelowFloor(at: level)
            let old = StoredAttempt(name: "old", level: level)
            try old.commit(to: cluster)
            try cluster.installNewest()
            try cluster.finishUpgrade()
            #expect(try cluster.open("old", at: 2, body: old.body).status == 200)

            let phone = Phone(cluster, "old")
            try phone.post("", ["AnsweredBy": "human"])
            try Phone(cluster, "old").post("", ["CallStatus": nil, "AnsweredBy": "human"])
            try phone.press("111111")
            try cluster.expectSameAfterRestart("old")
            phone.node = 3
            #expect(try phone.press("482913").passes)
            try phone.hangUp()
            #expect(try cluster.open("old", at: 2, body: old.body).status == 200)
            #expect(try cluster.attempt("old").tries_left == 2)
            cluster.replicas.run(for: .seconds(1))
            cluster.replicas.expectEqualStates()
        }
    }

    @Test(
        "an old attempt is dialled again on terms that its record can store",
        arguments: storedLevels[2...]
    )
    func redial(level: FeatureLevel) throws {
        try withCluster(starts: false) { cluster in
            cluster.useDataFiles()
            try cluster.configure([cluster.carrier(503)])
            try cluster.startBelowFloor(at: level)
            cluster.replicas.run(for: .seconds(1))
            let old = StoredAttempt(name: "old", level: level, isDialled: true)
            try old.commit(to: cluster)
            try cluster.installNewest()
            try cluster.finishUpgrade()
            #expect(try cluster.open("old", at: 2, body: old.body).status == 200)
            try cluster.awaitDials(["unknown"], of: "old", [])
            #expect(try cluster.redial("old", key: "a").status == 201)
            try cluster.awaitDials(["unknown", "unknown"], of: "old", [])

            let id = try #require(AttemptID("old"))
            func dials() -> [Dial]? {
                cluster.replicas.look(2) { $0.machine.attempt(id)?.dialing?.dials } ?? nil
            }
            let before = try #require(dials())
            try cluster.expectSameAfterRestart("old")
            #expect(dials() == before)
        }
    }
}
