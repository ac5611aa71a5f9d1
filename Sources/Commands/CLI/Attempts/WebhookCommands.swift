import Client
import Findings
import HTTP
import Verification

/// Show and steer the delivery of webhooks.
package enum WebhookCommands {
    package static let all = [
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

    private static let list = Command(
        name: "webhook list",
        summary: "show each webhook's progress, dead letters and last error",
        details: """
            "lag" counts the items that have not been tried. "undelivered" adds the retries and the dead letters.
            """,
        options: ClusterClient.options + [.json]
    ) { arguments throws(CommandFailure) in
        let reply = try ClusterClient(arguments).send(.webhooks())
        let list = try reply.decoded()
        Terminal.print(arguments.has("--json") ? reply.text : table(list.webhooks))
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
            let reply = try ClusterClient(arguments).send(.webhook(name, action: word, from: from))
            let webhook = try reply.decoded()
            Terminal.print(arguments.has("--json") ? reply.text : table([webhook]))
            return .done
        }
    }

    private static func table(_ webhooks: [WebhookList.Webhook]) -> String {
        guard !webhooks.isEmpty else { return "no webhook is configured" }
        let rows = webhooks.map { webhook -> [String] in
            let running = webhook.paused_until.map { "paused until \($0)" } ?? "active"
            let state = !webhook.registered ? "unregistered" : webhook.paused ? "paused" : running
            return [
                webhook.name, webhook.destination, state, "\(webhook.cursor)", "\(webhook.lag)",
                "\(webhook.retries)", "\(webhook.dead_letter_sequences.count)",
                "\(webhook.skipped)", webhook.stream,
                "\(ClusterFacts.Webhook(webhook).undelivered)",
            ]
        }
        var text = Terminal.table(
            [
                "name", "destination", "state", "cursor", "lag", "retries", "dead letters",
                "skipped", "stream", "undelivered",
            ],
            rows,
            right: [3, 4, 5, 6, 7, 9]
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
