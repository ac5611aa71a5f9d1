@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Raft
import Testing

extension VirtualCluster {
    fileprivate func lockAnn() throws {
        let attempt = "va_\(replicas.now.nanoseconds)"
        try begin(attempt, flow: "strict", #""subject":"ann","#)
        try report(attempt, #"{"event":"digits","digits":"000001"}"#, key: "k")
        try #require(try subject("ann").locked)
    }

    fileprivate func unlockRequest(key: String?) -> String {
        let headers = key.map { [("Idempotency-Key", $0)] } ?? []
        let token = document.tokens.operate
        return Wire.request("POST", "/v1/subjects/ann/unlock", token: token, headers: headers)
    }

    /// Returns whether the response shows the subject as unlocked.
    fileprivate func unlockAnn(key: String?, at node: Int = 1) throws -> Bool {
        let connection = try connect(node)
        try connection.send(unlockRequest(key: key))
        let response = try connection.answer()
        try #require(response.status == 200, "\(response.text)")
        return response.text.contains(#""locked":false"#)
    }
}

@Suite("the idempotency key of an unlock")
struct UnlockKeyTests {
    private let flows = "strict: { kind: 'code', require_subject: true, max_failures: 1 }"

    @Test("keeps a delayed unlock from ending a newer lock, which any other unlock ends")
    func delayed() throws {
        try withCluster(starts: false) { cluster in
            try cluster.start(flows: flows)
            try cluster.lockAnn()
            #expect(try cluster.unlockAnn(key: "first"))
            #expect(try cluster.unlockAnn(key: "first", at: 2))
            #expect(try !cluster.log(2).contains("subject unlocked"))
            for other in [nil, nil, "second", "undefined", "undefined", "", "", "a b", "é"] {
                try cluster.lockAnn()
                #expect(try !cluster.unlockAnn(key: "first", at: 3))
                #expect(try cluster.unlockAnn(key: other))
            }
            #expect(try !cluster.log(3).contains("subject unlocked"))
        }
    }

    @Test("is among the last eight, also after a restart from the data files")
    func remembered() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            cluster.useDataFiles()
            try cluster.start(flows: flows)
            try cluster.lockAnn()
            for number in 0..<9 { #expect(try cluster.unlockAnn(key: "k\(number)")) }
            try cluster.lockAnn()
            try cluster.addOutcomes(100..<115)
            try cluster.startAll()
            #expect(try !cluster.unlockAnn(key: "k1"))
            #expect(try cluster.unlockAnn(key: "k0"))
        }
    }

    @Test("is ignored before the upgrade's finish")
    func beforeFinish() throws {
        try withCluster(starts: false) { cluster in
            try cluster.startBeforeFinish(flows: flows)
            for _ in 0..<2 {
                try cluster.lockAnn()
                #expect(try cluster.unlockAnn(key: "same"))
            }
        }
    }
}
