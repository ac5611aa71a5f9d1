/// The findings about what callers and backends experience.
extension Diagnosis {
    /// Far more than a busy webhook has uncommitted.
    private static let longLag: UInt64 = 10_000
    /// A webhook is stalled once ten items have waited so long without a delivery.
    private static let stallMilliseconds: Int64 = 5 * 60_000

    static func symptoms(of local: LocalFacts) -> [Finding] {
        let flows = local.flows.filter { $0.value.keepsFailing() }.sorted { $0.key < $1.key }
        let failing = flows.map { flow, results in
            failure(ofFlow: flow, cause: results.commonestReason, local.carriers)
        }
        let disputed = local.disputes.sorted(by: <).map { flow, attempt in
            Finding(
                .outcomesDisputed,
                .warning,
                "an outcome of flow \(flow) was disputed in the last hour, the newest in attempt \(attempt)",
                remedy: "list the disputes, and see who claimed what",
                command: "verdict attempt find --disputed",
                subject: flow,
                attempt: attempt
            )
        }
        let hasSpare = local.carriers.count > 1
        return failing + disputed + local.carriers.flatMap { findings(of: $0, hasSpare: hasSpare) }
    }

    private static func failure(
        ofFlow flow: String,
        cause: String,
        _ carriers: [LocalFacts.Carrier]
    )
        -> Finding
    {
        let refusals = carriers.compactMap { carrier in
            carrier.lastFailure.map { "carrier \(carrier.name): \($0)" }
        }
        let isExplained = cause == "not_placed" && !refusals.isEmpty
        let explanation = isExplained ? " (\(refusals.joined(separator: "; ")))" : ""
        return Finding(
            .nobodyVerifies,
            .critical,
            "nobody verifies in flow \(flow): at least \(RecentResults.length) attempts in a row have failed, mostly with the cause \(cause)\(explanation)",
            remedy: isExplained
                ? "correct that fault, and then place a test call"
                : "find out where the calls fail",
            command: isExplained
                ? carriers.first { $0.lastFailure != nil }.map(testCommand)
                : "verdict summary --since 3h --by flow,cause",
            subject: flow
        )
    }

    private static func testCommand(for carrier: LocalFacts.Carrier) -> String {
        "verdict carrier test NUMBER --carrier \(carrier.name)"
    }

    static func symptoms(of cluster: ClusterFacts) -> [Finding] {
        let reports = cluster.nodes.map(\.report)
        func sum(_ results: (NodeReport) -> RecentResults?) -> RecentResults {
            reports.compactMap(results).reduce(RecentResults()) { $0.merging($1) }
        }
        var found: [Finding] = []
        if case let opens = sum(\.opens), opens.keepsFailing() {
            found.append(
                Finding(
                    .opensRefused,
                    .critical,
                    "no attempt can be opened: at least \(RecentResults.people) opens in a row were refused, mostly with status \(opens.commonestReason)",
                    remedy: "read the response that the backend gets, and check its token after 401"
                )
            )
        }
        for name in Set(reports.flatMap(\.checks.keys)).sorted()
        where sum({ $0.checks[name] }).keepsFailing() {
            found.append(
                Finding(
                    .checkerFailing,
                    .critical,
                    "checker \(name) gives no verdicts: at least \(RecentResults.length) checks in a row have failed",
                    remedy: "read the error in an attempt's timeline, and repair the checker",
                    subject: name
                )
            )
        }
        // A node that is cut off or behind has outdated webhook states, and the others may be delivering.
        guard cluster.reachesMajority, !cluster.isObserverBehind else { return found }
        if let finding = waitingItems(in: cluster) { found.append(finding) }
        return found
            + cluster.webhooks.flatMap { webhook in
                findings(of: webhook, deliveries: sum { $0.deliveries[webhook.name] })
            }
    }

    private static func waitingItems(in cluster: ClusterFacts) -> Finding? {
        let waiting = cluster.webhooks.filter { $0.awaitingReload > 0 }
        guard let leader = cluster.leader, !waiting.isEmpty else { return nil }
        var text =
            "node \(leader) leads, but lacks a flow that another node has used, so that flow's items wait for their webhooks"
        var remedy =
            "copy the current files to node \(leader), and reload it; if the flow was retired, do that for the node that still has it"
        if let silent = cluster.nodes.first(where: \.isSilentAboutWebhooks) {
            text += "; node \(silent.number) has not said which flows its webhooks list"
            remedy =
                "start, reconnect or upgrade node \(silent.number); if items still wait, " + remedy
        }
        for webhook in waiting where webhook.isCursorStopped {
            text += "; so many wait that webhook \(webhook.name) gets no new items"
        }
        return Finding(.reloadNeeded, .warning, text, remedy: remedy, node: leader)
    }

    private static func findings(of webhook: ClusterFacts.Webhook, deliveries: RecentResults)
        -> [Finding]
    {
        let name = webhook.name
        let waiting = UInt64(clamping: Int128(webhook.lag) + Int128(webhook.retries))
        // The retries of one refused item are no outage.
        let areMany =
            Int128(webhook.backlogAges.count) + Int128(webhook.retries)
            + Int128(webhook.deadLetters) >= RecentResults.length
        // A receiver that asks for a long pause fails only once.
        let isStalled =
            !deliveries.hasSucceeded(within: stallMilliseconds)
            && webhook.backlogAges.count { $0 >= stallMilliseconds }
                >= RecentResults.length
        var found: [Finding] = []
        if webhook.isPaused {
            found.append(
                Finding(
                    .webhookPaused,
                    areMany ? .critical : .warning,
                    "webhook \(name) is paused and gets nothing",
                    remedy: "resume it once its receiver is ready",
                    command: "verdict webhook resume \(name)",
                    subject: name
                )
            )
        } else if areMany, deliveries.keepsFailing() || isStalled {
            found.append(
                Finding(
                    .outcomesUndelivered,
                    .critical,
                    "nothing is delivered to webhook \(name)\(error(of: webhook)); "
                        + count(webhook.undelivered, "item is", "items are") + " undelivered",
                    remedy: "fix its receiver, and then retry at once",
                    command: "verdict webhook resume \(name)",
                    subject: name
                )
            )
        } else if webhook.retries > 0 || webhook.lag > longLag {
            found.append(
                Finding(
                    .outcomesUndelivered,
                    .warning,
                    "webhook \(name) has not been given \(count(waiting, "item"))"
                        + (webhook.retries > 0 ? error(of: webhook) : ""),
                    remedy: "check its receiver, and then retry at once",
                    command: "verdict webhook resume \(name)",
                    subject: name
                )
            )
        }
        guard webhook.deadLetters > 0 else { return found }
        let deadLetters = Finding(
            .webhookDeadLetters,
            .warning,
            "webhook \(name) has \(count(webhook.deadLetters, "dead letter"))",
            remedy: "fix its receiver, and then send them again",
            command: "verdict webhook replay \(name)",
            subject: name
        )
        return found + [deadLetters]
    }

    private static func error(of webhook: ClusterFacts.Webhook) -> String {
        webhook.lastError.map { ": \($0)" } ?? ""
    }

    private static func findings(of carrier: LocalFacts.Carrier, hasSpare: Bool) -> [Finding] {
        var found: [Finding] = []
        func add(_ code: FindingCode, _ text: String, remedy: String, command: String? = nil) {
            let text = "carrier \(carrier.name): \(text)"
            found.append(
                Finding(
                    code,
                    .warning,
                    text,
                    remedy: remedy,
                    command: command,
                    subject: carrier.name
                )
            )
        }
        let test = testCommand(for: carrier)
        var faults: [String] = []
        if let dials = carrier.dials, dials.failed > 0 {
            faults.append(
                "\(dials.failed) of its last \(dials.recent) dials were refused or unknown"
                    + (carrier.lastFailure.map { " (the newest: \($0))" } ?? "")
            )
        }
        if carrier.hasOpenBreaker {
            faults.append(
                hasSpare
                    ? "it is failing, so its circuit breaker prefers any other"
                    : "it is failing, and there is no other carrier"
            )
        }
        if !faults.isEmpty {
            add(.carrierFailing, faults.joined(separator: "; "), remedy: "test it", command: test)
        }
        if carrier.unreportedCalls > 0 {
            let text = "\(carrier.unreportedCalls) of its recent calls never reported (no_callback)"
            add(.callsUnreported, text, remedy: "test it", command: test)
        }
        if let queue = carrier.queue {
            add(
                .dialsWaiting,
                "\(count(queue.dials, "dial waits", "dials wait")) for up to \(queue.seconds) s",
                remedy: "ask for fewer calls, or raise its calls_per_second if the account allows"
            )
        }
        return found
    }
}
