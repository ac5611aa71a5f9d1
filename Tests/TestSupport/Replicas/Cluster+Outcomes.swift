import Raft
import Replica
import Requests
import Testing
import Verification

extension Cluster {
    /// With the endpoint "crm" and `page` items in a page; `isPaged` keeps nothing in memory.
    static func withFeed(isPaged: Bool, page: UInt64 = 3, retention: RetentionSettings? = nil)
        throws -> Cluster
    {
        let cluster = try Cluster(hasDirectories: true) {
            $0.limits.feedPage = page
            $0.state.feedOrigin = 77
            $0.state.webhooks = ["crm"]
            $0.state.retention = retention
            guard isPaged else { return }
            $0.state.checkpointBytes = 1
            $0.state.cacheBytes = 0
        }
        try cluster.elect(0)
        let isReady = cluster.run(atMost: .seconds(10)) {
            (0..<3).allSatisfy { node in cluster.look(node) { $0.machine.webhooks.count } == 1 }
        }
        try #require(isReady)
        return cluster
    }

    func open(number: Int, subject: String = "ann", call: String? = nil) throws {
        guard case .open(var open) = Example.open("va_\(number)", subject: subject) else { return }
        open.call = call
        try perform(.open(open), definition: Example.flow, at: leader ?? 0)
    }

    /// Opens and decides attempts, `pause` apart.
    func decide(_ numbers: Range<Int>, isVerified: Bool = true, pause: Duration = .zero) throws {
        for number in numbers {
            try open(number: number)
            let callback = Example.callback(
                "va_\(number)",
                isVerified ? .digits : .cancel,
                digits: isVerified ? Example.right : nil
            )
            try perform(.callback(callback), at: leader ?? 0)
            run(for: pause)
        }
    }

    /// Opens and verifies an attempt that shares no subject or call, so its entries need no older record.
    func verifyUnrelated(_ attempt: String, at node: Int = 0) throws {
        try open(attempt, at: node, subject: "of-\(attempt)")
        var digits = Example.callback(attempt, .digits, digits: Example.right)
        digits.call = "CA-\(attempt)"
        try perform(.callback(digits), at: node)
    }

    /// Runs a query as the server does; `meanwhile` is called whenever it waits.
    func query(_ query: Query, at node: Int = 1, meanwhile: () throws -> Void = {}) throws
        -> QueryReply
    {
        let context: UInt64 = 1 << 40
        var handler = QueryHandler(query, context: context)
        var reply = with(node) { handler.start(&$0, at: now) } ?? nil
        while true {
            if let reply { return reply }
            try meanwhile()
            let hasEvent = run(atMost: .seconds(10)) { (loaded[context] ?? reads[context]) != nil }
            try #require(hasEvent)
            let event: RequestHandler.Event =
                loaded[context].map { .loaded(isReady: $0) }
                ?? .read(isReady: reads[context] == true)
            forget(context)
            reply = with(node) { handler.resume(event, &$0, at: now) } ?? nil
        }
    }
}
