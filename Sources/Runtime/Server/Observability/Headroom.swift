import Configuration
import Outbound
import Reactor
import Telemetry

/// Asks the system how many descriptors this node may use.
enum Headroom {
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
}
