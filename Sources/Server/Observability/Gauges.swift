/// What a node knows at the moment it is asked for its metrics.
package struct Gauges: Sendable {
    package enum Role: String, CaseIterable, Sendable {
        case follower, candidate, leader, learner, repairing
        case preCandidate = "pre_candidate"
    }
    /// What there is room for on the disk.
    package enum DiskRoom: String, CaseIterable, Sendable { case enough, reserve, none }
    package struct Peer: Sendable {
        package var node: UInt32
        package var isConnected: Bool
        /// `nil` as long as none was measured.
        package var roundTripNanoseconds: UInt64?
        /// How far its clock is ahead of this node's; `nil` as long as that is not known.
        package var clockOffsetMilliseconds: Int64?
        package var bytesSent: UInt64
        package var bytesReceived: UInt64
        package var queuedBytes: UInt64
        package init(
            node: UInt32,
            isConnected: Bool,
            roundTripNanoseconds: UInt64? = nil,
            clockOffsetMilliseconds: Int64? = nil,
            bytesSent: UInt64 = 0,
            bytesReceived: UInt64 = 0,
            queuedBytes: UInt64 = 0
        ) {
            self.node = node
            self.isConnected = isConnected
            self.roundTripNanoseconds = roundTripNanoseconds
            self.clockOffsetMilliseconds = clockOffsetMilliseconds
            self.bytesSent = bytesSent
            self.bytesReceived = bytesReceived
            self.queuedBytes = queuedBytes
        }
    }

    /// What was looked through on the disk, to find damage.
    package struct Scrub: Sendable {
        package var bytes: UInt64
        package var rounds: UInt64
        package var damages: UInt64
        package init(bytes: UInt64 = 0, rounds: UInt64 = 0, damages: UInt64 = 0) {
            self.bytes = bytes
            self.rounds = rounds
            self.damages = damages
        }
    }

    package var node: UInt32
    package var region: String
    package var version: String
    package var role = Role.follower
    package var featureLevel: UInt64 = 1
    package var term: UInt64 = 0
    /// The node that leads; 0 when none is known.
    package var leader: UInt32 = 0
    /// The node that would lead best; 0 while not known.
    package var bestLeader: UInt32 = 0
    /// Nanoseconds, as is the next.
    package var meanDecision: UInt64?
    package var bestMeanDecision: UInt64?
    package var electionTimeout: UInt64 = 0
    package var placementMoves: UInt64 = 0
    package var commitIndex: UInt64 = 0
    package var appliedIndex: UInt64 = 0
    package var lastLogIndex: UInt64 = 0
    package var durableIndex: UInt64 = 0
    package var inferredCommits: UInt64 = 0
    package var attempts: UInt64 = 0
    package var connections: UInt64 = 0
    package var feedItems: UInt64 = 0
    package var alerts: UInt64 = 0
    /// Requests with `wait`, and event streams.
    package var waitingRequests: UInt64 = 0
    package var waitingRequestsLimit: UInt64 = 0
    /// Requests that wait for their entry to be committed.
    package var waitingProposals: UInt64 = 0
    /// Reads that wait for the leader to prove itself.
    package var waitingReads: UInt64 = 0
    /// Requests held because no leader is known.
    package var heldRequests: UInt64 = 0
    /// Writes handed to the disk thread and not yet durable.
    package var waitingWrites: UInt64 = 0
    /// The entry of the newest durable checkpoint; 0: none.
    package var checkpointIndex: UInt64 = 0
    package var checkpoints: UInt64 = 0
    package var storeFailures: UInt64 = 0
    /// Attempts whose record is in memory.
    package var residentAttempts: UInt64 = 0
    /// Attempts that have a record on disk.
    package var settledAttempts: UInt64 = 0
    package var recordLoads: UInt64 = 0
    package var recordEvictions: UInt64 = 0
    package var runs: UInt64 = 0
    package var runBytes: UInt64 = 0
    package var liveRunBytes: UInt64 = 0
    package var logScrub = Scrub()
    package var stateScrub = Scrub()
    package var intakeRecords: UInt64 = 0
    package var intakeBytes: UInt64 = 0
    package var intakeOldestMilliseconds: UInt64 = 0
    package var diskRoom = DiskRoom.enough
    package var isDiskStalled = false
    /// How long the batch under way has taken so far.
    package var diskWaitNanoseconds: UInt64 = 0
    package var clockCorrectionMilliseconds: Int64 = 0
    package var missingEntries: UInt64 = 0
    /// The name of what this node is fit for; see `NodeCondition`.
    package var condition = ""
    package var conditions: [String] = []
    package var directoryStarts: UInt64 = 0
    /// The entry of the newest digest that is kept, and how many were compared.
    package var digestIndex: UInt64 = 0
    package var digestsChecked: UInt64 = 0
    package var digestsUnchecked: UInt64 = 0
    package var peers: [Peer] = []
    /// Whether `/readyz` and `/routez` return 200.
    package var isReady = false
    package var isRoutable = false
    package var voters = 0
    package var isLearner = false
    /// Unix times; `use` is `http`, `peer` or `ca`.
    package var certificateExpiries: [(use: String, seconds: UInt64)] = []
    package var clientExpiries: [(client: String, seconds: UInt64)] = []
    package var lastReloadSucceeded = true
    package var process = ProcessUsage()
    var webhooks: [WebhookStatus] = []

    package init(node: UInt32, region: String, version: String) {
        self.node = node
        self.region = region
        self.version = version
    }
}
