import Verification

/// How the memory of open attempts compares with this node's limit.
///
/// Every replica holds the same attempts, so a node that refuses before the log protects all of them.
package enum OpenMemory: Hashable, Sendable {
    case enough
    /// New attempts are refused, while the open ones can still be decided.
    case full
    /// Callbacks have used up a margin beyond the limit, so no open attempt may grow beyond its reservation.
    case exhausted

    init(_ use: MemoryUse, _ settings: ReplicaConfiguration.StateSettings) {
        let margin = max(settings.openBytes / 8, settings.minOpenMarginBytes)
        if use.openBytes < settings.openBytes {
            self = .enough
        } else {
            // Opens alone may be far beyond the limit, after an operator has lowered it.
            let growth = min(use.openBytes - settings.openBytes, use.extraBytes)
            self = growth < margin ? .full : .exhausted
        }
    }
}

extension ReplicaNode {
    package var openMemory: OpenMemory { OpenMemory(machine.memoryUse, configuration.state) }
}
