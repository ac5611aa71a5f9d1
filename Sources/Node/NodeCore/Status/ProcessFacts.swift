package import Replica

/// What only the process that runs a node knows, for its status and findings.
package struct ProcessFacts {
    /// Each as "FACT; REMEDY".
    package var runningOut: [String] = []
    package var refusedReload: String?
    package var settingsAwaitingRestart: [String] = []
    package var certificates: [NodeDetails.Certificate] = []
    /// Why TLS has failed in the last try to connect to a peer, by the peer's number.
    package var tlsFailures: [UInt32: String] = [:]
    /// The path by which it was started.
    package var program = ""

    package init() {}
}
