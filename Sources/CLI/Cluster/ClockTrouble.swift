import Client

/// What `verdict status` says while log time and the clocks differ.
struct ClockTrouble: Encodable, Sendable {
    private let log_time_lead_ms: UInt64
    private let retention_delay_seconds: UInt64
    private let needs_upgrade: Bool

    init?(_ view: ClusterView) {
        log_time_lead_ms = view.log_time_lead_ms ?? 0
        retention_delay_seconds = view.retention_delay_seconds ?? 0
        needs_upgrade = view.level ?? 1 < 6
        // A night without running is not worth a line.
        guard log_time_lead_ms > 0 || retention_delay_seconds >= 86_400 else { return nil }
    }

    var line: String {
        guard log_time_lead_ms > 0 else {
            return
                "note: retention waits for up to 3 h after a gap of more than \(Self.span(retention_delay_seconds)); "
                + "if the cluster was not stopped for that long, correct its clocks now"
        }
        let steps = needs_upgrade ? "verdict upgrade finish and " : ""
        let fault =
            "log time is \(Self.span(log_time_lead_ms / 1000)) ahead of the clocks, so targets may refuse proofs"
        return
            "\(fault); correct the clocks, or if they are right, run \(steps)verdict clock confirm"
    }

    private static func span(_ seconds: UInt64) -> String {
        let units: [(UInt64, String)] = [(86_400, "d"), (3600, "h"), (60, "min")]
        let (size, name) = units.first { seconds >= 2 * $0.0 } ?? (1, "s")
        return "\(seconds / size) \(name)"
    }
}
