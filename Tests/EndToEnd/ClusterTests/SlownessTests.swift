@testable import TestSupport
import Glibc
import HTTP
import Testing

extension ClusterTests {
    @Suite("slow disks and busy readers")
    struct Slowness {
        @Test(
            "with a slow disk and the default timers, a call is verified after the leader is killed"
        )
        func slowDisk() throws {
            try unlessNotHere {
                try withCluster(timers: "", starts: false) { cluster in
                    let disks = try FaultyDisk(in: cluster.directory)
                    for node in cluster.numbers {
                        try cluster.start(node, variables: disks.variables(for: node))
                    }
                    try cluster.awaitReady()
                    for node in cluster.numbers {
                        try cluster.awaitLog("election timeout", at: node)
                    }
                    let leader = try cluster.leader()
                    let slow = leader == 1 ? 2 : 1
                    #expect(try cluster.open("va_1", at: slow).status == 201)
                    let caller = Phone(cluster, "va_1", at: slow)
                    #expect(try caller.post().text.contains("<Gather"))

                    try disks.throttle(slow)
                    cluster.kill(leader)
                    try caller.press(LocalCluster.digits)
                    try eventually("the call passes") {
                        try caller.document.passes || caller.follow().passes
                    }
                    let status = try cluster.command("status", "--cluster", cluster.clusterFile)
                    #expect(
                        status.status == 0 && status.output.contains("node \(slow) has a slow disk")
                    )
                }
            }
        }

        @Test("a call overtakes queued searches, and every search is answered")
        func searches() throws {
            try withCluster { cluster in
                let leader = try cluster.leader()
                for number in 0..<1000 { _ = try cluster.open("va_\(number)", at: leader) }
                let search = "/v1/attempts?state=open&limit=1000"
                let request = Wire.request("GET", search, token: cluster.document.tokens.read)
                let searchers = try (0..<400).map { _ in
                    try Connection(port: cluster.httpPort(leader))
                }
                for searcher in searchers { try searcher.send(request) }
                try eventually("searches queue") {
                    try cluster.gauge("verdict_queued_reads", at: leader) > 0
                }
                let key = try cluster.twilio(
                    .gathered(LocalCluster.digits),
                    of: "va_999",
                    at: leader
                )
                #expect(key.disposition == "accepted")

                let pages = try searchers.map { try $0.answer() }
                #expect(pages.allSatisfy { $0.status == 200 })
                // A search that was sent before the call and ran after it has one attempt less.
                #expect(try pages.last?.body == cluster.get(search, at: leader).body)

                for searcher in searchers { try searcher.send(request) }
                try eventually("searches queue again") {
                    try cluster.gauge("verdict_queued_reads", at: leader) > 0
                }
                try cluster.signal(leader, SIGTERM)
                let statuses = Set(try searchers.map { try $0.answer().status })
                #expect(
                    statuses.subtracting([200]) == [503],
                    "a stopping node refuses what is queued"
                )
            }
        }
    }
}
