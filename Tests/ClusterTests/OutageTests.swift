import HTTP
import Testing

extension ClusterTests {
    @Suite("an outage strands no call")
    struct Outages {
        private static let timers = LocalCluster.quickTimers + ", request_hold_ms: 600"

        /// Opens `va_1`, and waits until node 3 has its first call on disk.
        private func dial(_ cluster: LocalCluster, _ members: String = "") throws -> Phone {
            try eventually("the attempt is open") {
                try cluster.open(
                    "va_1",
                    at: 3,
                    body: "{" + members + LocalCluster.openBody.dropFirst()
                ).status < 300
            }
            let caller = Phone(cluster, "va_1", at: 3)
            try eventually("the call is asked for the code") {
                try caller.post().text.contains("<Gather")
            }
            return caller
        }

        /// Restarts node 3 with peer addresses at which nobody is; HTTP still reaches all nodes.
        private func cutOff(_ cluster: LocalCluster, calledAs origin: String? = nil) throws {
            cluster.kill(3)
            try cluster.edit(cluster.configuration(of: 3)) { text in
                let cut = text.replacing("peer: \"127.0.0.1", with: "peer: \"127.0.0.2")
                return origin.map { cut.replacing(/public: "[^"]*"/, with: "public: \"\($0)\"") }
                    ?? cut
            }
            try cluster.start(3)
            try eventually("node 3 answers") {
                try cluster.get("/livez", at: 3, token: nil).status == 200
            }
            _ = try cluster.leader(accordingTo: [1, 2], besides: 3)
        }

        /// Leaves node 3 alone; as a leader it would put callbacks in its log, with the time of their arrival.
        private func strandAsFollower(_ cluster: LocalCluster) throws {
            try eventually("node 1 leads") {
                try cluster.command("lead", "1", "--cluster", cluster.clusterFile).status == 0
            }
            for node in [1, 2] { cluster.kill(node) }
        }

        private func restoreMajority(_ cluster: LocalCluster) throws {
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
                let held = try caller.press(LocalCluster.digits)
                let receivedAt = try #require(held.redirect?.firstMatch(of: /held=1-(\d+)/)).1
                try eventually("the call passes") { try caller.follow().passes }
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
                try caller.press(LocalCluster.digits)
                let failed = try eventually("the node gives the call up") {
                    let next = try #require(caller.document.redirect)
                    return try caller.follow().status == 503 ? next : nil
                }
                (caller.node, caller.origin) = (1, nil)
                let url = "https://ivr.example/v1/callbacks" + failed.dropFirst(2)
                try caller.post("", ["ErrorCode": "11200", "ErrorUrl": url])
                try eventually("the call passes") {
                    try caller.document.passes || caller.follow().passes
                }
            }
        }

        @Test(
            "without a majority the caller is asked to wait, and the call goes on when there is one"
        )
        func held() throws {
            try withCluster(timers: Self.timers) { cluster in
                let caller = try dial(cluster)
                for node in [1, 2] { cluster.kill(node) }
                #expect(try caller.press("482").text.contains("Please wait"))
                for _ in 0..<3 { #expect(try caller.follow().isHold && caller.node == 3) }
                try restoreMajority(cluster)
                try eventually("the call is asked again") { try !caller.follow().isHold }
                #expect(caller.document.text.contains("not a complete code"))
                #expect(try cluster.attempt("va_1").tries_left == 3)
            }
        }

        enum Departure: CaseIterable { case afterHold, connectionReset, relayedAsJSON }

        @Test(
            "digits reach the timeline though nobody sends them again",
            arguments: Departure.allCases
        )
        func hungUp(departure: Departure) throws {
            let timers = departure == .connectionReset ? LocalCluster.quickTimers : Self.timers
            try withCluster(timers: timers) { cluster in
                let caller = try dial(cluster)
                try strandAsFollower(cluster)
                switch departure {
                case .afterHold: #expect(try caller.press(LocalCluster.digits).isHold)
                case .connectionReset:
                    let connection = try caller.send("?step=1", ["Digits": LocalCluster.digits])
                    try eventually("the request waits") {
                        try cluster.hasMetric(#"verdict_queue_depth{queue="held"} 1"#, at: 3)
                    }
                    connection.resetWhenClosed()
                case .relayedAsJSON:
                    let body = #"{"call":"CA1","event":"digits","sequence":1,"digits":"482913"}"#
                    #expect(try cluster.report("va_1", body, at: 3).status == 503)
                }
                // Acknowledged once it is durable in the intake, behind the digits.
                try eventually("the digits are queued") {
                    try cluster.gauge("verdict_intake_records", at: 3) >= 1
                }
                #expect(try caller.hangUp().status == 200)
                try cluster.start(3)
                try restoreMajority(cluster)
                try eventually("the attempt is verified") {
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
                try caller.press(LocalCluster.digits)
                try eventually("the expiry has passed") {
                    let date = try #require(try caller.follow().headers.first("date"))
                    return try #require(InternetMessageDate.parse(date)) > expiry
                }
                try restoreMajority(cluster)
                let entry = try #require(try cluster.callbacks("va_1", count: 2).last)
                #expect(
                    entry.state_after == "expired" && entry.code == "right"
                        && entry.received_in_time == true
                )
            }
        }
    }
}
