import CallPlayback
package import Client
package import Configuration
import ConfigurationIO
import HTTP
import Verification

extension LocalCluster {
    /// The flows that the nodes of a cluster file serve, which the API does not describe.
    package func flows(of file: ClusterFile) throws(CommandFailure) -> [FlowSettings] {
        try settings(of: file).flows
    }

    /// The loopback targets that the nodes allow; `nil` if their configuration cannot be read.
    func backend(of file: ClusterFile) -> LocalBackend? {
        (try? settings(of: file)).map { LocalBackend($0.allowedTargets) }
    }

    /// Refuses unless the first carrier for the trial's number is `verdict phone`, since another may be a real account.
    func requireTrialCarrier(of file: ClusterFile) throws(CommandFailure) {
        let first = try settings(of: file).dialing?.carriers.first {
            $0.serves(TrialCarrier.handset)
        }
        guard let first, first.origin != file.phone.flatMap({ WebOrigin($0.api) }) else { return }
        throw CommandFailure(
            .usage,
            "--dial would call \(TrialCarrier.handset) through the carrier \"\(first.name)\", which is not "
                + "verdict phone; list the carrier \"trial\" first"
        )
    }

    /// A configuration beside a remote cluster's file may be outdated or another cluster's, so it is refused.
    private func settings(of file: ClusterFile) throws(CommandFailure) -> NodeConfiguration {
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
        return settings
    }
}

extension FlowSettings {
    // A flow that sets nothing about its calls has no `call`.
    package var approveKey: String { call?.approveKey ?? "1" }
    package var fraudKey: String { call?.fraudKey ?? "9" }
}
