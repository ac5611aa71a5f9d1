import Configuration
import Raft
import Verification

/// Tells a flow that is newer than this node's settings from a retired one; the settings lack both.
///
/// Only a node that has a flow can open its attempts. So a flow is newer if one of them was opened after this node
/// read its settings.
package struct KnownFlows {
    enum Status { case defined, newer, retired }

    private(set) var readAt = Instant(nanoseconds: 0)
    private var defined: Set<String> = []
    /// The latest open of an observed attempt in each other flow, in milliseconds of log time.
    private var lastOpens: [String: UInt64] = [:]

    package init() {}

    init(_ configuration: NodeConfiguration, readAt: Instant) {
        self.readAt = readAt
        defined = Set((configuration.flows + [CarrierTestFlow.settings]).map(\.name))
    }

    mutating func note(_ observations: [Observation]) {
        for observation in observations where !defined.contains(observation.flow) {
            lastOpens[observation.flow] = max(
                lastOpens[observation.flow] ?? 0,
                observation.openedAt.milliseconds
            )
        }
    }

    /// `clock` is one moment on the monotonic clock, and in milliseconds of log time.
    func status(of flow: String, at clock: (now: Instant, log: UInt64)) -> Status {
        if defined.contains(flow) { return .defined }
        guard let lastOpen = lastOpens[flow] else { return .retired }
        let ageOfSettings = clock.now.nanoseconds(since: readAt) / 1_000_000
        return lastOpen >= clock.log - min(clock.log, ageOfSettings) ? .newer : .retired
    }
}
