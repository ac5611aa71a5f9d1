@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Replica
import Testing
import Verification

extension VirtualCluster {
    fileprivate func openBytes(at node: Int = 1) -> Int? {
        replicas.look(node - 1) { $0.machine.memoryUse.openBytes }
    }

    /// Opens `va_0`, `va_1` and so on at node 1; returns how many fitted.
    fileprivate func fill() throws -> Int {
        try #require(
            (0..<1000).first { try open("va_\($0)", at: 1, body: Self.openBody).status == 507 }
        )
    }
}

@Suite("the memory of open attempts")
struct OpenMemoryTests {
    private let digits = #"{"event":"digits","call":"c","sequence":1,"digits":"482913"}"#

    private func cluster(bytes: Int = 60_000, margin: Int = 1 << 28) throws -> VirtualCluster {
        let cluster = try VirtualCluster(nodes: 3, timers: "")
        cluster.limitOpenMemory(to: bytes, margin: margin)
        try cluster.startAll()
        return cluster
    }

    @Test("refuses a new attempt at every node, and records nothing of it")
    func refuses() throws {
        let cluster = try cluster()
        #expect(try (5..<20).contains(cluster.fill()))
        cluster.replicas.expectEqualStates()
        for node in 1...3 {
            let response = try cluster.open("va_new", at: node, body: VirtualCluster.openBody)
            #expect(response.status == 507 && response.text.contains("too-many-attempts"))
            #expect(response.problem?.detail.contains("state.open_mib") == true)
            #expect(try cluster.get("/v1/attempts/va_new", at: node).status == 404)
        }
    }

    @Test("still answers repeated opens, takes callbacks, and has room after a decision")
    func goesOn() throws {
        let cluster = try cluster()
        let count = try cluster.fill()
        #expect(try cluster.open("va_0", at: 2, body: VirtualCluster.openBody).status == 200)
        #expect(try cluster.open("va_0", at: 2, body: #"{"flow":"app"}"#).status == 409)
        for number in 0..<count {
            let answered = try cluster.report("va_\(number)", #"{"event":"answered","call":"c"}"#)
            #expect(answered.status == 200)
        }
        for number in 0..<count { try cluster.report("va_\(number)", digits) }
        #expect(try cluster.attempt("va_0").state == "verified")
        #expect(cluster.openBytes() == 0)
        try cluster.begin("va_new")
    }

    @Test("does not refuse an attempt that a node has not heard of yet")
    func catchesUp() throws {
        let cluster = try VirtualCluster(nodes: 3, timers: "")
        try cluster.startAll()
        let leader = try cluster.leader()
        let follower = leader % 3 + 1
        try cluster.begin("va_0", at: leader)
        cluster.kill(follower)
        cluster.limitOpenMemory(to: 1)
        try cluster.start(follower)
        cluster.replicas.run(for: .seconds(3))
        #expect(try cluster.open("va_x", at: follower, body: VirtualCluster.openBody).status == 507)
        cluster.replicas.cut(from: leader - 1, to: follower - 1)
        #expect(try cluster.open("va_1", at: leader, body: VirtualCluster.openBody).status == 201)
        let repeated = try cluster.open("va_1", at: follower, body: VirtualCluster.openBody)
        #expect([200, 503].contains(repeated.status))
    }

    @Test("is counted again after a restart, and given back by expiry")
    func restart() throws {
        let cluster = try VirtualCluster(nodes: 1, timers: "")
        cluster.useDataFiles()
        try cluster.startAll()
        for number in 0..<25 {
            try cluster.begin("va_\(number)", #""expires_in":60,"#)
            try cluster.report("va_\(number)", #"{"event":"answered","call":"c"}"#)
        }
        let before = try #require(cluster.openBytes())
        #expect(before > 25 * 5000)
        cluster.kill(1)
        try cluster.startAll()
        #expect(cluster.openBytes() == before)
        cluster.replicas.run(for: .seconds(61))
        #expect(cluster.openBytes() == 0)
    }

    @Test(
        "refuses a flooded attempt's callbacks beyond a margin, but no usual call, retry or outcome"
    )
    func margin() throws {
        let cluster = try cluster(margin: 8000)
        _ = try cluster.fill()
        try cluster.report("va_3", digits)
        func answered(_ number: Int) throws -> Int {
            let body = #"{"event":"answered","call":"c","sequence":\#(number)}"#
            return try cluster.report("va_0", body, key: "k\(number)").status
        }
        let taken = try #require((0..<100).first { try answered($0) == 507 })
        #expect(taken >= 16)
        #expect(try answered(0) == 200)
        #expect(try cluster.report("va_3", #"{"event":"ended","call":"c"}"#).status == 200)
        #expect(try cluster.report("va_1", #"{"event":"answered","call":"c"}"#).status == 200)
        #expect(try cluster.report("va_2", #"{"event":"ended","call":"c"}"#).status == 200)
        #expect(try cluster.report("va_1", digits).status == 200)
        #expect(try cluster.attempt("va_1").state == "verified")
        _ = try #require((taken..<200).first { try answered($0) == 507 })
        // The right code is refused like a wrong one, or the refusal would be a free guess.
        #expect(try cluster.report("va_0", digits).status == 507)
        let outcome = #"{"event":"outcome","outcome":"rejected"}"#
        #expect(try cluster.report("va_0", outcome, key: "k0").status == 507)
        #expect(try cluster.report("va_0", outcome).status == 200)
    }

    @Test("takes callbacks when a lowered limit is far below what is open")
    func lowered() throws {
        let cluster = try VirtualCluster(nodes: 1, timers: "")
        try cluster.startAll()
        for number in 0..<30 {
            try cluster.begin("va_\(number)")
            try cluster.report("va_\(number)", #"{"event":"answered","call":"c"}"#)
        }
        cluster.kill(1)
        cluster.limitOpenMemory(to: 1000, margin: 8000)
        try cluster.startAll()
        #expect(try cluster.report("va_0", digits).status == 200)
    }
}
