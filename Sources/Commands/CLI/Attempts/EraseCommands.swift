import Client
import Glibc

/// Erase a subject or an attempt.
package enum EraseCommands {
    package static let all = [subject, attempt]

    private static let rounds = 5

    private static let remains = """
        The bytes stay in a running node's data files for about 22 days, and in its log for
        state.log_days (if unset, 19 days).
        Backups and exported evidence are not reached.
        """

    private static let options: [Command.Option] =
        [.init(name: "--yes", help: "confirm the erasure, which cannot be undone"), .json]
        + ClusterClient.options

    private static let subject = Command(
        name: "subject erase",
        operands: ["SUBJECT"],
        summary: "erase a subject and the details of all its attempts",
        example: "customer-7 --yes",
        details: """
            Each attempt keeps only its ID, flow, outcome, cause, carrier, calling code, region and time.
            The subject's locks and counts end.
            Safe to repeat, and tries up to \(rounds) times after a 503. Exits 1 while one of the attempts is open.

            \(remains)
            """,
        options: options
    ) { arguments throws(CommandFailure) in
        let name = try SearchCommands.subject(arguments.operands[0], arguments)
        return try erase(.erase(subject: name), arguments)
    }

    private static let attempt = Command(
        name: "attempt erase",
        operands: ["ID"],
        summary: "erase the details of a decided attempt",
        example: "va_1 --yes",
        details: """
            The attempt keeps only its ID, flow, outcome, cause, carrier, calling code, region and time.
            Safe to repeat, and tries up to \(rounds) times
            after a 503. Exits 1 if the attempt is open or does not exist.

            \(remains)
            """,
        options: options
    ) { arguments throws(CommandFailure) in
        try erase(.erase(attempt: AttemptCommands.id(arguments)), arguments)
    }

    private static func erase(_ endpoint: Endpoint<Erased>, _ arguments: Arguments)
        throws(CommandFailure) -> ExitStatus
    {
        guard arguments.has("--yes") else {
            throw arguments.failure("nothing was erased; an erasure cannot be undone, so add --yes")
        }
        let reply = try send(endpoint, with: ClusterClient(arguments))
        for node in (try? reply.decoded())?.behind ?? [] {
            Terminal.error(
                "warning: node \(node) has not confirmed the erasure and may still show the data; "
                    + "repeat the command once it has caught up"
            )
        }
        return try AttemptCommands.finish(reply, arguments) {
            let count = "erased \($0.erased) attempt\($0.erased == 1 ? "" : "s")"
            let none = $0.erased == 0 ? "; there was none, or an earlier request erased it" : ""
            return "\(count)\(none)\n\(remains)"
        }
    }

    /// Repeats the request; each one continues where the last was interrupted.
    private static func send(_ endpoint: Endpoint<Erased>, with client: ClusterClient)
        throws(CommandFailure) -> Reply<Erased>
    {
        var round = 1
        while true {
            do throws(CommandFailure) {
                return try client.send(endpoint)
            } catch {
                guard error.status == .unreachable else { throw error }
                guard round < rounds else {
                    throw CommandFailure(
                        .unreachable,
                        "\(error.message)\nThe erasure may be incomplete. Repeat the command."
                    )
                }
                round += 1
                Terminal.error("not finished yet; continuing with try \(round) of \(rounds)")
                sleep(1)
            }
        }
    }
}
