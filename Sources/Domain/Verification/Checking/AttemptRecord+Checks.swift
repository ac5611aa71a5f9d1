/// The rules for digits that a checker judges.
///
/// Without a digest, a repeat cannot be told from other digits under the same key. So every request to the checker is
/// counted, and only the first result for a key is disclosed.
extension AttemptRecord {
    /// Failed checks and repeated requests that an attempt may have besides its tries.
    static let spareChecks = 3

    var failedChecks: Int {
        callbacks.count { $0.check == .unchecked && $0.disposition == .accepted }
    }

    /// Whether no further entry will be checked.
    var hasUsedUpChecks: Bool {
        flow.definition.checker != nil
            && (failedChecks > Self.spareChecks
                || checks.requests.count >= Int(maxTries) + Self.spareChecks
                || attemptRules.limitsFailedChecks && lastFailedCheckAt != nil)
    }

    /// When a failed check was first not followed by another gather.
    private var lastFailedCheckAt: LogTime? {
        callbacks.first { $0.check == .unchecked && ($0.reply == .failed || $0.reply == .agent) }?
            .at
    }

    /// When an attempt ends that neither an entry nor an agent can verify any more.
    var checksDeadline: LogTime? {
        guard attemptRules.endsUncheckableAttempts, hasUsedUpChecks, !awaitsAgent else {
            return nil
        }
        return [lastFailedCheckAt, checks.requests.last?.endsAt].compactMap(\.self).max()?
            .advanced(bySeconds: flow.definition.graceSeconds)
    }

    /// A call's entries that had a request but no result when the attempt had so many lines.
    ///
    /// Their results may still come, so the call's next entry needs another step.
    func unansweredEntries(of call: String?, lines: Int, before index: EntryIndex?) -> Int {
        guard !checks.requests.isEmpty, attemptRules.renumbersChecks, call != nil else { return 0 }
        let own = checks.requests.filter { request in
            request.call == call && index.map { request.moment.index < $0 } ?? true
        }
        return Set(own.map(\.key)).count { position(of: $0) ?? lines >= lines }
    }

    /// The key of a request that only looks like a repeat, since the log has no digest of its digits.
    ///
    /// That is a fraud report under the key of a PIN, or a call's way back from the agent and there again. The old
    /// response would lead to a step whose PIN is judged already.
    func renumberedKey(of callback: Callback) -> CallbackKey? {
        let hasNoStep =
            callback.isFromPlatform && callback.sequence == nil && !callback.isNotification
            && !callback.isFallback
            && [.answered, .digits, .agent].contains(callback.event)
        guard hasNoStep || isFraudKey(callback) else { return nil }
        let numbered = callback.key.text + "."
        let same = callbacks.indices.filter {
            callbacks[$0].disposition != .mismatched
                && (callbacks[$0].key == callback.key || callbacks[$0].key.text.hasPrefix(numbered))
        }
        guard let newest = same.last else { return nil }
        let since = callbacks[(newest + 1)...].filter { $0.call == callback.call }
        let isNew =
            hasNoStep
            ? since.contains { callback.event == .agent ? $0.gavePrompt : $0.reply == .agent }
            : ![.fraud, .loneFraudKey].contains(callbacks[newest].check)
                && callbacks[..<newest].contains { $0.gavePrompt && $0.call == callback.call }
        return isNew ? CallbackKey(logged: "\(numbered)\(same.count + 1)") : callbacks[newest].key
    }

    /// The newest request about an entry, if it is still open.
    func openCheck(of key: CallbackKey, at time: LogTime) -> CheckRequest? {
        checks.newest(of: key).flatMap {
            time < $0.endsAt && position(of: key) == nil ? $0 : nil
        }
    }

    /// Whether the checker may be asked about an entry; each one that is being checked holds a try.
    func hasRoomForCheck(of key: CallbackKey, at time: LogTime) -> Bool {
        let keys = Set(checks.requests.map(\.key))
        let repeats = checks.requests.count - keys.count
        if keys.contains(key), repeats + failedChecks >= Self.spareChecks { return false }
        let held = keys.count { $0 != key && openCheck(of: $0, at: time) != nil }
        return !hasUsedUpChecks && held < triesLeft
    }

    /// Whether a call was told to call later, after which none of its entries may verify.
    func wasDismissed(_ call: String?) -> Bool {
        call != nil && callbacks.contains { $0.call == call && $0.reply == .failed }
    }

    func mayGetVerdict(_ call: String?) -> Bool {
        call != nil && !wasDismissed(call)
            && checks.requests.contains { $0.call == call && position(of: $0.key) == nil }
    }

    func addChecks(to lines: inout [TimelineEntry]) {
        for check in checks.requests {
            var line = TimelineEntry(
                index: check.moment.index,
                at: check.moment.time,
                what: .check,
                stateBefore: .open,
                stateAfter: .open
            )
            (line.node, line.region) = (check.origin.node, check.origin.region)
            (line.call, line.key, line.checker) = (check.call, check.key, flow.definition.checker)
            lines.insert(line, at: lines.firstIndex { $0.index > line.index } ?? lines.count)
        }
    }
}
