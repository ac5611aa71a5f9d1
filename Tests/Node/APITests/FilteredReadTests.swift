@testable import TestSupport
@testable import VirtualNodes
import API
import HTTP
import Replica
import Requests
import Testing
import Verification

@Suite("reads and webhooks by flow")
struct FilteredReadTests {
    private struct Page: Decodable {
        var items: [FeedPageDocument.Item]
        var cursor: Int?

        var sequences: [Int] { items.map(\.sequence) }
    }

    private func withTeam(_ scenario: (VirtualCluster) throws -> Void) throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.configureWebhook("flows: ['app']")
            cluster.receiver.answer(200)
            try cluster.startWithClients()
            try scenario(cluster)
        }
    }

    /// Adds one outcome for each letter: `a` in the team's flow, and else in another.
    private func decide(_ letters: String, _ cluster: VirtualCluster) throws {
        for letter in letters {
            let attempt = "va_\(try cluster.gauge("verdict_feed_items", at: 1))"
            try cluster.ask(attempt, flow: letter == "a" ? "app" : "login")
            try cluster.cancel(attempt)
        }
    }

    private func page(_ query: String, _ cluster: VirtualCluster) throws -> Page {
        try cluster.decode(cluster.send(as: "shop", "GET", "/v1/feed?\(query)"))
    }

    @Test(
        "pages, searches, summaries and webhooks have the team's items, and the cursor passes the others"
    )
    func pages() throws {
        try withTeam { cluster in
            #expect(
                try page("", cluster).cursor == nil && page("order=desc", cluster).cursor == nil
            )
            try decide("-a--a-----a--", cluster)
            let cases: [(String, [Int], Int)] = [
                ("", [1, 4, 10], 12), ("limit=2", [1, 4], 4), ("after=4", [10], 12),
                ("after=10", [], 12),
                ("after=12", [], 12), ("order=desc", [10, 4, 1], 0),
                ("order=desc&limit=2", [10, 4], 4),
                ("order=desc&before=4", [1], 0),
            ]
            for (query, sequences, cursor) in cases {
                let page = try page(query, cluster)
                #expect(page.sequences == sequences && page.cursor == cursor, "\(query)")
            }
            // The same first item, last item and cursor as the team's last page.
            _ = try page("limit=2", cluster)
            let all: Page = try cluster.decode(cluster.get("/v1/feed?after=0&limit=4", at: 1))
            #expect(all.sequences == [1, 2, 3, 4] && all.cursor == 4)

            let found = try cluster.send(as: "shop", "GET", "/v1/attempts?subject=ann&limit=2").text
            #expect(found.matches(of: /va_\d+/).map(\.0) == ["va_10", "va_4"])
            let next = try #require(found.firstMatch(of: /"next":"(\w+)"/)).1
            let rest = try cluster.send(
                as: "shop",
                "GET",
                "/v1/attempts?subject=ann&cursor=\(next)"
            ).text
            #expect(rest.matches(of: /va_\d+/).map(\.0) == ["va_1"])
            #expect(try cluster.send(as: "shop", "GET", "/v1/summary").text.contains(#""count":3"#))
            cluster.replicas.run(for: .seconds(1))
            let sent = cluster.receiver.exchanges.compactMap { $0.text.firstMatch(of: /va_\d+/)?.0 }
            #expect(sent == ["va_1", "va_4", "va_10"])
        }
    }

    @Test("a read ends at its bound, however many items of other flows follow")
    func bound() throws {
        try withTeam { cluster in
            try decide("----------a", cluster)
            var range = FeedRange(limit: 100)
            (range.flows, range.scanLimit) = (FlowFilter(["app"]), 3)
            var handler = QueryHandler(.feed(range), context: 1 << 50, isCurrent: true)
            let process = try #require(cluster.nodes[1]).process
            guard
                case .feed(let items, let next)? = handler.start(
                    &process.replica,
                    at: cluster.replicas.now
                )
            else { throw TestFailure(description: "the read goes on") }
            #expect(items.isEmpty && next == 3)
        }
    }

    @Test(
        "a client may ask for a stream among other types, in any case and with parameters",
        arguments: [
            "application/json, Text/Event-Stream; q=0.9", "text/event-stream;charset=utf-8",
        ]
    )
    func acceptedTypes(accept: String) throws {
        try withTeam { cluster in
            let (token, node) = (VirtualCluster.token(of: "shop"), try #require(cluster.nodes[1]))
            let stream = try cluster.connect(1)
            try stream.send(
                Wire.request("GET", "/v1/feed", token: token, headers: [("Accept", accept)])
            )
            cluster.replicas.run(for: .milliseconds(100))
            #expect(node.sockets.streams.values.count == 1)
        }
    }

    @Test("a waiting reader and a stream get only the team's items, and sleep through the others")
    func waiting() throws {
        try withTeam { cluster in
            let (token, node) = (VirtualCluster.token(of: "shop"), try #require(cluster.nodes[1]))
            let poll = try #require(
                try cluster.startWaiting("/v1/feed?wait=60", token: token) as? VirtualConnection
            )
            let stream = try cluster.connect(1)
            try stream.send(
                Wire.request(
                    "GET",
                    "/v1/feed",
                    token: token,
                    headers: [("Accept", "text/event-stream")]
                )
            )
            cluster.replicas.run(for: .milliseconds(100))
            let before = node.wokenReaders
            try decide("---", cluster)
            #expect(node.wokenReaders == before)
            try decide("---", cluster)
            cluster.replicas.run(for: .seconds(6))
            #expect(poll.takeResponse() == nil)
            #expect(
                node.sockets.streams.values.first?.text.hasSuffix(": keep-alive\nid: 5\n\n") == true
            )
            try decide("a", cluster)
            let page: Page = try cluster.decode(poll.answer())
            #expect(page.sequences == [6] && page.cursor == 6)
            #expect(
                node.sockets.streams.values.first?.text.matches(of: /va_\d+/).map(\.0) == ["va_6"]
            )
        }
    }

    @Test("a waiting reader follows a reload that gives it another flow")
    func widened() throws {
        try withTeam { cluster in
            let token = VirtualCluster.token(of: "shop")
            let poll = try #require(
                try cluster.startWaiting("/v1/feed?wait=60", token: token) as? VirtualConnection
            )
            try cluster.edit(cluster.secretsFile) {
                $0.replacing("flows: ['app']", with: "flows: ['app', 'login']")
            }
            try cluster.reload(1)
            cluster.replicas.run(for: .seconds(1))
            #expect(poll.takeResponse() == nil)
            try decide("-", cluster)
            cluster.replicas.run(for: .milliseconds(200))
            let page: Page = try cluster.decode(try #require(poll.takeResponse()))
            #expect(page.sequences == [0])
        }
    }

    @Test("a webhook's retries end when it loses their flow")
    func retries() throws {
        try withTeam { cluster in
            cluster.receiver.answer(500)
            try decide("a", cluster)
            cluster.replicas.run(for: .seconds(2))
            try cluster.edit(cluster.configuration(of: 1)) {
                $0.replacing("flows: ['app']", with: "flows: ['otp']")
            }
            let sent = cluster.receiver.exchanges.count
            try cluster.startAll()
            cluster.replicas.run(for: .seconds(120))
            #expect(sent > 0 && cluster.receiver.exchanges.count == sent)
        }
    }
}
