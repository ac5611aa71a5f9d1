import Client
import HTTP
import Reactor

package enum ClockCommands {
    package static let all = [confirm]

    private static let confirm = Command(
        name: "clock confirm",
        summary: "tell the cluster that its clocks are right",
        details: """
            Run this when verdict status asks for it, after you have checked the nodes' clocks. If log time is
            ahead, new outcomes and proofs get the clocks' date within seconds. Retention, which pauses
            after a jump of the date, resumes and deletes what is too old. No recorded outcome changes.
            It is safe to repeat.
            Exits 1 if this machine's clock differs from the cluster's by more than a minute.

            If the date has leapt by more than the retention period, the command shows the date, deletes nothing
            and exits 1. Read today's date from a calendar, not from this machine, and give it with --date.
            """,
        options: [
            .init(name: "--date", value: "YYYY-MM-DD", help: "today's date, after such a leap"),
            .json,
        ] + ClusterClient.options
    ) { arguments throws(CommandFailure) in
        let hasDate = arguments.has("--date")
        if hasDate { try checkDate(arguments) }
        let now = RFC3339.string(milliseconds: Clock.wallMilliseconds())
        let reply = try ClusterClient(arguments).send(
            .confirmClock(now: now, keepsNewest: !hasDate)
        )
        guard let done = reply.value else { throw CommandFailure(.no, reply.response.problemText) }
        Terminal.print(
            arguments.has("--json") ? reply.text : "confirmed that it is \(done.confirmed)"
        )
        return .done
    }

    private static func checkDate(_ arguments: Arguments) throws(CommandFailure) {
        let date = try arguments.required("--date")
        guard let noon = RFC3339.parse(date + "T12:00:00Z") else {
            throw arguments.failure("--date must be a date such as 2027-01-31")
        }
        // The operator's time zone is between UTC-12 and UTC+14.
        let (now, hour) = (Clock.wallMilliseconds(), UInt64(3_600_000))
        guard noon <= now + 26 * hour, now < noon + 24 * hour else {
            let today = RFC3339.string(milliseconds: now).prefix(10)
            throw CommandFailure(
                .no,
                "this machine's clock shows \(today), not \(date); nothing was confirmed; correct the wrong clocks first"
            )
        }
    }
}
