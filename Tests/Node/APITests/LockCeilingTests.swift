@testable import TestSupport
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
