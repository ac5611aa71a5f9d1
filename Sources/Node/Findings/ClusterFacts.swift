/// A cluster as one node, or `verdict status`, sees it; texts have the values of `GET /v1/cluster`.
package struct ClusterFacts: Sendable {
    package struct Node: Sendable {
        package let number: Int
        package var isVoter = true
        package var isReachable = false
        package var region: String?
        /// The origin of its API.
        package var http: String?
        /// The address at which the observer fails or succeeds to reach it.
        package var peerAddress: String?
        package var role, condition, disk: String?
        package var isCaughtUp: Bool?
        package var slowSyncMilliseconds: UInt64?
        package var intake: (callbacks: Int, oldestSeconds: UInt64)?
        package var reasonsNotToLead: [String] = []
        /// `by` is `nil` if the node says so itself.
        package var refusal: (reason: String, by: Int?)?
        package var release: (version: String, level: Int)?
        package var hasExpiredCertificate = false
        /// The observer does not know which flows its webhooks list now.
        package var isSilentAboutWebhooks = false
        package var differingSettings: [String] = []
        package var report = NodeReport()

        package init(number: Int) { self.number = number }

        /// It is part of a cluster on one machine.
        var isLocal: Bool { http?.firstRange(of: "//127.0.0.1:") != nil }
        var isAdmitted: Bool { !["forming", "excluded"].contains(condition) && refusal == nil }
    }

    package struct Webhook: Sendable {
        package let name: String
        package var isPaused = false
        package var lag: UInt64 = 0
        /// How many milliseconds the first untried items that it would get have waited; known only in trouble.
        package var backlogAges: [UInt64] = []
        /// Items that have failed a try.
        package var retries = 0
        package var awaitingReload = 0
        /// So many items are kept that no new one is tried.
        package var isCursorStopped = false
        package var deadLetters = 0
        package var lastError: String?

        package init(name: String) { self.name = name }

        /// `lag` alone leaves out every item that has been tried.
        package var undelivered: UInt64 {
            UInt64(clamping: Int128(lag) + Int128(retries) + Int128(deadLetters))
        }
    }

    /// The node whose view this is; `nil` for `verdict status`, which asks all.
    package var observer: Int?
    package var leader: Int?
    /// The observer has lacked a leader for no longer than an election takes.
    package var isElecting = false
    package var level = 1
    /// `level` is one that this release does not serve; so is that of any node that starts empty.
    package var isBelowFloor = false
    /// A node that has caught up is below the floor.
    package var awaitsUpgradeFinish = false
    package var nodes: [Node] = []
    /// Whether one node hears another, where that is known.
    package var links: [(from: Int, to: Int, isUp: Bool)] = []
    /// Why a node's last try to connect to another has failed in TLS, where that is known.
    package var tlsErrors: [(from: Int, to: Int, reason: String)] = []
    /// The nodes of the cluster file that do not respond; an emptied node knows only the founders.
    package var silentListedNodes: [Int] = []
    /// The node of a membership change in progress.
    package var changing: Int?
    /// Each as "FACT; REMEDY".
    package var regionWarnings: [String] = []
    package var logTimeLeadMilliseconds: UInt64 = 0
    package var retentionDelaySeconds: UInt64 = 0
    package var webhooks: [Webhook] = []
    package var localSetup: LocalSetup?

    package init() {}

    var voters: [Node] { nodes.filter(\.isVoter) }
    var majority: Int { voters.count / 2 + 1 }
    var reachesMajority: Bool { voters.count(where: \.isReachable) >= majority }
    var isObserverBehind: Bool {
        leader != nil && nodes.contains { $0.number == observer && $0.isCaughtUp == false }
    }

    /// No node that responds belongs to a cluster.
    var isUnfounded: Bool {
        nodes.filter(\.isReachable).compactMap(\.condition).allSatisfy { $0 == "forming" }
    }

    /// Whether anybody is known to hear it.
    func isHeard(_ node: Node) -> Bool {
        node.isReachable || links.contains { $0.to == node.number && $0.isUp }
    }

    /// The TLS errors of some links, as a phrase that continues a finding; `nil` if there are none.
    func tlsCause(where isMeant: (_ from: Int, _ to: Int) -> Bool) -> String? {
        let causes = tlsErrors.filter { isMeant($0.from, $0.to) }.map {
            "node \($0.from) to node \($0.to): \($0.reason)"
        }
        return causes.isEmpty ? nil : " (\(causes.joined(separator: "; ")))"
    }

    /// Pairs of running members of which one does not hear the other.
    package var brokenLinks: [[Int]] {
        let running = nodes.filter { isHeard($0) && $0.isAdmitted }.map(\.number)
        let pairs = links.filter { !$0.isUp }.map { [$0.from, $0.to].sorted() }
        return Set(pairs).filter { $0.allSatisfy(running.contains) }
            .sorted { $0.lexicographicallyPrecedes($1) }
    }
}
