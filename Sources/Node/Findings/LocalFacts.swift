/// What one node knows, and its peers cannot see.
package struct LocalFacts: Sendable {
    package struct Carrier: Sendable {
        package let name: String
        package var hasOpenBreaker = false
        /// Set while many of its recent dials fail.
        package var dials: (failed: Int, recent: Int)?
        /// Why the newest of those dials failed.
        package var lastFailure: String?
        package var unreportedCalls = 0
        /// Set while its dials wait for longer than usual.
        package var queue: (dials: Int, seconds: Int)?

        package init(name: String) { self.name = name }
    }

    package typealias RefusedSignatures = (
        provider: String, reason: String, count: UInt64, lastAt: String
    )

    package let node: Int
    /// Set while its log is empty, and it founds no cluster by itself.
    package var bootstrapWait: (text: String, remedy: String, command: String?)?
    /// Each as "FACT; REMEDY".
    package var runningOut: [String] = []
    package var refusedReload: String?
    package var settingsAwaitingRestart: [String] = []
    package var mayMove = false
    /// It avoids leading, but is no tie-breaker, which does so for good.
    package var isDrained = false
    package var clockCorrectionMilliseconds: Int64 = 0
    package var missingEntries: UInt64 = 0
    package var snapshot: TransferProgress?
    /// It cannot reach a checker that another node reaches.
    package var lacksChecker = false
    package var refusedSignatures: [RefusedSignatures] = []
    package var carriers: [Carrier] = []
    /// The outcomes that it has applied since its start, by flow.
    package var flows: [String: RecentResults] = [:]
    /// The newest disputed attempt of the last hour, by flow.
    package var disputes: [String: String] = [:]

    package init(node: Int) { self.node = node }
}

/// What a node tells its peers, so that each can report on the whole cluster.
package struct NodeReport: Hashable, Sendable {
    /// Those of its `LocalFacts`.
    package var findings: [Finding] = []
    /// These three are judged only in their sum over the nodes.
    package var opens = RecentResults()
    package var checks: [String: RecentResults] = [:]
    package var deliveries: [String: RecentResults] = [:]
    /// One hash for its settings, and one for its secrets.
    package var fingerprints: [String: String] = [:]

    package init() {}
}
