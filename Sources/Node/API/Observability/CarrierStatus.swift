package import Configuration
package import Verification

/// What the API and the findings show of a carrier's last hour.
package struct CarrierStatus {
    /// A few refusals are normal, since people mistype numbers.
    private static let manyFailures = 5
    private static let dialsPerUsualFailure = 4

    package let settings: CarrierSettings
    /// Only the leader knows.
    package let hasOpenBreaker: Bool?
    package let backlog: (dials: Int, seconds: Int)
    package let unreportedCalls: Int
    /// Set while its breaker is open, or many dials are refused or unknown.
    package let failingDials: (failed: Int, recent: Int)?
    /// Why the newest of `failingDials` failed.
    package let lastFailure: String?

    /// `logTime` is `nil` while this node has not caught up, since its queue may have drained long ago.
    package init(
        _ settings: CarrierSettings,
        openBreakers: Set<String>?,
        _ machine: borrowing StateMachine,
        at time: WallTime,
        logTime: LogTime?
    ) {
        self.settings = settings
        hasOpenBreaker = openBreakers?.contains(settings.name)
        let queue = machine.dialQueue
        backlog = logTime.map { queue.backlog(of: settings.name, at: $0) } ?? (0, 0)
        let lead = machine.calendar.lead
        let results = machine.dialLedger.results.filter {
            $0.carrier == settings.name && $0.detail != Dial.unsentDetail
                && RefusedCallbacks.isRecent(
                    $0.time.back(byMilliseconds: lead).milliseconds,
                    at: time
                )
        }
        let dials = results.filter { $0.detail != DialLedger.noCallback }
        unreportedCalls = results.count - dials.count
        let failed = dials.count { $0.status != .placed }
        let areMany =
            failed >= Self.manyFailures && failed * Self.dialsPerUsualFailure > dials.count
        failingDials = areMany || hasOpenBreaker == true ? (failed, dials.count) : nil
        let newest = dials.last { $0.status != .placed && !$0.detail.isEmpty }
        lastFailure = failingDials == nil ? nil : newest?.detail
    }
}
