@testable import TestSupport
@testable import VirtualNodes
import Configuration
import FoundationEssentials
import HTTP
import API
import TLS
import Testing

@Suite("the feed")
struct FeedTests {
    @Test("every node pages through the same items, both ways and from a time")
    func paging() throws {
        try withCluster { cluster in
            #expect(try cluster.feedPage().items.isEmpty)
            try cluster.addOutcomes(0..<5)
            let all = try cluster.feedPage()
            #expect(all.origin.wholeMatch(of: #/verdict/[^/]+/[0-9a-f]{16}/#) != nil)
            #expect(all.items.map(\.attempt) == (0..<5).map { "va_\($0)" })
            #expect(all.items.allSatisfy { $0.state == "verified" && $0.flow == "login" })
            let time = all.items[3].decided_at
            let later = all.items.filter { $0.decided_at >= time }.map(\.sequence)
            let cases: [(String, [Int])] = [
                ("after=1&limit=2", [2, 3]), ("after=4", []), ("order=desc&limit=2", [4, 3]),
                ("order=desc&before=2", [1, 0]), ("order=desc&before=0", []),
                ("since=\(time)", later), ("since=2999-01-01T00:00:00%2B01:00", []),
                ("after=4&wait=1", []),
            ]
            for node in cluster.numbers {
                #expect(try cluster.feedPage(at: node) == all)
                #expect(try cluster.gauge("verdict_feed_items", at: node) == 5)
                for (query, sequences) in cases {
                    let page = try cluster.feedPage("?\(query)", at: node)
                    #expect(page.sequences == sequences, "\(query)")
                }
            }
        }
    }

    @Test("waits end with an outcome from another node, or with their time")
    func waiting() throws {
        try withCluster { cluster in
            for id in ["va_0", "va_1"] { #expect(try cluster.open(id, at: 1).status == 201) }
            #expect(try cluster.get("/v1/attempts/va_9?wait=60", at: 2).status == 404)
            let open = try cluster.get("/v1/attempts/va_0?wait=1", at: 2)
            #expect(open.status == 200 && open.text.contains(#""state":"open""#))
            let waits = try ["/v1/feed?wait=60", "/v1/attempts/va_0?wait=60"].map {
                try cluster.startWaiting($0, at: 2)
            }
            let others = try [
                "/v1/feed?wait=60&since=2999-01-01T00:00:00Z", "/v1/attempts/va_1?wait=60",
            ].map { try cluster.startWaiting($0, at: 2) }
            try cluster.addOutcomes(0..<1)
            for wait in waits {
                let text = try #require(try wait.receive().response).text
                #expect(text.contains(#""attempt":"va_0""#) && text.contains("verified"))
            }
            #expect(try cluster.gauge("verdict_waiting_requests", at: 2) == 2)
            #expect(try cluster.get("/v1/attempts/va_0?wait=60", at: 2).status == 200)
            for other in others {
                other.finishSending()
                let response = try #require(try other.receive().response)
                #expect(response.status == 200 && !response.text.contains("verified"))
            }
        }
    }

    private static func sequences(in output: String) -> [Int] {
        output.split(separator: "\n").compactMap { Int($0.prefix(while: \.isNumber)) }
    }

}
