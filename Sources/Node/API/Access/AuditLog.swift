import Providers
import Raft
package import Telemetry
package import Verification

/// Logs operator actions, disputes and refused credentials.
///
/// Anybody can cause a refusal, so each cause gets one line per interval, with a count of those left out.
package struct AuditLog {
    private static let interval = Duration.seconds(10)

    private let log: Log
    /// By cause, which holds no text from a request.
    private var causes: [String: (quietUntil: Instant, leftOut: UInt64)] = [:]

    /// An audit trail must not depend on `log.level`.
    package init(_ log: Log) {
        var log = log
        log.level = min(log.level, .info)
        self.log = log
    }

    /// Written before the action, which may outlast its connection or the process.
    func operatorAction(_ route: RouteKind, node: UInt32?, by client: String, from remote: String?)
    {
        log.info(
            "audit",
            "operator action requested",
            [
                "client": .text(client), "route": .text(route.name),
                "target_node": .text(node.map(String.init) ?? "-"), "remote": .text(remote ?? "-"),
            ]
        )
    }

    /// The subject's newest attempt identifies it, so that no subject gets into a log that outlasts its attempts.
    func subjectUnlocked(newestAttempt: AttemptID?, liftsFraudLock: Bool, by client: String?) {
        log.info(
            "audit",
            "subject unlocked",
            [
                "client": .text(client ?? "-"),
                "subject_of_attempt": .text(newestAttempt?.text ?? "-"),
                "fraud_lock_lifted": .text("\(liftsFraudLock)"),
            ]
        )
    }

    /// A subject's erasure names none of its attempts, since the line would link them.
    func erased(_ count: UInt32, attempt: AttemptID?, by client: String?) {
        log.info(
            "audit",
            attempt == nil ? "subject erased" : "attempt erased",
            [
                "client": .text(client ?? "-"), "attempt": .text(attempt?.text ?? "-"),
                "erased": .number(Int64(count)),
            ]
        )
    }

    package func disputed(
        _ attempt: AttemptID,
        in flow: String,
        outcome: AttemptState,
        _ dispute: Dispute
    ) {
        log.warning(
            "audit",
            "outcome disputed",
            [
                "attempt": .text(attempt.text), "flow": .text(flow), "outcome": .text(outcome.name),
                "claimed": .text(dispute.claimed.name), "client": .text(dispute.client ?? "-"),
                "event": .text(dispute.event.name), "index": .count(dispute.index.number),
            ]
        )
    }

    func operatorActionFailed(
        _ route: RouteKind,
        status: Int,
        by client: String,
        from remote: String?
    ) {
        log.warning(
            "audit",
            "operator action refused or not confirmed",
            [
                "client": .text(client), "route": .text(route.name),
                "status": .number(Int64(status)), "remote": .text(remote ?? "-"),
            ]
        )
    }

    mutating func denied(
        _ denial: Authorizer.Denial,
        _ route: RouteKind,
        from remote: @autoclosure () -> String?,
        at now: Instant
    ) {
        let cause = denial.client.map { "\($0) \(route.name) " } ?? ""
        guard let leftOut = admit(cause + denial.reason.rawValue, at: now) else { return }
        log.warning(
            "audit",
            "bearer token refused; compare the client's token and rights with the secrets file",
            [
                "reason": .text(denial.reason.rawValue), "client": .text(denial.client ?? "-"),
                "route": .text(route.name), "remote": .text(remote() ?? "-"),
                "left_out": .count(leftOut),
            ]
        )
    }

    /// `sender` names the key of an authentic callback.
    mutating func callbackRefused(
        _ reason: Authorizer.Denial.Reason,
        sender: String,
        attempt: AttemptID?,
        from remote: @autoclosure () -> String?,
        at now: Instant
    ) {
        guard let leftOut = admit("\(sender) \(reason.rawValue)", at: now) else { return }
        log.warning(
            "audit",
            "callback refused; its sender may not act on this attempt",
            [
                "reason": .text(reason.rawValue), "client": .text(sender),
                "attempt": .text(attempt?.text ?? "-"), "remote": .text(remote() ?? "-"),
                "left_out": .count(leftOut),
            ]
        )
    }

    static func reason(_ failure: AuthenticationFailure?) -> String {
        failure?.rawValue ?? "provider_not_configured"
    }

    /// `failure` is `nil` if this node has no secrets for the provider.
    mutating func signatureRefused(
        _ failure: AuthenticationFailure?,
        provider: String,
        attempt: AttemptID?,
        origins: [PublicOrigin],
        from remote: @autoclosure () -> String?,
        at now: Instant
    ) {
        let reason = Self.reason(failure)
        guard let leftOut = admit(failure == nil ? reason : "\(provider) \(reason)", at: now) else {
            return
        }
        log.warning(
            "audit",
            "callback signature refused; check the platform's secret, and that it calls one of these origins",
            [
                "reason": .text(reason), "provider": .text(provider),
                "attempt": .text(attempt?.text ?? "-"),
                "origins": .text(origins.map(\.text).joined(separator: ",")),
                "remote": .text(remote() ?? "-"), "left_out": .count(leftOut),
            ]
        )
    }

    /// - Returns: the lines left out since the cause's last one; `nil` if this one is left out too.
    private mutating func admit(_ cause: String, at now: Instant) -> UInt64? {
        if let known = causes[cause], now < known.quietUntil {
            causes[cause]?.leftOut += 1
            return nil
        }
        return causes.updateValue((now.advanced(by: AuditLog.interval), 0), forKey: cause)?.leftOut
            ?? 0
    }
}
