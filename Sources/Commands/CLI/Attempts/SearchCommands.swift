import Client
import Configuration
import HTTP
import Verification

/// Find attempts, and show and unlock subjects.
package enum SearchCommands {
    package static let all = [find, show, unlock]

    private static let find = Command(
        name: "attempt find",
        summary: "list attempts by subject or call, or the open or disputed ones",
        example: "--subject customer-7",
        details: """
            Needs one of --subject, --call, --open and --disputed. Lists the newest attempt first, and
            exits 0 even if there is none.
            """,
        options: [
            .init(name: "--subject", value: "TEXT", help: "the attempts of this subject"),
            .init(name: "--call", value: "ID", help: "the attempts that named this call"),
            .init(name: "--open", help: "the attempts that are not decided"),
            .init(
                name: "--disputed",
                help: "the attempts whose outcome a later report has contradicted"
            ),
            .init(
                name: "--since",
                value: "TIME",
                help: "with --disputed: decided since this time, such as 30d (default 7d)"
            ),
            .init(name: "--limit", value: "N", help: "list at most N, 1–1000 (default 100)"),
            .init(name: "--cursor", value: "CURSOR", help: "continue an earlier search"),
            .json,
        ] + ClusterClient.options
    ) { arguments throws(CommandFailure) in
        guard
            ["--subject", "--call", "--open", "--disputed"].count(where: { arguments.has($0) }) == 1
        else {
            throw arguments.failure("give exactly one of --subject, --call, --open and --disputed")
        }
        let limit = try arguments.integer("--limit", 1...1000)
        let cursor = arguments.value("--cursor")
        if arguments.has("--disputed") {
            let since = try arguments.time("--since").map(RFC3339.string)
            let reply = try ClusterClient(arguments).send(
                .disputes(since: since, limit: limit, cursor: cursor)
            )
            return try AttemptCommands.finish(reply, arguments, show: \.tableOfDisputes)
        }
        guard !arguments.has("--since") else { throw arguments.failure("--since needs --disputed") }
        if let text = arguments.value("--subject") { _ = try subject(text, arguments) }
        if let call = arguments.value("--call"), !CallID.isValid(call.utf8) {
            throw arguments.failure("--call must be \(CallID.form)")
        }
        let search = Endpoint.search(
            subject: arguments.value("--subject"),
            call: arguments.value("--call"),
            limit: limit,
            cursor: cursor
        )
        return try AttemptCommands.finish(
            ClusterClient(arguments).send(search),
            arguments,
            show: \.table
        )
    }

    private static let show = Command(
        name: "subject show",
        operands: ["SUBJECT"],
        summary: "show a subject's wrong codes in a row, and its locks",
        example: "customer-7",
        options: [.json] + ClusterClient.options
    ) { arguments throws(CommandFailure) in
        let name = try subject(arguments.operands[0], arguments)
        let reply = try ClusterClient(arguments).send(.subject(name))
        return try AttemptCommands.finish(reply, arguments, show: \.table)
    }

    private static let unlock = Command(
        name: "subject unlock",
        operands: ["SUBJECT"],
        summary: "end a subject's locks and reset its counts of wrong codes",
        example: "customer-7",
        details:
            "Sends the cluster file's tokens.operate, which needs the scope unlock or operate.",
        options: [.json] + ClusterClient.options
    ) { arguments throws(CommandFailure) in
        let name = try subject(arguments.operands[0], arguments)
        let client = try ClusterClient(arguments)
        // The response is the same whether or not there was a lock. An operator may lack the token to read.
        let before = try? client.send(.subject(name)).decoded()
        // One key for all nodes: a request that one of them delays must not end a later lock.
        let reply = try client.send(.unlock(name, key: "unlock-\(randomHex(bytes: 12))"))
        if reply.isSuccess, before?.locked == false {
            let reason =
                before?.attempt_limits == nil
                ? "a subject must match exactly, also in upper and lower case"
                : "an unlock does not reset max_attempts"
            Terminal.error("note: nothing was locked; \(reason)")
        }
        if reply.isSuccess, let end = before?.dial_limit_until {
            Terminal.error(
                "note: the subject's number gets no call until \(end), by dialing.max_calls"
            )
        }
        return try AttemptCommands.finish(reply, arguments, show: \.table)
    }

    static func subject(_ text: String, _ arguments: Arguments) throws(CommandFailure)
        -> String
    {
        guard (1...BodyLimits.subjectLength).contains(text.utf8.count) else {
            throw arguments.failure("a subject must have 1–\(BodyLimits.subjectLength) bytes")
        }
        return text
    }
}

extension AttemptPage {
    fileprivate var table: String {
        guard !attempts.isEmpty else { return "no attempts found" }
        let rows: [[String]] = attempts.map {
            [$0.attempt, $0.state, $0.flow ?? "-", $0.opened_at ?? "-", $0.subject ?? "-"]
        }
        return Terminal.table(["attempt", "state", "flow", "opened", "subject"], rows)
            + continuation
    }

    fileprivate var tableOfDisputes: String {
        guard !attempts.isEmpty || next != nil else { return "no disputed attempts found" }
        let rows: [[String]] = attempts.map { attempt in
            let claims = (attempt.disputes ?? []).map { "\($0.claimed) by \($0.client ?? "-")" }
            return [
                attempt.attempt, attempt.state, Set(claims).sorted().joined(separator: ", "),
                attempt.flow ?? "-", attempt.outcome?.decided_at ?? "-", attempt.subject ?? "-",
            ]
        }
        return Terminal.table(["attempt", "state", "claimed", "flow", "decided", "subject"], rows)
            + continuation
    }

    private var continuation: String { next.map { "for older attempts, add --cursor \($0)" } ?? "" }
}

extension SubjectState {
    fileprivate var table: String {
        let lock = locked ? "yes, until \(locked_until ?? "it is unlocked")" : "no"
        // The lock that all flows share needs no explanation.
        let causes = (locks ?? []).filter { $0.flow != nil || $0.reason != "failures" }.map {
            "\n  for \($0.reason)\($0.flow.map { " in \($0)" } ?? ""), until \($0.until ?? "it is unlocked")"
        }
        let limits = (attempt_limits ?? []).map {
            "\nlimited   by max_attempts in \($0.flow), until \($0.until)"
        }
        return
            "subject   \(subject)\nfailures  \(failures)\nlocked    \(lock)\(causes.joined())\(limits.joined())"
            + (dial_limit_until.map { "\nlimited   by dialing.max_calls, until \($0)" } ?? "")
            + (fraud_lock_lifted == true ? "\nlifted    a lock after a fraud report" : "")
    }
}
