@testable import TestSupport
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

        private func restoreMajority(_ cluster: LocalCluster) throws {
            for node in [1, 2] { try cluster.start(node) }
            try cluster.awaitReady()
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

    }
}
