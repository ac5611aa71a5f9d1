package import Client
package import Configuration
import HTTP
import Verification

extension LocalCluster {
    /// The flows that the nodes of a cluster file serve, which the API does not describe.
    ///
    /// A configuration beside a remote cluster's file may be outdated or another cluster's, so it is refused.
    package func flows(of file: ClusterFile) throws(CommandFailure) -> [FlowSettings] {
        let node = file.nodes[0]
        let path = configuration(of: node.node)
        let settings: NodeConfiguration
        do {
            settings = try NodeConfiguration.load(path)
        } catch {
            throw CommandFailure(.usage, "\(error)")
        }
        guard node.origin?.host == "127.0.0.1", "\(settings.http)" == node.host else {
            throw CommandFailure(.usage, "\(path) does not configure a local node at \(node.http)")
        }
        return settings.flows
    }
}

extension FlowSettings {
    // A flow that sets nothing about its calls has no `call`.
    package var approveKey: String { call?.approveKey ?? "1" }
    package var fraudKey: String { call?.fraudKey ?? "9" }
}
