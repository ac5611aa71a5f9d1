package import Configuration
import Journal
import Reactor
import Verification

extension NodeConfiguration {
    /// Set if the node's data is of a feature level that this release does not serve.
    ///
    /// A directory that is missing or unreadable gives none: the check may run on another host, or as another user.
    package var floorWarning: String? {
        guard var disk = try? FileDisk(directory: dataDirectory),
            let identity = try? IdentityFile.load(from: &disk).file?.identity,
            identity.isFormed || identity.wasRestored, !FeatureLevel(identity.level).isServed
        else { return nil }
        return """
            \(dataDirectory) is at feature level \(identity.level), and this release serves level \
            \(FeatureLevel.floor) or later. Unless this node is new and still catching up, there is \
            no rolling upgrade: stop all nodes, start this release on each, and run verdict upgrade finish
            """
    }
}
