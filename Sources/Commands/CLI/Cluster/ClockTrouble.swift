import Client
import Findings
import Verification

/// What `verdict status --json` says while log time and the clocks differ.
struct ClockTrouble: Encodable, Sendable {
    private let log_time_lead_ms: UInt64
    private let retention_delay_seconds: UInt64
    private let needs_upgrade: Bool

    init?(_ view: ClusterView) {
        log_time_lead_ms = view.log_time_lead_ms ?? 0
        retention_delay_seconds = view.retention_delay_seconds ?? 0
        needs_upgrade = !FeatureLevel(UInt8(clamping: view.level ?? 1)).isServed
        guard log_time_lead_ms > 0 || retention_delay_seconds >= Diagnosis.notableDelaySeconds
        else { return nil }
    }
}
