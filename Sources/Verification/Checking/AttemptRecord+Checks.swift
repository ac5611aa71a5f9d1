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
                || checks.requests.count >= Int(maxTries) + Self.spareChecks)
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
