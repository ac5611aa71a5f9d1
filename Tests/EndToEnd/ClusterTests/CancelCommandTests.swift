@testable import TestSupport
import Testing

extension ClusterTests.CommandRuns {
    @Test("attempt cancel succeeds only if the attempt ends as cancelled")
    func cancel() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("open")
            try cluster.addOutcomes(0..<1)
            let cases: [([String], Int32, String)] = [
                (["open"], 0, "cancelled"), (["open"], 0, "cancelled"),
                (["va_0"], 1, "is verified"),
                (["none"], 1, "404"), (["open", "--token", "x"], 2, "from the cluster file"),
            ]
            for (words, status, text) in cases {
                let run = try cluster.command(
                    ["attempt", "cancel", "--cluster", cluster.clusterFile] + words
                )
                #expect(run.status == status && (run.output + run.errors).contains(text), "\(run)")
            }
            #expect(try cluster.attempt("open").state == "cancelled")
        }
    }
}
