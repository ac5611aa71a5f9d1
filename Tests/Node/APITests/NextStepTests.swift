@testable import TestSupport
@testable import VirtualNodes
import Configuration
import HTTP
import Testing
import Verification

@Suite("responses that name the next step")
struct NextStepTests {
    @Test("an unknown member gets the list, and an unknown route names the health check")
    func unknownNames() throws {
        try withCluster(nodes: 1) { cluster in
            let open = try cluster.open("a", at: 1, body: #"{"flow":"login","to":"+12025550101"}"#)
            #expect(open.status == 400 && open.text.contains(/the fields are flow, .*dial/))
            #expect(try cluster.get("/health", at: 1).text.contains("/readyz"))
        }
    }

    @Test("the timeline says that digits had no code to compare", arguments: [false, true])
    func noCode(hasCode: Bool) throws {
        try withCluster(nodes: 1) { cluster in
            if hasCode { try cluster.begin("a") } else { try cluster.ask("a", flow: "login") }
            try cluster.guess("123456", "a")
            let timeline = try cluster.timelineResponse("a", at: 1).text
            #expect(timeline.contains("no code to compare") != hasCode, "\(timeline)")
        }
    }
}
