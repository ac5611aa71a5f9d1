import FoundationEssentials
import Testing

extension ClusterTests {
    @Suite("benchmarks of the feed and the indexes")
    struct OutcomeBench {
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
                let fill = try cluster.command(["bench", "--state", filled, "--decided", "600"])
                #expect(fill.status == 0, "\(fill.errors)")
                let load = try cluster.command(["bench", "--state", filled])
                #expect(load.status == 0, "\(load.errors)")
                #expect(load.output.hasPrefix("600 attempts"), "\(load.output)")
                #expect(load.output.contains("µs per look-up"), "\(load.output)")
            }
        }
    }
}
