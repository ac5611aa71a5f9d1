@testable import TestSupport
@testable import VirtualNodes
import API
import HTTP
import Replica
import Testing
import Verification

@Suite("reads and opens in a large state")
struct LargeStateTests {
    @Test("the open attempts are listed newest first, also after decisions and a restart")
    func openAttempts() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            cluster.useDataFiles()
            try cluster.startAll()
            var open: [String] = []
            for number in 0..<900 {
                _ = try cluster.open("va_\(number)", at: 1)
                if (200..<600).contains(number) || number % 7 == 0 {
                    try cluster.cancel("va_\(number)")
                } else {
                    open.insert("va_\(number)", at: 0)
                }
            }
            #expect(try cluster.find("state=open", limit: 70) == open)
            try cluster.restart(afterSeconds: 0)
            try cluster.cancel(open.removeLast())
            #expect(try cluster.find("state=open", limit: 70) == open)
        }
    }

    @Test("a search that outlasts its wait limit says so, and does not blame the disk")
    func waitLimit() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            cluster.useDataFiles()
            try cluster.startAll()
            try cluster.addOutcomes(0..<30)
            try cluster.restart(afterSeconds: 0)
            let search = "/v1/attempts?subject=\(VirtualCluster.subject)"
            cluster.replicas.members[0].holdsLoads = true
            let limited = try cluster.get(search + "&hold_ms=200", at: 1)
            #expect(limited.problem?.detail.hasPrefix("the wait limit has passed") == true)
            #expect(try cluster.get(search, at: 1).text.contains("its disk is slow"))
            cluster.replicas.releaseReads(0)
            #expect(try cluster.get(search + "&hold_ms=2000", at: 1).status == 200)
        }
    }

    @Test("a flow for which the log has no room gets 507, and the others still open")
    func fullLog() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            cluster.limitFlows(to: 1)
            try cluster.startAll()
            #expect(try cluster.open("va_1", at: 1, body: #"{"flow":"app"}"#).status == 201)
            let refused = try cluster.open("va_2", at: 1, body: #"{"flow":"login"}"#)
            #expect(refused.status == 507 && refused.text.contains("too-many-flows"))
            let refusals = try #require(cluster.nodes[1]).frontEnd.metrics.refusals
            let counted = refusals.series(named: \.name).filter { $0.1 > 0 }.map { "\($0) \($1)" }
            #expect(counted == ["too_many_flows 1"])
            #expect(try cluster.open("va_3", at: 1, body: #"{"flow":"app"}"#).status == 201)
            let settings = try cluster.settings(of: 1)
            let names = try #require(
                cluster.replicas.look(0) { settings.flowsWithoutRoom(in: $0.machine) }
            )
            #expect(names.contains("login") && !names.contains("app"))
        }
    }
}
