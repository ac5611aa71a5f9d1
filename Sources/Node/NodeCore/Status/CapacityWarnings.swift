import Configuration
import Replica
import Verification

/// Says what is about to run out at this node, and what to do.
enum CapacityWarnings {
    static func all(
        _ configuration: NodeConfiguration,
        _ secrets: Secrets,
        _ replica: borrowing ReplicaNode,
        freeDiskBytes: Int?,
        at time: WallTime
    ) -> [String] {
        var warnings = secrets.clients.compactMap { $0.expiryWarning(at: time) }
        let margin = max(4 * configuration.journalSegmentBytes, replica.stateFiles.bytes / 10)
        if let free = freeDiskBytes, free < configuration.journalReserveBytes + margin {
            warnings.append(
                "its disk has only \(free >> 20) MiB free; free space, or lower state.log_days or state.retention_days"
            )
        }
        func watch(_ used: Int, of limit: Int, _ what: String, remedy: String) {
            if used >= limit / 5 * 4 {
                warnings.append("\(used) of \(limit) \(what) are used; \(remedy)")
            }
        }
        let limits = replica.machine.limits
        let open = Int(replica.machine.counters.attempts(in: .open))
        watch(open, of: limits.attempts, "open attempts", remedy: "shorten expires_in")
        watch(
            replica.machine.memoryUse.openBytes >> 10,
            of: configuration.state.openBytes >> 10,
            "KiB of memory for open attempts",
            remedy: "opens get 507 at the limit, so shorten expires_in, "
                + "or raise state.open_mib and restart each node"
        )
        watch(
            replica.machine.flowCount,
            of: limits.flows,
            "flow definitions",
            remedy: "edit flows less often"
        )
        let queued = replica.intakeDepth(wall: time).bytes
        watch(
            queued,
            of: configuration.limits.intakeBytes,
            "bytes of the intake",
            remedy: "reconnect the node"
        )
        return warnings
    }
}
