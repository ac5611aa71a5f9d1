@testable import TestSupport
@testable import VirtualNodes
import Configuration
import HTTP
import Raft
import Testing
import Verification

extension VirtualCluster {
    fileprivate static let limit = "max_failures: 2, lock_seconds: 5, max_locks: 3"

    fileprivate func startWithCeiling(isShared: Bool) throws {
        if isShared {
            try edit(configuration(of: 1)) {
                $0.replacingFirst("flows: {", with: "subjects: { \(Self.limit) }, flows: {")
            }
        }
        try start(
            flows: "pin: { kind: 'code', require_subject: true, \(isShared ? "" : Self.limit) }"
        )
    }

    fileprivate func enter(_ entries: [String], in flow: String = "pin") throws {
        let attempt = "va_\(replicas.now.nanoseconds)"
        try begin(attempt, flow: flow, #""subject":"ann","#)
        for digits in entries {
            try report(attempt, #"{"event":"digits","digits":"\#(digits)"}"#, key: digits)
        }
    }

    /// Causes a lock, and says whether it ends by itself.
    fileprivate func lockAndWait(in flow: String = "pin") throws -> Bool {
        try enter(["000001", "000002"], in: flow)
        #expect(try ann().contains(#""locked":true"#))
        replicas.run(for: .seconds(6))
        return try ann().contains(#""locked":false"#)
    }

    fileprivate func ann() throws -> String { try get("/v1/subjects/ann", at: 1).text }

    fileprivate func unlockAnn() throws -> String {
        try send("POST", "/v1/subjects/ann/unlock", at: 1, token: document.tokens.operate).text
    }
}

@Suite("the limits of a subject")
struct LockCeilingTests {
    @Test(
        "a lock in the shared count outlasts a new shared limit, but not a flow's own limit",
        arguments: [true, false]
    )
    func newLimit(isShared: Bool) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.configureChecker()
            let (file, shared) = (cluster.configuration(of: 1), "subjects: { max_failures: ")
            try cluster.edit(file) { $0.replacingFirst(shared + "100", with: shared + "2") }
            try cluster.start(flows: "standing: { kind: 'code', checker: 'bank' }")
            try cluster.enter(["000001", "000002"], in: "login")
            let open = #"{"flow":"standing","subject":"ann"}"#
            #expect(try cluster.open("va_1", at: 1, body: open).status == 429)
            try cluster.edit(file) {
                isShared
                    ? $0.replacingFirst(shared + "2", with: shared + "5")
                    : $0.replacingFirst("checker: 'bank'", with: "checker: 'bank', max_failures: 5")
            }
            cluster.kill(1)
            try cluster.startAll()
            #expect(try cluster.open("va_1", at: 1, body: open).status == (isShared ? 429 : 201))
        }
    }

    @Test("an unlock that waits at a cut-off node ends no newer lock once its client has left")
    func delayedUnlock() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(
                flows:
                    "pin: { kind: 'code', full_prompt: true, fraud_key: '9', fraud_lock_seconds: 600, require_subject: true }"
            )
            try cluster.replicas.elect(0)
            cluster.replicas.cutOff(2)
            let delayed = try cluster.connect(3)
            let token = cluster.document.tokens.operate
            try delayed.send(Wire.request("POST", "/v1/subjects/ann/unlock", token: token))
            delayed.finishSending()
            #expect(try cluster.unlockAnn().contains(#""locked":false"#))
            try cluster.begin("va_1", flow: "pin", #""subject":"ann","#)
            try cluster.report("va_1", #"{"event":"answered","call":"c"}"#)
            try cluster.report("va_1", #"{"event":"digits","call":"c","sequence":1,"digits":"9#"}"#)
            try #require(try cluster.ann().contains(#""locked":true"#))
            for peer in [0, 1] { cluster.replicas.repairLink(peer, 2) }
            #expect(try delayed.answer().status == 400)
            #expect(try cluster.ann().contains(#""locked":true"#))
        }
    }

    @Test(
        "the third lock in a row lasts until an unlock, whatever passes in other flows",
        arguments: [false, true]
    )
    func ceiling(isShared: Bool) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.startWithCeiling(isShared: isShared)
            #expect(try cluster.lockAndWait())
            try cluster.enter([VirtualCluster.digits], in: "login")
            #expect(try cluster.lockAndWait(in: isShared ? "login" : "pin"))
            try cluster.startAll()
            #expect(try !cluster.lockAndWait())
            #expect(try !cluster.ann().contains("until"))
            #expect(
                try cluster.open("more", at: 1, body: #"{"flow":"pin","subject":"ann"}"#).status
                    == 429
            )
            _ = try cluster.unlockAnn()
            #expect(try cluster.lockAndWait())
        }
    }

    @Test(
        "a forgetful person who passes between locks is never locked for good",
        arguments: 1...4 as ClosedRange<UInt64>
    )
    func forgetful(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.startWithCeiling(isShared: seed.isMultiple(of: 2))
            for _ in 0..<6 {
                for _ in 0...random.below(2) { #expect(try cluster.lockAndWait()) }
                try cluster.enter(
                    (random.chance(percent: 50) ? ["000001"] : []) + [VirtualCluster.digits]
                )
            }
        }
    }

    @Test("a subject shows the flow whose max_attempts refuses it, until the refusal's time")
    func attemptLimit() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.add(flows: "pin: { kind: 'code', max_attempts: { count: 2, seconds: 20 } }")
            try cluster.reload(1)
            try cluster.enter([])
            #expect(try !cluster.ann().contains("attempt_limits"))
            try cluster.enter([])
            let refusal = try cluster.open("more", at: 1, body: #"{"flow":"pin","subject":"ann"}"#)
            let end = try #require(refusal.text.part(after: "opened at ", before: "\""))
            for text in [try cluster.ann(), try cluster.unlockAnn()] {
                #expect(
                    text.contains(
                        #""locked":false,"attempt_limits":[{"flow":"pin","until":"\#(end)"}]"#
                    )
                )
            }
            cluster.replicas.run(for: .seconds(20))
            #expect(try !cluster.ann().contains("attempt_limits"))
        }
    }
}
