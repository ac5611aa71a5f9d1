@testable import TestSupport
import HTTP
import Testing

extension ClusterTests {
    @Suite("memory that was freed")
    struct FreedMemory {
        /// Has glibc overwrite what is freed, which it does not for what goes to a thread's cache.
        ///
        /// Otherwise a pointer that C keeps for too long finds its bytes nearly always.
        private static let overwriting = [
            "GLIBC_TUNABLES": "glibc.malloc.perturb=165:glibc.malloc.tcache_count=0"
        ]

        @Test("is not read: nodes in which it is overwritten decide, are copied and start again")
        func isNotRead() throws {
            try withCluster(starts: false) { cluster in
                for node in cluster.numbers { try cluster.start(node, variables: Self.overwriting) }
                try cluster.awaitReady()
                #expect(try cluster.open("va_1", at: 1).status == 201)
                let first = try cluster.twilio(.gathered(LocalCluster.digits), of: "va_1", at: 2)
                #expect(first.disposition == "accepted")

                let to = ["--to", cluster.directory + "/backup", "--cluster", cluster.clusterFile]
                let made = try cluster.command(["backup", "--node", "2"] + to)
                #expect(made.status == 0, "\(made.errors)")

                try cluster.start(2, variables: Self.overwriting)
                try cluster.awaitReady()
                let again = try cluster.twilio(.gathered(LocalCluster.digits), of: "va_1", at: 2)
                #expect(again.body == first.body)
            }
        }
    }
}
