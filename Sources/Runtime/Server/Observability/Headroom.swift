import Configuration
import Outbound
import Reactor
import Replica
import Telemetry
import Verification

/// Says what is about to run out at this node, and what to do.
enum Headroom {
    static func freeBytes(_ configuration: NodeConfiguration) -> Int? {
        try? FileDisk(directory: configuration.dataDirectory).free()
    }

    /// Logs a warning if the settings need more file descriptors than the process may have.
    static func connectionBudget(_ configuration: NodeConfiguration, log: Log) -> ConnectionBudget {
        let descriptors = (try? DescriptorLimit.raise()) ?? 1024
        let budget = ConnectionBudget(configuration, descriptors: descriptors)
        guard descriptors < budget.neededDescriptors else { return budget }
        log.warning(
            "http",
            "the file descriptor limit is too low for limits.connections and the requests in flight; raise ulimit -n",
            [
                "descriptors": .number(Int64(descriptors)),
                "needed": .number(Int64(budget.neededDescriptors)),
                "configured": .number(Int64(configuration.limits.connections)),
                "connections": .number(Int64(budget.clients)),
                "configured_in_flight": .number(Int64(budget.services.configured)),
                "in_flight": .number(Int64(budget.services.allowed)),
            ]
        )
        return budget
    }

    static func warnings(
        _ configuration: NodeConfiguration,
        _ secrets: Secrets,
        _ replica: borrowing ReplicaNode,
        at time: WallTime
    ) -> [String] {
        var warnings = secrets.clients.compactMap { $0.expiryWarning(at: time) }
        let margin = max(4 * configuration.journalSegmentBytes, replica.stateFiles.bytes / 10)
        if let free = freeBytes(configuration), free < configuration.journalReserveBytes + margin {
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
