import HTTP
import Verification

/// The request and the response of `GET /v1/summary`.
enum SummaryBody {
    private static let day: UInt64 = 86_400_000

    static func read(_ request: Request, in flows: FlowFilter, at now: WallTime) throws(Problem)
        -> Summary
    {
        let query = try QueryParameters(
            request,
            of: "the summary",
            names: ["since", "until", "by", "flow", HoldLimit.parameter]
        )
        let until = try query.time("until")
        let since = try query.time("since") ?? max(until ?? now.milliseconds, day) - day
        guard since <= until ?? .max else {
            throw .invalid(field: "since", "must not be after until")
        }
        var dimensions: [Summary.Dimension] = []
        for name in (query["by"] ?? "").split(separator: ",") {
            guard let dimension = Summary.Dimension(rawValue: String(name)) else {
                let known = Summary.Dimension.allCases.map(\.rawValue).joined(separator: ", ")
                let unknown =
                    Token.isValid(name.utf8)
                    ? "the unknown dimension \(name)" : "an unknown dimension"
                throw .invalid(
                    field: "by",
                    "has \(unknown); use any of \(known), separated by commas"
                )
            }
            if !dimensions.contains(dimension) { dimensions.append(dimension) }
        }
        var summary = Summary(by: dimensions, period: since..<(until ?? .max))
        summary.allowedFlows =
            query["flow"].map { FlowFilter(flows.allows($0) ? [$0] : []) } ?? flows
        return summary
    }

    static func bytes(_ summary: Summary) throws(Problem) -> [UInt8] {
        guard !summary.isTooLarge else {
            throw .invalid(
                field: "by",
                "gives more than \(Summary.maxGroups) groups; use fewer dimensions or a shorter period"
            )
        }
        var json = JSONText()
        json.beginObject()
        json.key("groups")
        json.beginArray()
        for group in summary.groups {
            json.beginObject()
            for dimension in summary.dimensions {
                if let value = value(of: dimension, in: group) {
                    json.member(dimension.rawValue, value)
                }
            }
            json.member("count", group.count)
            json.member("verified", group.verified)
            json.endObject()
        }
        json.endArray()
        json.endObject()
        return json.bytes
    }

    private static func value(of dimension: Summary.Dimension, in group: Summary.Group) -> String? {
        switch dimension {
        case .flow: group.flow
        case .state: group.state?.name
        case .cause: group.cause?.name
        case .carrier: group.carrier
        case .country: group.callingCode.map { "+\($0)" }
        case .region: group.region
        case .hour: RFC3339.string(milliseconds: group.start)
        case .day: String(RFC3339.string(milliseconds: group.start).prefix(10))
        }
    }
}
