@testable import TestSupport
@testable import VirtualNodes
import API
import HTTP
import Providers
import Raft
import Replica
import Testing

extension VirtualCluster {
    fileprivate static let sharedOrigin = "https://ivr.example"

    fileprivate func start(editing change: (String) -> String) throws {
        for node in numbers { try edit(configuration(of: node), change) }
        for node in numbers { try start(node) }
        try awaitReady()
    }

    fileprivate func startBehindOneOrigin() throws {
        let origin = "public: '\(Self.sharedOrigin)'"
        try start {
            $0.replacing(/public: "[^"]*"/, with: origin)
                .replacing("{ node:", with: "{ \(origin), node:")
        }
    }

    /// The origins that `leader` gives a dial of `receiver`; a node's own origin is shown as its number.
    fileprivate func origins(of receiver: UInt32, at leader: Int) throws -> String {
        replicas.run(for: .seconds(3))
        let node = try #require(nodes[leader])
        let found = node.frontEnd.calls.origins(
            forDialOf: NodeID(receiver),
            node.process.replica,
            at: replicas.now
        )
        let (first, fallback) = try #require(found)
        return "\(first) \(fallback)".replacing("http://127.0.0.1:810", with: "")
    }

    /// Returns a call at node 1 that has been asked for its PIN.
    fileprivate func askForPIN() throws -> Phone {
        try configureChecker()
        try start(flows: "standing: { kind: 'code', checker: 'bank' }")
        try ask("va_1", flow: "standing")
        replicas.run(for: .seconds(1))
        let phone = Phone(self, "va_1")
        try phone.post()
        return phone
    }

    fileprivate func cutChecker(at cut: [Int]) throws {
        checker.service.faults = [.init(failure: .refused, nodes: cut)]
        // A failed check of another attempt lets the nodes find out.
        if let first = cut.first {
            try ask("other", flow: "standing")
            try Phone(self, "other", call: "CA0", at: first).post("?step=1", ["Digits": "482913"])
            _ = try checker.next()
        }
        replicas.run(for: .seconds(3))
    }
}

@Suite("a call outlives its region")
struct RegionTests {
    @Test("a dial falls back to another region, and names no node that is down or stopping")
    func fallbackRegion() throws {
        try withCluster(nodes: 5, starts: false) { cluster in
            try cluster.start {
                $0.replacing(/"r[12]"/, with: "'east'").replacing(/"r[34]"/, with: "'west'")
                    .replacing("{ node: 5,", with: "{ node: 5, public: false,")
                    .replacing("timers: {", with: "timers: { drain_ms: 60000,")
            }
            #expect(try cluster.origins(of: 2, at: 1) == "2 3")
            #expect(try cluster.origins(of: 4, at: 3) == "4 1")
            cluster.nodes[3]?.beginStopping()
            #expect(try cluster.origins(of: 3, at: 1) == "4 1")
            try cluster.edit(cluster.configuration(of: 4)) {
                $0.replacingFirst("flows: {", with: "placement: { lead: false }, flows: {")
            }
            try cluster.reload(4)
            #expect(try cluster.origins(of: 2, at: 1) == "2 1")
            cluster.kill(4)
            #expect(try cluster.origins(of: 4, at: 1) == "1 2")
        }
    }

    @Test("behind one origin a dial falls back to it, and a call without a majority gets no 503")
    func sharedOrigin() throws {
        try withCluster(starts: false) { cluster in
            let origin = VirtualCluster.sharedOrigin
            try cluster.startBehindOneOrigin()
            #expect(try cluster.origins(of: 2, at: 1) == "\(origin) \(origin)")
            try #require(try cluster.open("va_1", at: 1).status == 201)
            let phone = Phone(cluster, "va_1")
            phone.origin = origin
            try phone.post()
            cluster.healthOfDeadNodes = .unreachable
            for node in [2, 3] { cluster.kill(node) }
            try phone.press(VirtualCluster.digits)
            // The pauses outlast the 8 s after which a call with a fallback URL is refused.
            for _ in 1...3 {
                cluster.replicas.run(for: .seconds(4))
                try #require(try phone.follow().isHold)
            }
            for node in [2, 3] { try cluster.start(node) }
            try cluster.awaitReady()
            #expect(try phone.follow().passes)
        }
    }

    @Test("a refused connection moves the call to a node that reaches the checker")
    func refusedCheck() throws {
        try withCluster(starts: false) { cluster in
            let phone = try cluster.askForPIN()
            try phone.press("482913") {
                let question = try cluster.checker.next()
                try cluster.cutChecker(at: [1, 2])
                question.fail(.refused)
            }
            #expect(try phone.document.isHold && phone.follow().text.contains("<Gather"))
            #expect(try phone.node == 3 && cluster.attempt("va_1").tries_left == 3)
            #expect(
                try phone.press("482913") { try cluster.checker.next().answer(right: true) }.passes
            )
        }
    }

    @Test("a node that knows of its fault uses no check, and moves a new call before its prompt")
    func knownFault() throws {
        try withCluster(starts: false) { cluster in
            let phone = try cluster.askForPIN()
            let prompt = phone.document.body
            try cluster.cutChecker(at: [1])
            #expect(try phone.post().body == prompt, "a retry keeps its bytes")
            #expect(try phone.press("482913").isHold)
            let typed = try cluster.report(
                "va_1",
                #"{"event":"digits","digits":"482913"}"#,
                key: "a"
            )
            #expect(typed.status == 503)
            #expect(try cluster.get("/readyz", at: 1).text == "ready\ncannot reach a checker\n")

            let second = Phone(cluster, "va_1", call: "CA2")
            #expect(try second.post().isHold && second.follow().body == prompt && second.node == 2)
            try cluster.cutChecker(at: [])
            #expect(try cluster.get("/readyz", at: 1).text == "ready\n")
        }
    }

    @Test("the holds of a long outage do not end a call that can move to the checker")
    func afterManyHolds() throws {
        try withCluster(starts: false) { cluster in
            let phone = try cluster.askForPIN()
            try cluster.cutChecker(at: [1])
            #expect(try phone.post("?poll=0&held=40-1-0").isHold)
            #expect(try phone.follow().text.contains("<Gather") && phone.node != 1)
        }
    }

    @Test("if no node that takes calls reaches the checker, the call ends after its failed checks")
    func checkerDown() throws {
        try withCluster(starts: false) { cluster in
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacing("{ node: 3,", with: "{ node: 3, public: false,")
            }
            let phone = try cluster.askForPIN()
            try cluster.cutChecker(at: [1, 2])
            for _ in 1...4 { try phone.press("482913") }
            #expect(phone.document.text.contains("<Hangup/>"))
        }
    }
}
