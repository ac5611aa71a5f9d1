import Client
import HTTP
import Reactor
import Verification

/// `verdict summary`: counts a period's outcomes.
package enum SummaryCommand {
    private static let names = Summary.Dimension.allCases.map(\.rawValue).joined(separator: ", ")
    private static let timeForms =
        "an RFC 3339 time, a date such as 2027-01-31, or a duration such as 30m, 24h or 7d"

    package static let command = Command(
        name: "summary",
        summary: "count a period's outcomes, with the verified share",
        details: """
            TIME is \(timeForms).
            A date means its start in UTC, and a duration counts back from now.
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
        let endpoint = try Endpoint.summary(
            since: time("--since", arguments),
            until: time("--until", arguments),
            by: dimensions.map(\.rawValue).joined(separator: ",")
        )
        return try AttemptCommands.finish(ClusterClient(arguments).send(endpoint), arguments) {
            table($0.groups, by: dimensions)
        }
    }

    private static func time(_ option: String, _ arguments: Arguments) throws(CommandFailure)
        -> String?
    {
        guard let text = arguments.value(option) else { return nil }
        let units: [Character?: UInt64] = ["s": 1000, "m": 60_000, "h": 3_600_000, "d": 86_400_000]
        if let unit = units[text.last], let count = UInt32(text.dropLast()) {
            let now = Clock.wallMilliseconds()
            return RFC3339.string(milliseconds: now - min(now, unit * UInt64(count)))
        }
        guard let time = RFC3339.parse(text) ?? RFC3339.parse(text + "T00:00:00Z") else {
            throw arguments.failure("\(option) must be \(timeForms)")
        }
        return RFC3339.string(milliseconds: time)
    }

    private static func table(_ groups: [SummaryPage.Group], by dimensions: [Summary.Dimension])
        -> String
    {
        guard !groups.isEmpty else { return "no outcomes in this period" }
        func figures(_ groups: [SummaryPage.Group]) -> [String] {
            let (count, verified) = groups.reduce((0, 0)) { ($0.0 + $1.count, $0.1 + $1.verified) }
            let tenths = (1000 * verified + count / 2) / max(1, count)
            return ["\(count)", "\(verified)", "\(tenths / 10).\(tenths % 10)%"]
        }
        var rows = groups.map { group in dimensions.map { group[$0] ?? "-" } + figures([group]) }
        rows.sort { $0.lexicographicallyPrecedes($1) }
        if rows.count > 1 {
            rows.append(["total"] + dimensions.dropFirst().map { _ in "" } + figures(groups))
        }
        let headings = dimensions.map(\.rawValue) + ["count", "verified", "share"]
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
        case .hour: hour
        case .day: day
        }
    }
}
