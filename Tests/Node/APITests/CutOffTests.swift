@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Raft
import Testing
import Verification

extension VirtualCluster {
    /// The wall clock, after enough time has passed that no outcome has this millisecond.
    fileprivate func markTime() -> String {
        replicas.run(for: .milliseconds(20))
        defer { replicas.run(for: .milliseconds(20)) }
        return RFC3339.string(milliseconds: replicas.wall(0).milliseconds)
    }

    fileprivate func stream(_ target: String, at node: Int) throws -> any TestConnection {
        let connection = try connect(node)
        let headers = [("Accept", "text/event-stream")]
        try connection.send(
            Wire.request("GET", target, token: document.tokens.read, headers: headers)
        )
        return connection
    }
}

@Suite("a node that is cut off")
struct CutOffTests {
    /// Has production's timers, and has run for longer than a request is held.
    private func runningCluster() throws -> VirtualCluster {
        let cluster = try VirtualCluster(nodes: 3, timers: "")
        cluster.replicas.latency = .milliseconds(40)
        try cluster.startAll()
        cluster.replicas.run(for: .seconds(10))
        return cluster
    }

    @Test("ends the requests that wait when it learns of the cut", arguments: [true, false])
    func waitingRequests(leads: Bool) throws {
        let cluster = try runningCluster()
        let node = try leads ? cluster.leader() : cluster.leader() % 3 + 1
        try cluster.begin("va_1", at: node)
        var connections = try ["/v1/feed?wait=30", "/v1/attempts/va_1?wait=30"].map {
            try cluster.startWaiting($0, at: node)
        }
        cluster.isolate(node)
        let start = cluster.replicas.now
        connections.append(try cluster.connect(node))
        let token = cluster.document.tokens.ingest
        try connections[2].send(
            Wire.request("PUT", "/v1/attempts/va_2", token: token, body: VirtualCluster.openBody)
        )
        for connection in connections { #expect(try connection.answer().status == 503) }
        #expect(cluster.replicas.now < start.advanced(by: .seconds(3)))
    }

    @Test("still queues the digits that it refuses")
    func queuesDigits() throws {
        let cluster = try runningCluster()
        try cluster.begin("va_1")
        cluster.isolate(1)
        cluster.replicas.run(for: .seconds(5))
        let digits = #"{"event":"digits","call":"c","sequence":1,"digits":"482913"}"#
        #expect(try cluster.report("va_1", digits).status == 503)
        cluster.endIsolation(of: 1)
        try eventually("the digits count", on: cluster.clock) {
            try cluster.attempt("va_1", at: 2).state == "verified"
        }
    }

    @Test("answers a period only if it has all of it")
    func periods() throws {
        let cluster = try runningCluster()
        try cluster.addOutcomes(0..<1)
        let before = cluster.markTime()
        try cluster.addOutcomes(1..<2)
        cluster.isolate(1)
        try cluster.addOutcomes(2..<4, at: 2)
        let during = cluster.markTime()
        cluster.replicas.run(for: .seconds(5))

        #expect(try cluster.feedPage("?until=\(before)").items.map(\.attempt) == ["va_0"])
        #expect(try cluster.feedPage("?until=\(before)&order=desc").items.count == 1)
        #expect(try cluster.feedPage("?since=\(before)").items.map(\.attempt) == ["va_1"])
        #expect(try cluster.feedPage("?until=\(during)&limit=2").items.count == 2)
        #expect(try cluster.get("/v1/alerts?until=\(before)", at: 1).status == 200)
        for target in ["feed?until=", "alerts?until=", "feed?order=desc&until=", "feed?since="] {
            #expect(try cluster.get("/v1/\(target)\(during)", at: 1).status == 503, "\(target)")
        }
        // No entry has followed that time, so only the quorum tells that the period is complete.
        #expect(try cluster.feedPage("?until=\(cluster.markTime())", at: 2).items.count == 4)
        #expect(try cluster.feedPage("?since=\(cluster.markTime())", at: 2).items.isEmpty)
    }

    @Test(
        "does not take a period for whole that has ended only while it was being read",
        arguments: [2, 4, 6]
    )
    func periodEndsDuringScan(afterLoads loads: Int) throws {
        let cluster = try VirtualCluster(nodes: 3, timers: "")
        let replicas = cluster.replicas
        cluster.useDataFiles()
        try cluster.startAll()
        try cluster.addOutcomes(0..<300)
        try cluster.restart(afterSeconds: 0)
        for attempt in ["va_within", "va_after"] { try cluster.begin(attempt) }
        let until = RFC3339.string(milliseconds: replicas.wall(0).milliseconds + 1000)
        let query = "?order=desc&limit=1000&until=\(until)"
        let reader = try cluster.connect(1)
        replicas.members[0].holdsLoads = true
        try reader.send(
            Wire.request("GET", "/v1/feed" + query, token: cluster.document.tokens.read)
        )
        for _ in 0..<loads {
            replicas.run(for: .milliseconds(20))
            replicas.releaseReads(0)
            replicas.members[0].holdsLoads = true
        }
        try cluster.cancel("va_within")
        replicas.run(for: .seconds(1))
        try cluster.cancel("va_after")
        replicas.releaseReads(0)
        let page: FeedPageDocument = try cluster.decode(reader.answer())
        #expect(page.items.first?.attempt == "va_within" && page.items.count == 301)
    }

    @Test("begins a stream, and ends it without a cursor that it cannot vouch for")
    func newStream() throws {
        let cluster = try runningCluster()
        try cluster.addOutcomes(0..<1)
        cluster.isolate(1)
        cluster.replicas.run(for: .seconds(5))
        for query in ["after=0", "flow=login&since=\(cluster.markTime())"] {
            let start = cluster.replicas.now
            let response = try cluster.stream("/v1/feed?\(query)", at: 1).answer()
            #expect(response.status == 200 && !response.text.contains("id:"))
            #expect(cluster.replicas.now < start.advanced(by: .milliseconds(300)))
        }
    }

    @Test("is like any node in that a filtered stream gets no cursor before its start")
    func cursorBeforeStart() throws {
        let cluster = try runningCluster()
        let start = RFC3339.string(milliseconds: cluster.replicas.wall(0).milliseconds + 20_000)
        _ = try cluster.stream("/v1/feed?flow=app&since=\(start)", at: 1)
        let text = { cluster.nodes[1]?.sockets.streams.values.first?.text ?? "" }
        try cluster.addOutcomes(0..<1)
        cluster.replicas.run(for: .seconds(20))
        #expect(text().contains("keep-alive") && !text().contains("id:"))
        try cluster.addOutcomes(1..<2)
        cluster.replicas.run(for: .seconds(6))
        #expect(text().hasSuffix("id: 1\n\n"))
    }

    @Test("serves waiting readers again once the cut has ended")
    func healed() throws {
        let cluster = try runningCluster()
        cluster.isolate(1)
        cluster.replicas.run(for: .seconds(5))
        cluster.endIsolation(of: 1)
        try cluster.awaitReady()
        let poll = try cluster.startWaiting("/v1/feed?wait=30")
        try cluster.addOutcomes(0..<1)
        #expect(try poll.answer().text.contains("va_0"))
    }

    @Test(
        "is not what a node takes itself for in an election or a restart",
        arguments: Interruption.allCases,
        [(2, 1.0), (110, 0.0), (110, 1.0)]
    )
    func interruption(_ event: Interruption, setting: (milliseconds: Int, severity: Double)) throws
    {
        let latency = Duration.milliseconds(setting.milliseconds)
        let response = try event.play(latency: latency, severity: setting.severity)
        #expect(response.status == 201, "\(response.text)")
    }
}
