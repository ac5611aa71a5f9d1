import Verification
@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("an outage strands no call")
struct OutageTests {
    private static let timers = VirtualCluster.quickTimers + ", request_hold_ms: 600"

    /// Opens `va_1`, and waits until node 3 has its first call on disk.
    private func dial(_ cluster: VirtualCluster, _ members: String = "") throws -> Phone {
        try eventually("the attempt is open", on: cluster.clock) {
            try cluster.open(
                "va_1",
                at: 3,
                body: "{" + members + VirtualCluster.openBody.dropFirst()
            ).status < 300
        }
        let caller = Phone(cluster, "va_1", at: 3)
        try eventually("the call is asked for the code", on: cluster.clock) {
            try caller.post().text.contains("<Gather")
        }
        return caller
    }

    /// Restarts node 3 with peer addresses at which nobody is; HTTP still reaches all nodes.
    private func cutOff(_ cluster: VirtualCluster, calledAs origin: String? = nil) throws {
        cluster.kill(3)
        try cluster.edit(cluster.configuration(of: 3)) { text in
            let cut = text.replacing("peer: \"127.0.0.1", with: "peer: \"127.0.0.2")
            return origin.map { cut.replacing(/public: "[^"]*"/, with: "public: \"\($0)\"") }
                ?? cut
        }
        try cluster.start(3)
        _ = try cluster.leader(accordingTo: [1, 2], besides: 3)
    }

    /// Leaves node 3 alone; as a leader it would put callbacks in its log, with the time of their arrival.
    private func strandAsFollower(_ cluster: VirtualCluster) throws {
        try cluster.replicas.elect(0)
        for node in [1, 2] { cluster.kill(node) }
    }

    private func restoreMajority(_ cluster: VirtualCluster) throws {
        for node in [1, 2] { try cluster.start(node) }
        try cluster.awaitReady()
    }

    @Test(
        "a node that is cut off redirects the call to a ready one, with the time of its digits"
    )
    func moved() throws {
        try withCluster(timers: Self.timers) { cluster in
            let caller = try dial(cluster)
            try cutOff(cluster)
            let held = try caller.press(VirtualCluster.digits)
            let receivedAt = try #require(held.redirect?.firstMatch(of: /held=1-(\d+)/)).1
            try eventually("the call passes", on: cluster.clock) { try caller.follow().passes }
            #expect(caller.node != 3)
            let entry = try #require(try cluster.timeline("va_1", at: 1).entries.last)
            #expect(entry.received_at.flatMap { RFC3339.parse($0) } == UInt64(receivedAt))
        }
    }

    @Test("where the others' origins are not known, the call goes on at its fallback URL")
    func fallback() throws {
        try withCluster(timers: Self.timers) { cluster in
            let caller = try dial(cluster)
            try cutOff(cluster, calledAs: "https://ivr.example")
            caller.origin = "https://ivr.example"
            try caller.press(VirtualCluster.digits)
            let failed = try eventually("the node gives the call up", on: cluster.clock) {
                let next = try #require(caller.document.redirect)
                return try caller.follow().status == 503 ? next : nil
            }
            (caller.node, caller.origin) = (1, nil)
            let url = "https://ivr.example/v1/callbacks" + failed.dropFirst(2)
            try caller.post("", ["ErrorCode": "11200", "ErrorUrl": url])
            try eventually("the call passes", on: cluster.clock) {
                try caller.document.passes || caller.follow().passes
            }
        }
    }

    enum Departure: CaseIterable { case afterHold, connectionReset, relayedAsJSON }

    @Test(
        "digits reach the timeline though nobody sends them again",
        arguments: Departure.allCases
    )
    func hungUp(departure: Departure) throws {
        let timers = departure == .connectionReset ? VirtualCluster.quickTimers : Self.timers
        try withCluster(timers: timers) { cluster in
            let caller = try dial(cluster)
            try strandAsFollower(cluster)
            switch departure {
            case .afterHold: #expect(try caller.press(VirtualCluster.digits).isHold)
            case .connectionReset:
                let connection = try caller.send("?step=1", ["Digits": VirtualCluster.digits])
                try eventually("the request waits", on: cluster.clock) {
                    try cluster.hasMetric(#"verdict_queue_depth{queue="held"} 1"#, at: 3)
                }
                connection.resetWhenClosed()
            case .relayedAsJSON:
                let body = #"{"call":"CA1","event":"digits","sequence":1,"digits":"482913"}"#
                #expect(try cluster.report("va_1", body, at: 3).status == 503)
            }
            // Acknowledged once it is durable in the intake, behind the digits.
            try eventually("the digits are queued", on: cluster.clock) {
                try cluster.gauge("verdict_intake_records", at: 3) >= 1
            }
            #expect(try caller.hangUp().status == 200)
            try cluster.start(3)
            try restoreMajority(cluster)
            try eventually("the attempt is verified", on: cluster.clock) {
                try cluster.attempt("va_1").state == "verified"
            }
        }
    }

    @Test(
        "digits that came in time and are committed after the expiry show that on the timeline"
    )
    func expired() throws {
        try withCluster(timers: Self.timers) { cluster in
            let caller = try dial(cluster, #""expires_in":10,"#)
            let expiry = try #require(
                try cluster.attempt("va_1").expires_at.flatMap { RFC3339.parse($0) }
            )
            try strandAsFollower(cluster)
            try caller.press(VirtualCluster.digits)
            try eventually("the expiry has passed", on: cluster.clock) {
                try caller.follow()
                return cluster.replicas.wall(2).milliseconds > expiry
            }
            try restoreMajority(cluster)
            let entry = try #require(try cluster.callbacks("va_1", count: 2).last)
            #expect(
                entry.state_after == "expired" && entry.code == "right"
                    && entry.received_in_time == true
            )
        }
    }

    @Test("digits that the leader stamped in time verify, though they commit after the expiry")
    func stampedInTime() throws {
        try withCluster(timers: Self.timers) { cluster in
            try cluster.replicas.elect(2)
            let caller = try dial(cluster, #""expires_in":10,"#)
            for node in [1, 2] { cluster.kill(node) }
            try caller.press(VirtualCluster.digits)
            cluster.replicas.run(for: .seconds(18))
            try cluster.start(1)
            try cluster.awaitReady([1, 3])
            #expect(try cluster.attempt("va_1").state == "verified")
        }
    }
}
