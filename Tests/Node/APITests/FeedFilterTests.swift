@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing
import Verification

@Suite("the feed filters by what the summary groups by")
struct FeedFilterTests {
    /// Three dialled attempts on one day, and then twelve others on the next.
    private func withOutcomes(_ scenario: (VirtualCluster, _ firstDay: Substring) throws -> Void)
        throws
    {
        try withCluster(nodes: 1, starts: false) { cluster in
            let carrier = cluster.carrier(201, #"{"sid":"CA1"}"#)
            try cluster.configure([carrier])
            try cluster.startAll()
            for number in 0..<3 {
                _ = try cluster.dial("placed_\(number)", "+1500555000\(number)")
                try cluster.awaitDials(["placed"], of: "placed_\(number)", [carrier])
                try cluster.cancel("placed_\(number)")
            }
            let day = RFC3339.string(milliseconds: cluster.replicas.wall(0).milliseconds).prefix(10)
            try cluster.restart(afterSeconds: 86_400)
            try cluster.addOutcomes(0..<11)
            try cluster.ask("rare", flow: "app")
            try cluster.cancel("rare")
            try scenario(cluster, day)
        }
    }

    @Test("each value selects just the items that its group counts")
    func values() throws {
        try withOutcomes { cluster, day in
            let placed = ["placed_0", "placed_1", "placed_2"]
            let cases = [
                "country=%2B1": placed, "country=+1&carrier=c0&cause=cancelled": placed,
                "country=33": [],
                "day=\(day)": placed, "day=\(day)&order=desc&limit=2": ["placed_2", "placed_1"],
                "until=\(day)T23:59:59Z&after=0": ["placed_1", "placed_2"],
                "hour=1999-01-01T00:00:00Z": [],
                "flow=app": ["rare"], "state=cancelled&country=": ["rare"],
            ]
            for (query, expected) in cases {
                #expect(
                    try cluster.feedPage("?" + query).items.map(\.attempt) == expected,
                    "\(query)"
                )
            }
            let items = try cluster.get("/v1/feed", at: 1).text
            #expect(items.ranges(of: #""country":"+1","carrier":"c0""#).count == 3)
            let summary = try cluster.get("/v1/summary?flow=app", at: 1).text
            #expect(summary == #"{"groups":[{"count":1,"verified":0}]}"#)
        }
    }

    @Test(
        "a value that no item can have is refused",
        arguments: [
            "state=open", "cause=busy_", "country=FR", "day=2027-02-30",
            "until=2027-01-01T00:00:00Z&wait=1",
        ]
    )
    func refused(query: String) throws {
        try withCluster(nodes: 1) { cluster in
            let response = try cluster.get("/v1/feed?" + query, at: 1)
            #expect(
                response.status == 400
                    && response.text.contains(#""field":"\#(query.prefix { $0 != "=" })""#)
            )
        }
    }

    @Test("a waiting reader gets only an item that passes its filter")
    func waiting() throws {
        try withCluster(nodes: 1) { cluster in
            let reader = try cluster.startWaiting("/v1/feed?flow=app&wait=30")
            try cluster.addOutcomes(0..<6)
            try cluster.ask("rare", flow: "app")
            try cluster.cancel("rare")
            let page: FeedPageDocument = try cluster.decode(reader.answer())
            #expect(page.items.map(\.attempt) == ["rare"])
        }
    }
}
