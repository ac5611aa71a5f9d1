import Client
import Glibc
import HTTP
import Text
import Verification

/// Prints the feed or the alerts, and moves to another node when one fails.
package struct FeedCommand {
    package static let all = [
        command(
            "feed",
            of: "outcome",
            summary: "print outcomes in the order in which they were decided",
            columns: "state, flow, attempt, and any reason or cause"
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
                If a node fails, the next one continues without a gap or a duplicate. Once started, --follow
                outlasts an outage. Exits 1 if --after is outside the feed, and 3 if no node responds.

                The feed's origin is an ID that changes after a restore; the command then exits 1. --follow prints it
                on standard error. To continue later, give it as --origin, with --after.
                A token that is limited to flows gets only their \(item)s.

                \(TimeText.help)
                """,
            options: [
                .init(name: "--follow", help: "keep waiting for new \(item)s"),
                .init(name: "--after", value: "N", help: "start after this sequence number"),
                .init(
                    name: "--origin",
                    value: "ORIGIN",
                    help: "exit 1 if the feed has another origin"
                ),
                .init(name: "--since", value: "TIME", help: "start at this time"),
                .init(name: "--limit", value: "N", help: "stop after this many \(item)s"),
                .init(name: "--json", help: "print one JSON object per line"),
            ] + ClusterClient.options
        ) { arguments throws(CommandFailure) in
            var feed = try FeedCommand(stream: name, arguments)
            try feed.run()
            return .done
        }
    }

    /// A node that is cut off has no news, so a follower asks the next one after this many seconds.
    private static let waitSeconds = 5

    private let stream: String
    private let client: ClusterClient
    private let follows: Bool
    private let printsJSON: Bool
    private var remaining: Int
    private var after: UInt64?
    private var since: String?
    private var origin: String?
    private var hasStarted = false

    private init(stream: String, _ arguments: Arguments) throws(CommandFailure) {
        self.stream = stream
        follows = arguments.has("--follow")
        origin = arguments.value("--origin")
        printsJSON = arguments.has("--json")
        remaining = try arguments.integer("--limit", 1...Int.max) ?? Int.max
        after = try arguments.integer("--after", 0...Int.max).map(UInt64.init)
        if let time = try arguments.time("--since") {
            guard !arguments.has("--after") else {
                throw arguments.failure("--since cannot be combined with --after")
            }
            since = RFC3339.string(milliseconds: time)
        }
        client = try ClusterClient(arguments)
    }

    private mutating func run() throws(CommandFailure) {
        while remaining > 0, FeedCommand.isOutputOpen {
            let limit = min(remaining, 1000)
            let page = try read(limit: limit)
            let items = page.items
            // A token that is limited to flows gets a short page behind many items of others.
            let examined = page.cursor.map { Int128($0) - (after.map { Int128($0) } ?? -1) } ?? 0
            let hasMore =
                items.count == limit || page.flows != nil && examined >= FeedStream.scanLimit
            if let cursor = page.flows == nil ? items.last?.sequence : page.cursor {
                (after, since) = (cursor, nil)
            }
            if !items.isEmpty {
                Terminal.print(items.map { printsJSON ? $0.json : $0.line }.joined(separator: "\n"))
                remaining -= items.count
            } else if !hasMore {
                client.moveToNextNode()
            }
            if !follows, !hasMore { return }
        }
    }

    private mutating func read(limit: Int) throws(CommandFailure) -> FeedPage {
        let wait = follows ? FeedCommand.waitSeconds : 0
        let reply = try ask(.feed(stream, limit: limit, after: after, since: since, wait: wait))
        if let seen = reply.response.headers.first("verdict-feed-origin") {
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
        return try reply.decoded()
    }

    /// A follower that has started outlasts an outage.
    private func ask(_ endpoint: Endpoint<FeedPage>) throws(CommandFailure) -> Reply<FeedPage> {
        var hasWarned = false
        while true {
            do {
                return try client.send(endpoint)
            } catch {
                guard follows, hasStarted else { throw error }
                if !hasWarned {
                    Terminal.error("verdict: no node responds; retrying\n         \(error.message)")
                }
                hasWarned = true
                sleep(1)
            }
        }
    }

    /// False once a write has failed or the reader of a pipe has gone.
    private static var isOutputOpen: Bool {
        var entry = pollfd(fd: STDOUT_FILENO, events: 0, revents: 0)
        let failed = unsafe poll(&entry, 1, 0)
        return failed <= 0 && !Terminal.hasLostOutput
    }
}

extension FeedPage.Item {
    fileprivate var line: String {
        let what = state?.padded(to: 9) ?? type
        return [
            "\(sequence)", decided_at ?? at, what, flow, attempt, reason,
            cause == reason ? nil : cause, after_restore == true ? "after_restore" : nil,
        ].compactMap(\.self)
            .joined(separator: "  ")
    }

    fileprivate var json: String {
        var json = JSONText()
        func add(_ members: KeyValuePairs<String, String?>) {
            for case (let name, let value?) in members { json.member(name, value) }
        }
        json.beginObject()
        json.member("sequence", sequence)
        add([
            "type": type, "attempt": attempt, "flow": flow, "state": state, "reason": reason,
            "cause": cause,
        ])
        if let after_restore { json.member("after_restore", after_restore) }
        if let index { json.member("index", index) }
        add(["decided_at": decided_at, "leaf": leaf, "at": at])
        json.endObject()
        return String(bounded: json.bytes)
    }
}
