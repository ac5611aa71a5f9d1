import Configuration
internal import Verification

extension Metrics {
    static func writeWebhooks(_ webhooks: [WebhookStatus], _ text: inout PrometheusText) {
        func gauge(_ name: String, _ help: String, _ value: (WebhookStatus) -> UInt64) {
            text.begin(name, .gauge, help: help)
            for webhook in webhooks {
                text.sample([("webhook", webhook.settings.name)], value(webhook))
            }
        }
        gauge("verdict_webhook_lag", "Feed items that the endpoint's cursor has not passed.") {
            $0.lag
        }
        gauge("verdict_webhook_retries", "Failed deliveries that will be tried again.") {
            UInt64($0.state?.retries.count ?? 0)
        }
        gauge("verdict_webhook_dead_letters", "Deliveries that failed their last retry.") {
            UInt64($0.state?.deadLetters.count ?? 0)
        }
        gauge("verdict_webhook_skipped", "Feed items that were forgotten before their delivery.") {
            $0.state?.skipped ?? 0
        }
        gauge("verdict_webhook_paused", "1 while the endpoint is paused.") {
            $0.state?.isPaused == true ? 1 : 0
        }
        text.begin(
            "verdict_webhook_deliveries_total",
            .counter,
            help: "Tries that this node made as the leader, by result."
        )
        for webhook in webhooks {
            let name = ("webhook", webhook.settings.name)
            text.sample([name, ("result", "delivered")], webhook.delivered)
            text.sample([name, ("result", "failed")], webhook.failed)
        }
    }
}
