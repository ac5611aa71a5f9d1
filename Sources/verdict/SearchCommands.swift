import Digest
import HTTP
import Server
import Verification

/// Find attempts, and show and unlock subjects.
enum SearchCommands {
    static let all = [find, show, unlock]

    private struct Page: Decodable {
        var attempts: [Attempt]
        var next: String?

        var table: String {
            guard !attempts.isEmpty else { return "no attempts found" }
            let rows: [[String]] = attempts.map {
                [$0.attempt, $0.state, $0.flow ?? "-", $0.opened_at ?? "-", $0.subject ?? "-"]
            }
            return Terminal.table(["attempt", "state", "flow", "opened", "subject"], rows)
                + (next.map { "for older attempts, add --cursor \($0)" } ?? "")
        }
    }

    private struct SubjectState: Decodable {
        struct Lock: Decodable {
            var reason: String
            var flow: String?
            var until: String?
        }
        var subject: String
        var failures: UInt32
        var locked: Bool
        var locked_until: String?
        var locks: [Lock]?

        var table: String {
            let lock = locked ? "yes, until \(locked_until ?? "it is unlocked")" : "no"
            // The lock that all flows share needs no explanation.
            let causes = (locks ?? []).filter { $0.flow != nil || $0.reason != "failures" }.map {
                "\n  for \($0.reason)\($0.flow.map { " in \($0)" } ?? ""), until \($0.until ?? "it is unlocked")"
            }
            return
                "subject   \(subject)\nfailures  \(failures)\nlocked    \(lock)\(causes.joined())"
        }
    }

    private static let find = Command(
        name: "attempt find",
        summary: "list attempts by subject or call, or the open ones",
        details: """
            Needs one of --subject, --call and --open. Lists the newest attempt first, and exits 0 even
            if there is none.
            """,
        options: [
            .init(name: "--subject", value: "TEXT", help: "the attempts of this subject"),
            .init(name: "--call", value: "ID", help: "the attempts that named this call"),
            .init(name: "--open", help: "the attempts that are not decided"),
            .init(name: "--limit", value: "N", help: "list at most N, 1–1000 (default 100)"),
            .init(name: "--cursor", value: "CURSOR", help: "continue an earlier search"),
            .json,
        ] + ClusterClient.options
    ) { arguments throws(CommandFailure) in
        var query = [try filter(arguments)]
        if let limit = try arguments.integer("--limit", 1...1000) { query.append("limit=\(limit)") }
        if let cursor = arguments.value("--cursor") { query.append("cursor=\(escaped(cursor))") }
        let client = try ClusterClient(arguments)
        let reply = try client.send(
            "GET",
            "/v1/attempts?" + query.joined(separator: "&"),
            token: client.file.tokens.read
        )
        return try AttemptCommands.finish(reply, arguments) { (page: Page) in page.table }
    }

    private static let show = Command(
        name: "subject show",
        operands: ["SUBJECT"],
        summary: "show a subject's wrong codes in a row, and its locks",
        options: [.json] + ClusterClient.options
    ) { arguments throws(CommandFailure) in
        let path = "/v1/subjects/" + (try subject(arguments.operands[0], arguments))
        let client = try ClusterClient(arguments)
        let reply = try client.send("GET", path, token: client.file.tokens.read)
        return try AttemptCommands.finish(reply, arguments) { (state: SubjectState) in state.table }
    }

    private static let unlock = Command(
        name: "subject unlock",
        operands: ["SUBJECT"],
        summary: "end a subject's locks and reset its counts of wrong codes",
        options: [.json] + ClusterClient.options
    ) { arguments throws(CommandFailure) in
        let path = "/v1/subjects/" + (try subject(arguments.operands[0], arguments)) + "/unlock"
        let client = try ClusterClient(arguments)
        let reply = try client.send("POST", path, token: client.file.tokens.operate)
        return try AttemptCommands.finish(reply, arguments) { (state: SubjectState) in state.table }
    }

    private static func filter(_ arguments: Arguments) throws(CommandFailure) -> String {
        guard ["--subject", "--call", "--open"].count(where: { arguments.has($0) }) == 1 else {
            throw arguments.failure("give exactly one of --subject, --call and --open")
        }
        if let text = arguments.value("--subject") {
            return "subject=" + (try subject(text, arguments))
        }
        guard let call = arguments.value("--call") else { return "state=open" }
        guard CallID.isValid(call.utf8) else {
            throw arguments.failure("--call must be \(CallID.form)")
        }
        return "call=" + escaped(call)
    }

    private static func subject(_ text: String, _ arguments: Arguments) throws(CommandFailure)
        -> String
    {
        guard (1...BodyLimits.subjectLength).contains(text.utf8.count) else {
            throw arguments.failure("a subject must have 1–\(BodyLimits.subjectLength) bytes")
        }
        return escaped(text)
    }

    /// Percent-encodes every byte, which is right both in a path and in a query.
    private static func escaped(_ text: String) -> String {
        text.utf8.map { "%" + Hex.string([$0]) }.joined()
    }
}
