@testable import TestSupport
import Raft
import Replica
import Requests
import Testing
import Verification

@Suite("queries read the feed and search, loading what they need")
struct QueryTests {
    private struct Unexpected: Error { var reply: QueryReply }

    /// Ten items, a second apart, none of them in memory.
    private func filled() throws -> Cluster {
        let cluster = try Cluster.withFeed(isPaged: true)
        try cluster.decide(0..<10, pause: .seconds(1))
        try #require(cluster.look(1) { $0.machine.unloadedFeedPage(0) != nil } == true)
        return cluster
    }

    private func range(
        after: UInt64? = nil,
        before: UInt64? = nil,
        since: LogTime? = nil,
        descending: Bool = false,
        limit: Int = 100
    ) -> Query {
        var range = FeedRange(after: after, limit: limit)
        (range.before, range.since, range.isDescending) = (before, since, descending)
        return .feed(range)
    }

    private func items(_ reply: QueryReply) throws -> [FeedItem] {
        guard case .feed(let items, _) = reply else { throw Unexpected(reply: reply) }
        return items
    }

    private func read(_ query: Query, _ cluster: Cluster) throws -> [UInt64] {
        try items(cluster.query(query)).map(\.sequence)
    }

    /// Each page of a search, by the attempts' IDs.
    private func pages(_ filter: AttemptFilter, _ cluster: Cluster) throws -> [[String]] {
        var pages: [[String]] = []
        var cursor: SearchCursor?
        repeat {
            let reply = try cluster.query(.attempts(filter, cursor: cursor, limit: 2))
            guard case .attempts(let views, let next) = reply else {
                throw Unexpected(reply: reply)
            }
            pages.append(views.map(\.attempt.text))
            cursor = next
        } while cursor != nil
        return pages
    }

    @Test("the feed is paged both ways and by time")
    func paging() throws {
        let cluster = try filled()
        let all = try items(cluster.query(range()))
        #expect(all.map(\.attempt.text) == (0..<10).map { "va_\($0)" })
        #expect(try read(range(after: 1, limit: 5), cluster) == [2, 3, 4, 5, 6])
        #expect(try read(range(after: 9), cluster) == [])
        #expect(try read(range(descending: true, limit: 5), cluster) == [9, 8, 7, 6, 5])
        #expect(try read(range(after: 1, before: 5, descending: true), cluster) == [4, 3, 2])
        for item in all {
            #expect(try read(range(since: item.decidedAt, limit: 1), cluster) == [item.sequence])
        }
        #expect(try read(range(since: LogTime(milliseconds: .max)), cluster) == [])
    }

    @Test("a start by time leaves out earlier items that arrive while pages are loaded")
    func growsMeanwhile() throws {
        let cluster = try filled()
        var isFirst = true
        let reply = try cluster.query(range(since: LogTime(milliseconds: .max), limit: 1)) {
            guard isFirst else { return }
            isFirst = false
            cluster.members[1].holdsLoads = true
            for number in 10..<12 {
                let open = Example.open("vb_\(number)", expiresIn: 0, subject: "user-\(number)")
                try cluster.perform(open, at: 0)
            }
            cluster.run(for: .milliseconds(300))
            try #require(cluster.look(1) { $0.machine.feed.count } == 12)
            cluster.releaseReads(1)
        }
        #expect(try items(reply).isEmpty)
    }

    @Test("a cursor beyond the end is refused")
    func beyondEnd() throws {
        let cluster = try filled()
        for query in [range(after: 10), range(before: 11)] {
            let reply = try cluster.query(query)
            guard case .beyondEnd(count: 10) = reply else { throw Unexpected(reply: reply) }
        }
    }

    @Test("a cursor before the oldest item is told where the feed starts")
    func forgotten() throws {
        let settings = RetentionSettings(retentionSeconds: 5, forgetAfterSeconds: 5)
        let cluster = try Cluster.withFeed(isPaged: true, retention: settings)
        try cluster.decide(0..<10, pause: .seconds(1))
        #expect(try read(range(), cluster) == [5, 6, 7, 8, 9])
        #expect(try read(range(after: 4), cluster) == [5, 6, 7, 8, 9])
        #expect(try read(range(descending: true), cluster) == [9, 8, 7, 6, 5])
        let reply = try cluster.query(range(after: 3))
        guard case .forgotten(oldest: 5) = reply else { throw Unexpected(reply: reply) }
    }

    @Test("without a quorum the feed is served, and a search is not")
    func cutOff() throws {
        let cluster = try filled()
        cluster.cutOff(1)
        #expect(try read(range(after: 7), cluster) == [8, 9])
        let reply = try cluster.query(.attempts(.open, cursor: nil, limit: 1))
        guard case .unavailable = reply else { throw Unexpected(reply: reply) }
    }

    @Test("searches are paged newest first, and a call leads to the newest open that names it")
    func searches() throws {
        let cluster = try Cluster.withFeed(isPaged: true)
        try cluster.decide(0..<3)
        try cluster.open(number: 3, subject: "bob", call: "CA1")
        try cluster.open(number: 4)
        try cluster.open(number: 5, subject: "bob")
        cluster.run(for: .seconds(1))
        #expect(try pages(.subject("ann"), cluster) == [["va_4", "va_2"], ["va_1", "va_0"]])
        #expect(try pages(.call("CA1"), cluster) == [["va_3", "va_2"], ["va_1", "va_0"]])
        #expect(try pages(.open, cluster) == [["va_5", "va_4"], ["va_3"]])
        #expect(try pages(.subject("eve"), cluster) == [[]])
        let reply = try cluster.query(.attemptOfCall("CA1"))
        guard case .attemptOfCall(let id) = reply else { throw Unexpected(reply: reply) }
        #expect(id?.text == "va_3")
    }
}
