@testable import TestSupport
@testable import VirtualNodes
import FoundationEssentials
import HTTP
import Testing

@Suite("erasure")
struct ErasureTests {
    private static let ada = #""subject":"lovelace","#
    @Test("an erasure needs the scope operate, and decided attempts")
    func refused() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            // A client that is limited to flows cannot have the scope `operate`.
            try cluster.add(clients: ["desk": "scopes: ['read'], flows: ['login']"])
            try cluster.start(1)
            try cluster.awaitReady()
            for attempt in ["va_1", "va_2"] { try cluster.begin(attempt, Self.ada) }
            try cluster.cancel("va_1")
            let tokens = cluster.document.tokens
            for path in ["subjects/lovelace", "attempts/va_1"] {
                for token in [tokens.read, tokens.ingest, VirtualCluster.token(of: "desk")] {
                    #expect(try cluster.erase(path, token: token).status == 403)
                }
                #expect(try cluster.erase(path, token: "unknown").status == 401)
            }
            for path in ["subjects/lovelace", "attempts/va_2"] {
                let response = try cluster.erase(path)
                #expect(response.status == 409 && response.problem?.name == "attempt-open")
            }
            #expect(try cluster.erase("attempts/va_3").status == 404)
            #expect(try cluster.erase("subjects/%ff").problem?.field == "subject")
            #expect(try cluster.erase("subjects/nobody").text == #"{"erased":0}"#)
            #expect(try !cluster.isErased("va_1"))
        }
    }

}
