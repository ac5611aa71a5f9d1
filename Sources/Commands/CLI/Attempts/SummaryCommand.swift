import Client
import HTTP
import Reactor
import Verification

/// `verdict summary`: counts a period's outcomes.
package enum SummaryCommand {
    private static let names = Summary.Dimension.allCases.map(\.rawValue).joined(separator: ", ")

    package static let command = Command(
        name: "summary",
        summary: "count a period's outcomes, with the verified share",
        example: "--since 7d --by flow,cause",
        details: """
            The column "share" is the verified part of a row's outcomes. With --by cause or state,
            the column "of all" replaces it, and gives the row's share of all outcomes.

            \(TimeText.help)
            """,
        options: [
            .init(
                name: "--since",
                value: "TIME",
                help: "the period's start (default 24 hours before its end)"
            ),
            .init(
                name: "--until",
                value: "TIME",
                help: "its end, which is not included (default now)"
            ),
            .init(name: "--by", value: "A,B", help: "any of \(names) (default flow)"),
            .init(name: "--flow", value: "NAME", help: "count only this flow"),
            .json,
        ] + ClusterClient.options
    ) { arguments throws(CommandFailure) in
        let asked = (arguments.value("--by") ?? "flow").split { $0 == "," || $0 == " " }
        let dimensions = try asked.map { name throws(CommandFailure) in
            guard let dimension = Summary.Dimension(rawValue: name.lowercased()) else {
                throw arguments.failure(
                    "--by has the unknown dimension \(name); use any of \(names)"
                )
            }
            return dimension
        }
        let (since, until) = (try arguments.time("--since"), try arguments.time("--until"))
        let endpoint = Endpoint.summary(
            since: since.map(RFC3339.string),
            until: until.map(RFC3339.string),
            by: dimensions.map(\.rawValue).joined(separator: ","),
            flow: arguments.value("--flow")
        )
        return try AttemptCommands.finish(ClusterClient(arguments).send(endpoint), arguments) {
            table($0.groups, by: dimensions) + "\n" + period(since: since, until: until)
        }
    }

    private static func period(since: UInt64?, until: UInt64?) -> String {
        let (end, day) = (until ?? max(since ?? 0, Clock.wallMilliseconds()), UInt64(86_400_000))
        let times = [since ?? max(end, day) - day, end].map {
            RFC3339.string(milliseconds: $0).prefix(19).replacing("T", with: " ")
        }
        return "period: \(times[0]) to \(times[1]) UTC"
    }

    private static func table(_ groups: [SummaryPage.Group], by dimensions: [Summary.Dimension])
        -> String
    {
        guard !groups.isEmpty else { return "no outcomes in this period" }
        // Such a row is all verified or not at all, so its verified share would say nothing.
        let isOfAll = dimensions.contains(.cause) || dimensions.contains(.state)
        // In 128 bits, so that no count in a response overflows.
        let total = groups.reduce(0) { $0 + Int128($1.count) }
        func figures(_ groups: [SummaryPage.Group]) -> [String] {
            let count = groups.reduce(0) { $0 + Int128($1.count) }
            let verified = groups.reduce(0) { $0 + Int128($1.verified) }
            let (part, whole) = isOfAll ? (count, total) : (verified, count)
            let tenths = (1000 * part + whole / 2) / max(1, whole)
            return ["\(count)", "\(verified)", "\(tenths / 10).\(tenths % 10)%"]
        }
        var rows = groups.map { group in dimensions.map { group[$0] ?? "-" } + figures([group]) }
        rows.sort { $0.lexicographicallyPrecedes($1) }
        if rows.count > 1 {
            rows.append(["total"] + dimensions.dropFirst().map { _ in "" } + figures(groups))
        }
        let headings =
            dimensions.map(\.rawValue) + ["count", "verified", isOfAll ? "of all" : "share"]
        return Terminal.table(headings, rows, right: Set(headings.indices.suffix(3)))
    }
}

extension SummaryPage.Group {
    fileprivate subscript(dimension: Summary.Dimension) -> String? {
        switch dimension {
        case .flow: flow
        case .state: state
        case .cause: cause
        case .carrier: carrier
        case .country: country
        case .region: region
        case .hour: hour
        case .day: day
        }
    }
}
