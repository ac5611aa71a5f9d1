import Client
import Configuration
import HTTP
import Text

/// `verdict attempt export`: a row for each decided attempt, or for each of its calls.
package struct ExportCommand {
    package static let command = Command(
        name: "attempt export",
        summary: "print the decided attempts, or their calls, as CSV",
        example: "--since 2027-01-01 --until 2027-02-01",
        details: """
            Prints one row for each decided attempt, in the order of the decisions. A period goes by decided_at.
            An erased attempt keeps its row, without details. No row has digits or a dialled number.

            In CSV, an apostrophe precedes an ID or a subject that a spreadsheet would take for a formula or
            a number, and any formula after a comma or a semicolon in it. --json has the exact values.

            \(TimeText.help)
            """,
        options: [
            .init(
                name: "--since",
                value: "TIME",
                help: "the period's start (default: the first outcome)"
            ),
            .init(
                name: "--until",
                value: "TIME",
                help: "its end, which is not included (default now)"
            ),
            .init(name: "--flow", value: "NAME", help: "only this flow"),
            .init(name: "--subject", value: "TEXT", help: "only this subject"),
            .init(
                name: "--calls",
                help: "print a row for each call instead, as for a carrier's invoice"
            ),
            .init(name: "--json", help: "print one JSON object per line"),
        ] + ClusterClient.options
    ) { arguments throws(CommandFailure) in
        var export = try ExportCommand(arguments)
        try export.run()
        return .done
    }

    private static let pageSize = 500

    private let client: ClusterClient
    private let reader: DetailReader
    private let format: ExportFormat
    private let printsCalls: Bool
    private let subject: String?
    private let period: FeedCursor
    private let progress = ProgressLine(onlyOnTerminal: true)
    private var header: String?
    private var attempts = 0

    private var columns: [String] {
        printsCalls ? ExportRows.callColumns : ExportRows.attemptColumns
    }

    private init(_ arguments: Arguments) throws(CommandFailure) {
        format = arguments.has("--json") ? .jsonLines : .csv
        printsCalls = arguments.has("--calls")
        subject = try arguments.value("--subject").map { text throws(CommandFailure) in
            try SearchCommands.subject(text, arguments)
        }
        let (since, until) = try arguments.period()
        period = FeedCursor(
            stream: "feed",
            since: since.map(RFC3339.string),
            until: until.map(RFC3339.string),
            flow: arguments.value("--flow")
        )
        client = try ClusterClient(arguments)
        reader = DetailReader(client)
        header = format.header(columns)
    }

    private mutating func run() throws(CommandFailure) {
        defer { progress.clear() }
        if let subject {
            // Only the feed has the order and the country, so it is read at each of the subject's decisions.
            for (time, ids) in try decisions(of: subject).sorted(by: { $0.key < $1.key }) {
                var moment = period
                (moment.since, moment.until) = (
                    time, RFC3339.parse(time).map { RFC3339.string(milliseconds: $0 + 1) }
                )
                try export(moment, limit: 20) { ids.contains($0.attempt) }
            }
        } else {
            try export(period, limit: Self.pageSize) { _ in true }
        }
        print([])
        if attempts == 0, let flow = period.flow {
            Terminal.error(
                "note: the flow \(flow.escapingControls()) has no outcome in this period"
            )
        }
    }

    /// The subject's attempts that were decided in the period, by the time of their decision.
    private func decisions(of subject: String) throws(CommandFailure) -> [String: Set<String>] {
        var decisions: [String: Set<String>] = [:]
        var cursor: String?
        repeat {
            let page = try client.send(
                .search(subject: subject, call: nil, limit: Self.pageSize, cursor: cursor)
            ).decoded()
            for attempt in page.attempts {
                guard let time = attempt.outcome?.decided_at, time >= period.since ?? time,
                    period.until.map({ time < $0 }) ?? true
                else { continue }
                decisions[time, default: []].insert(attempt.attempt)
            }
            cursor = page.next
        } while cursor != nil
        return decisions
    }

    private mutating func export(
        _ start: FeedCursor,
        limit: Int,
        where isWanted: (FeedPage.Item) -> Bool
    ) throws(CommandFailure) {
        var cursor = start
        while cursor.hasMore, Terminal.isOutputOpen {
            let (lines, count) = try cursor.take(
                client.sendAfterCatchUp(cursor.request(limit: limit)),
                limit: limit
            )
            let items = try lines.items.prefix(count).map(lines.decoded).filter(isWanted)
            guard let last = items.last else { continue }
            let rows = try reader.rows(of: items)
            progress.clear()
            print(printsCalls ? rows.flatMap(\.calls) : rows.map(\.attempt))
            attempts += items.count
            progress.tell("exported \(attempts) attempts, up to \(last.decided_at ?? "")")
        }
    }

    /// The header waits for the first rows, so that a command which fails at once prints nothing.
    private mutating func print(_ rows: [[ExportRows.Value]]) {
        let lines =
            [header.take()].compactMap(\.self) + rows.map { format.line($0, columns: columns) }
        if !lines.isEmpty { Terminal.print(lines.joined(separator: "\n")) }
    }
}
