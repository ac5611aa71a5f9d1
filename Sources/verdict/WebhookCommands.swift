import HTTP
import Verification

/// Show and steer the delivery of webhooks.
enum WebhookCommands {
    static let all = [
        list,
        action(
            "replay",
            "send a webhook's dead letters again",
            details: "With --from it sends every outcome from that sequence on instead.",
            options: [.init(name: "--from", value: "SEQUENCE", help: "rewind to this feed item")]
        ),
        action(
            "pause",
            "stop sending to a webhook",
            details: "Outcomes wait in the feed until verdict webhook resume."
        ),
        action(
            "resume",
            "continue sending to a webhook",
            details: "Also makes all pending retries due at once."
        ),
        action(
            "discard",
            "drop a webhook's dead letters",
            details: "Their outcomes stay in the feed."
        ),
    ]

    private struct Status: Decodable {
        var name: String
        var destination: String
        /// Release 0.2.0 does not send it.
        var stream: String?
        var registered: Bool
        var paused: Bool
        var paused_until: String?
        var cursor: UInt64
        var lag: UInt64
        var retries: Int
        var dead_letter_sequences: [UInt64]
        var skipped: UInt64
        var last_error: String?
        var last_error_at: String?
    }

    private struct List: Decodable { var webhooks: [Status] }

    private static let list = Command(
        name: "webhook list",
        summary: "show each webhook's progress, dead letters and last error",
        options: ClusterClient.options + [.json]
    ) { arguments throws(CommandFailure) in
        let client = try ClusterClient(arguments)
        let reply = try client.send("GET", "/v1/webhooks", token: try client.file.tokens.read)
        let list: List = try decode(reply)
        Terminal.print(
            arguments.has("--json")
                ? String(decoding: reply.body, as: UTF8.self) : table(list.webhooks)
        )
        return .done
    }

    private static func action(
        _ word: String,
        _ summary: String,
        details: String,
        options: [Command.Option] = []
    ) -> Command {
        Command(
            name: "webhook \(word)",
            operands: ["NAME"],
            summary: summary,
            details: details,
            options: options + ClusterClient.options + [.json]
        ) { arguments throws(CommandFailure) in
            let name = arguments.operands[0]
            guard Token.isValid(name.utf8) else {
                throw arguments.failure("NAME must consist of A-Z a-z 0-9 . _ : -")
            }
            let from = try arguments.integer("--from", 0...Int.max)
            let client = try ClusterClient(arguments)
            let reply = try client.send(
                "POST",
                "/v1/webhooks/\(name)/\(word)",
                token: try client.file.tokens.operate,
                body: from.map { Array(#"{"from":\#($0)}"#.utf8) } ?? []
            )
            let status: Status = try decode(reply)
            Terminal.print(
                arguments.has("--json")
                    ? String(decoding: reply.body, as: UTF8.self) : table([status])
            )
            return .done
        }
    }

    private static func decode<Value: Decodable>(_ reply: Response) throws(CommandFailure) -> Value
    {
        guard reply.status == 200, let value: Value = JSON.decode(reply.body) else {
            throw CommandFailure(.no, ClusterClient.problem(of: reply))
        }
        return value
    }

    private static func table(_ webhooks: [Status]) -> String {
        guard !webhooks.isEmpty else { return "no webhook is configured" }
        let rows = webhooks.map { webhook -> [String] in
            let running = webhook.paused_until.map { "paused until \($0)" } ?? "active"
            let state = !webhook.registered ? "unregistered" : webhook.paused ? "paused" : running
            return [
                webhook.name, webhook.destination, state, "\(webhook.cursor)", "\(webhook.lag)",
                "\(webhook.retries)", "\(webhook.dead_letter_sequences.count)",
                "\(webhook.skipped)", webhook.stream ?? "outcomes",
            ]
        }
        var text = Terminal.table(
            [
                "name", "destination", "state", "cursor", "lag", "retries", "dead letters",
                "skipped", "stream",
            ],
            rows,
            right: [3, 4, 5, 6, 7]
        )
        for webhook in webhooks {
            if let error = webhook.last_error, let time = webhook.last_error_at {
                text += "\n\(webhook.name): last error at \(time): \(error)"
            }
            let dead = webhook.dead_letter_sequences
            guard !dead.isEmpty else { continue }
            let shown = dead.prefix(20).map { "\($0)" }.joined(separator: ", ")
            text += "\n\(webhook.name): dead letters: \(shown)"
            if dead.count > 20 { text += ", …; --json lists all" }
        }
        return text
    }
}
