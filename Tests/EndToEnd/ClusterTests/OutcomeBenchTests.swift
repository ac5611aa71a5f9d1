@testable import TestSupport
import FoundationEssentials
import Testing

extension ClusterTests {
    @Suite("benchmarks of the feed and the indexes")
    struct OutcomeBench {
        @Test("the workload call plays whole verifications, and every response is right")
        func calls() throws {
            try withCluster { cluster in
                let run = try cluster.command([
                    "bench", "--workload", "call", "--connections", "3", "--warmup", "0",
                    "--seconds", "2", "--json", "--cluster", cluster.clusterFile,
                ])
                #expect(run.status == 0, "\(run)")
                #expect(run.output.contains(/"verifications":\{"count":[1-9]/), "\(run.output)")
                #expect(run.output.contains(/"read_back":\{"right":[1-9]/), "\(run.output)")
            }
        }

        @Test(
            "the feed benchmark reads what it decided, and the state benchmark finds what it stored"
        )
        func measures() throws {
            try withCluster { cluster in
                let feed = try cluster.command([
                    "bench", "--feed", "--attempts", "5", "--cluster", cluster.clusterFile,
                ])
                #expect(feed.status == 0, "\(feed.errors)")
                #expect(feed.output.contains("node 3, ms until"), "\(feed.output)")
                #expect(feed.output.contains("read 15 items"), "\(feed.output)")

                let evidence = try cluster.command([
                    "bench", "--evidence", "--attempts", "5", "--cluster", cluster.clusterFile,
                ])
                #expect(evidence.output.hasPrefix("5 files of 15 outcomes"), "\(evidence)")

                let filled = cluster.directory + "/filled"
                try FileManager.default.createDirectory(
                    atPath: filled,
                    withIntermediateDirectories: false
                )
                // The older half has expired.
                let filling = ["bench", "--state", filled, "--decided", "600", "--days", "800"]
                let fill = try cluster.command(filling)
                #expect(fill.status == 0, "\(fill.errors)")
                #expect(fill.output.contains("bytes of state per verification"), "\(fill.output)")
                #expect(try cluster.command(filling).errors.contains("is filled already"))
                let load = try cluster.command(["bench", "--state", filled])
                #expect(load.status == 0, "\(load.errors)")
                #expect(load.output.hasPrefix("600 attempts"), "\(load.output)")
                #expect(load.output.contains("µs per look-up"), "\(load.output)")
            }
        }
    }
}
