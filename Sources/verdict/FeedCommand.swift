import Glibc
import HTTP
import Server

/// Prints the feed or the alerts, and moves to another node when one fails.
struct FeedCommand {
    static let all = [
        command(
            "feed",
            of: "outcome",
            summary: "print outcomes in the order in which they were decided",
            columns: "state, flow, attempt and any reason"
        ),
        command(
            "alerts",
            of: "alert",
            summary: "print fraud reports and locks in the order in which they happened",
            columns: "type, flow, attempt and any reason"
        ),
    ]

    /// `name` is the route's too.
    private static func command(_ name: String, of item: String, summary: String, columns: String)
        -> Command
    {
        Command(
            name: name,
            summary: summary,
            details: """
                Prints one line per \(item): sequence, time, \(columns).
                If a node fails, the next one continues without a gap or a duplicate. Exits 1 if the cursor is refused or
                the feed's origin changes, as it does after a restore, and 3 if no node responds. Once started, --follow
                outlasts an outage. To continue later, give --after with --origin; --follow prints the origin on
                standard error.
                """,
            options: [
                .init(name: "--follow", help: "keep waiting for new \(item)s"),
                .init(name: "--after", value: "N", help: "start after this sequence number"),
                .init(
                    name: "--origin",
                    value: "ORIGIN",
                    help: "exit 1 if the feed has another origin"
                ),
                .init(name: "--since", value: "TIME", help: "start at this RFC 3339 time"),
                .init(name: "--limit", value: "N", help: "stop after this many \(item)s"),
                .init(name: "--json", help: "print one JSON object per line"),
            ] + ClusterClient.options
        ) { arguments throws(CommandFailure) in
            var feed = try FeedCommand(path: "/v1/\(name)", arguments)
            try feed.run()
            return .done
        }
    }

    /// A node that is cut off has no news, so a follower asks the next one after this many seconds.
    private static let waitSeconds = 5

    private struct Page: Decodable { var items: [Item] }

    /// An alert has `type` and `at`; an outcome has the other optional members.
    private struct Item: Decodable {
        var sequence: UInt64
        var type: String?
        var attempt: String
        var flow: String
        var state: String?
        var reason: String?
        var index: UInt64?
        var decided_at: String?
        var leaf: String?
        var at: String?

        var line: String {
            let what = state?.padded(to: 9) ?? type
            return ["\(sequence)", decided_at ?? at, what, flow, attempt, reason].compactMap(\.self)
                .joined(separator: "  ")
        }

        var json: String {
            var json = JSONText()
            func add(_ members: KeyValuePairs<String, String?>) {
                for case (let name, let value?) in members { json.member(name, value) }
            }
            json.beginObject()
            json.member("sequence", sequence)
            add(["type": type, "attempt": attempt, "flow": flow, "state": state, "reason": reason])
            if let index { json.member("index", index) }
            add(["decided_at": decided_at, "leaf": leaf, "at": at])
            json.endObject()
            return String(decoding: json.bytes, as: UTF8.self)
        }
    }

    private let path: String
    private let client: ClusterClient
    private let token: String
    private let follows: Bool
    private let printsJSON: Bool
    private var remaining: Int
    /// The query parameter that says where to continue.
    private var cursor = ""
    private var origin: String?
    private var hasStarted = false
    private var nodeIndex = 0

    private init(path: String, _ arguments: Arguments) throws(CommandFailure) {
        self.path = path
        follows = arguments.has("--follow")
        origin = arguments.value("--origin")
        printsJSON = arguments.has("--json")
        remaining = try arguments.integer("--limit", 1...Int.max) ?? Int.max
        if let after = try arguments.integer("--after", 0...Int.max) { cursor = "&after=\(after)" }
        if let text = arguments.value("--since") {
            guard !arguments.has("--after") else {
                throw arguments.failure("--since cannot be combined with --after")
            }
            guard let time = RFC3339.parse(text) else {
                throw arguments.failure("--since must be a time such as 2026-11-23T17:52:06Z")
            }
            cursor = "&since=\(RFC3339.string(milliseconds: time))"
        }
        let client = try ClusterClient(arguments)
        token = try client.file.tokens.read
        self.client = client
    }

    private mutating func run() throws(CommandFailure) {
        while remaining > 0, FeedCommand.isOutputOpen {
            let limit = min(remaining, 1000)
            let items = try read(limit: limit)
            if let last = items.last {
                Terminal.print(items.map { printsJSON ? $0.json : $0.line }.joined(separator: "\n"))
                cursor = "&after=\(last.sequence)"
                remaining -= items.count
            } else {
                nodeIndex += 1
            }
            if !follows, items.count < limit { return }
        }
    }

    private mutating func read(limit: Int) throws(CommandFailure) -> [Item] {
        let wait = follows ? FeedCommand.waitSeconds : 0
        let reply = try ask("\(path)?limit=\(limit)&wait=\(wait)\(cursor)", wait: wait)
        if let seen = reply.headers.first("verdict-feed-origin") {
            if let origin, origin != seen {
                throw CommandFailure(
                    .no,
                    "the feed's origin changed from \(origin) to \(seen), as it does after a restore; "
                        + "its sequence numbers may name other outcomes now; read it again with --since"
                )
            }
            if follows, origin == nil { Terminal.error("verdict: the origin is \(seen)") }
            (origin, hasStarted) = (seen, true)
        }
        guard reply.status == 200 else {
            throw CommandFailure(.no, ClusterClient.problem(of: reply))
        }
        guard let page: Page = JSON.decode(reply.body) else {
            throw CommandFailure(.unreachable, "cannot parse the cluster's response")
        }
        return page.items
    }

    /// Asks the node that answered last, and then the others.
    private mutating func ask(_ target: String, wait: Int) throws(CommandFailure) -> Response {
        var hasWarned = false
        while true {
            var failures: [String] = []
            for _ in client.nodes {
                let node = client.nodes[nodeIndex % client.nodes.count]
                do {
                    return try client.only(node, waiting: .seconds(wait))
                        .send("GET", target, token: token)
                } catch {
                    failures.append(error.message)
                    nodeIndex += 1
                }
            }
            let message = failures.joined(separator: "\n         ")
            guard follows, hasStarted else { throw CommandFailure(.unreachable, message) }
            if !hasWarned {
                Terminal.error("verdict: no node responds; retrying\n         \(message)")
            }
            hasWarned = true
            sleep(1)
        }
    }

    /// False once a write has failed or the reader of a pipe has gone.
    private static var isOutputOpen: Bool {
        var entry = pollfd(fd: STDOUT_FILENO, events: 0, revents: 0)
        let failed = unsafe poll(&entry, 1, 0)
        return failed <= 0 && !Terminal.hasLostOutput
    }
}
