/// One thing that is wrong with a cluster, and what to do about it.
package struct Finding: Codable, Hashable, Sendable {
    package enum Severity: String, Codable, CaseIterable, Sendable {
        case critical, warning, note
    }

    /// A string, since a newer node may report codes that this release lacks.
    package let code: String
    package let severity: Severity
    /// Both are phrases without a capital or a full stop.
    package let text, remedy: String
    package let node: Int?
    package var command: String?
    /// When the node that lists it first saw it, in RFC 3339.
    package var since: String?
    package var attempt: String?
    /// The flow, carrier or other thing that it is about; only nodes tell each other.
    package var subject: String?

    private enum CodingKeys: CodingKey {
        case code, severity, text, remedy, node, command, since, attempt
    }

    package init(
        code: String,
        severity: Severity,
        text: String,
        remedy: String,
        node: Int?,
        command: String?
    ) {
        self.code = code
        self.severity = severity
        self.text = text
        self.remedy = remedy
        self.node = node
        self.command = command
    }

    init(
        _ code: FindingCode,
        _ severity: Severity,
        _ text: String,
        remedy: String,
        command: String? = nil,
        node: Int? = nil,
        subject: String? = nil,
        attempt: String? = nil
    ) {
        self.init(
            code: code.rawValue,
            severity: severity,
            text: text,
            remedy: remedy,
            node: node,
            command: command
        )
        self.subject = subject
        self.attempt = attempt
    }

    /// For a terminal.
    package var line: String { "\(text); \(remedy)" + (command.map { ": run \($0)" } ?? "") }

    /// Whether a reader who is limited to these flows may see it.
    package func isVisible(within flows: Set<String>) -> Bool {
        switch FindingCode(rawValue: code) {
        case .nobodyVerifies, .outcomesDisputed: subject.map(flows.contains) ?? false
        case .opensRefused, .checkerFailing, .outcomesUndelivered, .webhookPaused,
            .webhookDeadLetters, nil:
            false
        default: true
        }
    }

    /// Whether `verdict status` takes it from a node, which knows more about it than the API serves.
    package var needsNodeState: Bool {
        switch FindingCode(rawValue: code) {
        case .nobodyVerifies, .outcomesDisputed, .opensRefused, .checkerFailing,
            .outcomesUndelivered, .webhookPaused, .webhookDeadLetters, .checkerUnreachable,
            .reloadNeeded, .restartNeeded, .mayMoveOn, .notFounded, nil:
            true
        default: false
        }
    }
}

/// Scripts rely on these names, and `docs/reference/findings.md` has an entry for each.
package enum FindingCode: String, CaseIterable, Sendable {
    case nobodyVerifies = "nobody_verifies"
    case opensRefused = "opens_refused"
    case checkerFailing = "checker_failing"
    case outcomesUndelivered = "outcomes_undelivered"
    case webhookPaused = "webhook_paused"
    case webhookDeadLetters = "webhook_dead_letters"
    case outcomesDisputed = "outcomes_disputed"
    case carrierFailing = "carrier_failing"
    case callsUnreported = "calls_unreported"
    case dialsWaiting = "dials_waiting"
    case signaturesRefused = "signatures_refused"
    case serviceUnreachable = "service_unreachable"
    case nodeWithoutEgress = "node_without_egress"
    case checkerUnreachable = "checker_unreachable"

    case noResponse = "no_response"
    case notFounded = "not_founded"
    case noMajority = "no_majority"
    case noLeader = "no_leader"
    case tooFewVoters = "too_few_voters"
    case linkBroken = "link_broken"
    case regionCritical = "region_critical"
    case memberChange = "member_change"
    case upgradeUnfinished = "upgrade_unfinished"
    case logTimeAhead = "log_time_ahead"
    case retentionDelayed = "retention_delayed"

    case nodeUnreachable = "node_unreachable"
    case nodeRefused = "node_refused"
    case nodeUnhealthy = "node_unhealthy"
    case nodeOutdated = "node_outdated"
    case nodeBehind = "node_behind"
    case snapshotDownload = "snapshot_download"
    case logIncomplete = "log_incomplete"
    case diskStalled = "disk_stalled"
    case diskFull = "disk_full"
    case diskSlow = "disk_slow"
    case runningOut = "running_out"
    case callbacksQueued = "callbacks_queued"
    case clockSkew = "clock_skew"
    case avoidsLeading = "avoids_leading"
    case reloadRefused = "reload_refused"
    case reloadNeeded = "reload_needed"
    case restartNeeded = "restart_needed"
    case mayMoveOn = "may_move_on"
    case configurationDiffers = "configuration_differs"
}
