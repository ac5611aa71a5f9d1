import Client
import Glibc
import HTTP
import Reactor

/// Prints the feed, the alerts or the disputes, and moves to another node when one fails.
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
        command(
            "disputes",
            of: "dispute",
            summary: "print the late callbacks that contradict an outcome",
            columns: "the outcome that stands, flow, attempt and the claim"
        ),
    ]

    /// `name` is the route's too.
    private static func command(_ name: String, of item: String, summary: String, columns: String)
        -> Command
    {
        Command(
            name: name,
            summary: summary,
            example: "--since 1h --follow",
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
                .init(name: "--until", value: "TIME", help: "stop before this time"),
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

    private let client: ClusterClient
    private let follows: Bool
    private let printsJSON: Bool
    private let end: UInt64?
    private var remaining: Int
    private var cursor: FeedCursor
    private var hasStarted = false

    private init(stream: String, _ arguments: Arguments) throws(CommandFailure) {
        follows = arguments.has("--follow")
        printsJSON = arguments.has("--json")
        remaining = try arguments.integer("--limit", 1...Int.max) ?? Int.max
        let (since, until) = try arguments.period()
        guard since == nil || !arguments.has("--after") else {
            throw arguments.failure("--since cannot be combined with --after")
        }
        end = until
        cursor = FeedCursor(
            stream: stream,
            after: try arguments.integer("--after", 0...Int.max).map(UInt64.init),
            since: since.map(RFC3339.string),
            until: until.map(RFC3339.string),
            origin: arguments.value("--origin")
        )
        client = try ClusterClient(arguments)
    }

    private mutating func run() throws(CommandFailure) {
        client.preferReadyNode()
        while remaining > 0, !cursor.hasPassedEnd, Terminal.isOutputOpen {
            let waits = follows && Clock.wallMilliseconds() < end ?? .max
            let (limit, knewOrigin) = (min(remaining, 1000), cursor.origin != nil)
            let request = cursor.request(limit: limit, wait: waits ? Self.waitSeconds : 0)
            // A period must be complete when the command ends.
            let reply = try ask(request, mustCatchUp: end != nil && !waits)
            let (lines, count) = try cursor.take(reply, limit: limit)
            hasStarted = true
            if follows, !knewOrigin, let origin = cursor.origin {
                Terminal.error("verdict: the origin is \(origin)")
            }
            if count > 0 {
                Terminal.print(
                    printsJSON
                        ? lines.text(of: count)
                        : try reply.decoded().items.prefix(count).map(\.line).joined(
                            separator: "\n"
                        )
                )
                remaining -= count
            } else if !cursor.hasMore {
                client.moveToNextNode()
            }
            if !waits, !cursor.hasMore { return }
        }
    }

    /// A follower outlasts an outage, unless no node runs when it starts.
    private func ask(_ endpoint: Endpoint<FeedPage>, mustCatchUp: Bool) throws(CommandFailure)
        -> Reply<FeedPage>
    {
        var hasWarned = false
        while true {
            do {
                return try mustCatchUp ? client.sendAfterCatchUp(endpoint) : client.send(endpoint)
            } catch {
                guard follows, hasStarted || client.hasRunningNode else { throw error }
                if !hasWarned {
                    Terminal.error(
                        "verdict: no node can be followed; retrying\n         \(error.message)"
                    )
                }
                hasWarned = true
                sleep(1)
            }
        }
    }
}

extension FeedPage.Item {
    fileprivate var line: String {
        let what = state?.padded(to: 9) ?? type
        return [
            "\(sequence)", decided_at ?? at, what, flow, attempt, reason,
            cause == reason ? nil : cause, after_restore == true ? "after_restore" : nil,
            claimed.map { "claimed \($0)" },
        ].compactMap(\.self)
            .joined(separator: "  ")
    }

}
