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
            ahead, new outcomes and proofs get the clocks' date within seconds. Retention stops waiting, and
            deletes what is too old by that date. No recorded outcome changes. It is safe to repeat.
            Exits 1 if this machine's clock differs from the cluster's by more than a minute.
            """,
        options: [.json] + ClusterClient.options
    ) { arguments throws(CommandFailure) in
        let now = RFC3339.string(milliseconds: Clock.wallMilliseconds())
        let reply = try ClusterClient(arguments).send(.confirmClock(now: now))
        guard let done = reply.value else { throw CommandFailure(.no, reply.response.problemText) }
        Terminal.print(
            arguments.has("--json") ? reply.text : "confirmed that it is \(done.confirmed)"
        )
        return .done
    }
}
