import API
package import Configuration
import Journal
import Raft
package import Replica
import Store

/// A node that cannot connect to a peer tries again at least this often.
package let longestPeerBackoff = Duration.milliseconds(1000)

/// The settings of a node's replica; one that `joins` is no voter until it is added.
///
/// `place` tells the data directory from a copy of it.
package func replicaConfiguration(
    _ configuration: NodeConfiguration,
    _ secrets: Secrets,
    joins: Bool,
    place: UInt64,
    random randomNumber: () -> UInt64
) -> ReplicaConfiguration {
    var raft = RaftConfiguration(
        node: configuration.node,
        membership: Membership(
            configuration.peers.map { Member($0, isVoter: !joins || $0.node != configuration.node) }
        ),
        seed: randomNumber()
    )
    raft.electionTimeout = configuration.timers.electionTimeout
    raft.heartbeatInterval = configuration.timers.heartbeat
    raft.commitInference = configuration.timers.commitInference
    // Opens and callbacks cost more than 128 bytes.
    raft.reservedEntries = raft.maxCachedBytes / 128
    let journal = JournalConfiguration(
        cluster: configuration.cluster,
        node: configuration.node,
        salt: randomNumber(),
        segmentSize: configuration.journalSegmentBytes
    )
    var replica = ReplicaConfiguration(raft: raft, journal: journal, incarnation: randomNumber())
    // What stays free anyway counts: that is there for the next start.
    replica.roomForStart =
        max(0, configuration.journalSegmentBytes - configuration.journalReserveBytes) + 1 << 20
    replica.state.checkpointBytes = configuration.state.checkpointBytes
    replica.state.checkpointAttempts = configuration.state.checkpointAttempts
    replica.state.checkpointRewrittenBytes = configuration.state.checkpointBytes / 2
    replica.state.openBytes = configuration.state.openBytes
    replica.state.cacheBytes = configuration.state.cacheBytes
    replica.state.index.minRecords = configuration.state.indexAfterRecords
    replica.state.retention = configuration.state.retention
    replica.logSeconds = configuration.state.logSeconds
    replica.journal.segmentSpan = 1000 * configuration.state.segmentSeconds
    replica.state.feedOrigin = randomNumber()
    replica.state.webhooks = configuration.webhooks.map(\.stateName)
    var placement = PlacementSettings()
    placement.moves = configuration.movesLeader
    placement.stableFor = configuration.leaderStableFor
    replica.placement = placement
    let timers = configuration.timers
    if !timers.isElectionTimeoutFixed || !timers.isHeartbeatFixed {
        var timing = TimingSettings()
        timing.least = timers.leastElectionTimeout
        timing.most = timers.mostElectionTimeout
        if timers.isElectionTimeoutFixed { timing.fixedElectionTimeout = timers.electionTimeout }
        if timers.isHeartbeatFixed { timing.fixedHeartbeat = timers.heartbeat }
        replica.timing = timing
    }
    replica.foundingDelay = longestPeerBackoff + .milliseconds(250)
    replica.requestHold = configuration.timers.requestHold
    replica.diskStall = configuration.timers.diskStall
    replica.maxPendingRequests = configuration.limits.pendingRequests
    replica.digestInterval = configuration.digestInterval
    replica.intake.bytes = configuration.limits.intakeBytes
    replica.intake.age = configuration.limits.intakeAge
    replica.identity = IdentityConfiguration(
        fresh: DirectoryID(high: randomNumber(), low: randomNumber()),
        place: place,
        digestKeyMark: secrets.digestKeyMark
    )
    replica.identity?.mayMove = configuration.dataMayMove
    replica.identity?.isBootstrapManual = configuration.isBootstrapManual
    return replica
}
