@testable import TestSupport
import Digest
import FoundationEssentials
import Glibc
import HTTP
import Testing

extension ClusterTests {
    @Suite("only the call that passed gets through")
    struct VerifiedCall {
        @Test("a waiting call is reminded, and leaves a stopping node for another one")
        func waiting() throws {
            try withCluster(timers: LocalCluster.quickTimers + ", request_hold_ms: 1100") {
                cluster in
                try cluster.begin("va_1", flow: "app")
                let caller = Phone(cluster, "va_1", at: 2)
                #expect(try caller.post().text.contains("Please confirm"))
                let documents = try (1...3).map { _ in try caller.follow().text }
                #expect(documents.map { $0.contains("still waiting") } == [false, false, true])
                #expect(documents.allSatisfy { !$0.contains("<Pause") })

                let poll = try caller.send("?poll=4")
                #expect(try cluster.attempt("va_1", at: 2).state == "open")
                try cluster.signal(2, SIGTERM)
                let next = try #require(try poll.receive().response?.redirect)
                #expect(
                    try [1, 3].contains { next.hasPrefix(try cluster.member($0).public + "/") },
                    "\(next)"
                )
            }
        }

    }
}
