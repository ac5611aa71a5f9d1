/// Faults that belong together, in some worlds.
///
/// Single faults drawn at random seldom meet in the one order that wakes a bug: what happens while a cluster is formed,
/// a start on a full disk with callbacks in the intake. Each story once was such a bug of ours, and draws around it.
package enum FaultStory: String, CaseIterable, Sendable {
    /// Words are lost, or links break again and again, while the members meet for the first time.
    case forming
    /// A node takes callbacks in alone, its disk fills up, and it starts on that.
    case fullStart = "full-start"
    /// A leader's state becomes another one, and a second node needs a state just then.
    case wrongSource = "wrong-source"
    /// After a blackout a node that may not vote sits next to a candidate, and the voter is far away.
    case nearRefusal = "near-refusal"
    /// Only a node that lost its state has a whole log: nobody else can win, and it is to avoid office.
    case lastLog = "last-log"
    /// A node is away for longer than the log is kept: it comes in by a checkpoint, and fetches what is left of the log.
    case longAbsence = "long-absence"
    /// The election timeout is configured below the round trip between regions.
    case shortTimeout = "short-timeout"
    /// Two nodes are cut off together, while the network delivers many messages twice.
    case duplicateVotes = "duplicate-votes"
    /// The leader's reads hang for a minute, and all else is well.
    case hungReads = "hung-reads"
    /// The followers commit while the leader's log hangs; then the leader loses power.
    case hungLog = "hung-log"
    /// A backup is taken just after a node's state has diverged.
    case divergedBackup = "diverged-backup"
    /// A leader is cut off just after it has appended a membership change.
    case lostChange = "lost-change"
    /// Attempts expire while a checkpoint of them is written.
    case slowCheckpoint = "slow-checkpoint"
    /// Some disks stay slow, and leaders are lost.
    case slowDisks = "slow-disks"
    /// A follower catches up behind links with little bandwidth.
    case thinLink = "thin-link"
    /// Slow disks, slow or thin links and starved nodes stay, in any mix, and minorities are lost.
    case lastingFaults = "lasting-faults"
    /// Of two regions and a tie-breaker, the leader's region cannot call out, and later dies.
    case lostEgress = "lost-egress"
    /// The leader's region is lost beside a tie-breaker, whose election timeout may be long.
    case lostRegion = "lost-region"
    /// Leaders are lost beside a congested voter that no majority needs.
    case congestedVoter = "congested-voter"
    /// One node's clocks run at another rate or leap, or most wall clocks are wrong, also at a start.
    case wrongClocks = "wrong-clocks"
    /// A leader that has not heard of its successor gets reads.
    case deposedLeader = "deposed-leader"
    /// A new leader gets reads, and nothing to commit.
    case idleLeader = "idle-leader"

    /// The size of the cluster when the scenario is asked for.
    var nodes: Int {
        switch self {
        case .wrongSource, .duplicateVotes, .lostChange, .lastingFaults, .lostEgress, .lostRegion,
            .congestedVoter:
            5
        default: 3
        }
    }
}
