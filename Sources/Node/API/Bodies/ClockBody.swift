import HTTP
import Verification

/// The request and the response of `POST /v1/cluster/clock`.
enum ClockBody {
    private static let toleranceMilliseconds: UInt64 = 60_000

    /// Returns the date to confirm; a wrong one could delete data, so the client's clock must agree.
    static func read(_ request: Request, at now: WallTime) throws(Problem) -> LogTime {
        let query = try QueryParameters(request, of: "the clock", names: ["now"])
        guard let theirs = try query.time("now") else {
            throw .invalid(field: "now", "is required: the time on the client's own clock")
        }
        let ours = now.milliseconds
        guard max(ours, theirs) - min(ours, theirs) <= toleranceMilliseconds else {
            throw .invalid(
                field: "now",
                "differs from the cluster's clocks, which show \(RFC3339.string(milliseconds: ours)); "
                    + "nothing was confirmed; correct the wrong clocks first"
            )
        }
        return LogTime(milliseconds: ours)
    }

    /// A client on the node's own host has compared a wrong clock only with itself.
    static func checkLeap(to date: LogTime, _ request: Request, _ machine: borrowing StateMachine)
        throws(Problem)
    {
        let kept = machine.retention.settings.retentionSeconds
        guard request.headers.first("verdict-keep-newest") == "true", machine.openedCount > 0,
            machine.calendar.hasLeapt(to: date, byMoreThan: kept)
        else { return }
        throw .invalid(
            field: "now",
            """
            the clocks show \(RFC3339.string(milliseconds: date.milliseconds).prefix(10)), which would delete even the \
            newest details from before their leap; nothing was deleted; correct the wrong clocks, or if a calendar has \
            that date, run verdict clock confirm --date YYYY-MM-DD
            """
        )
    }

    static func bytes(confirmed date: LogTime) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        json.member("confirmed", milliseconds: date.milliseconds)
        json.endObject()
        return json.bytes
    }
}
