package import Telemetry

/// What a node counts and measures about itself.
///
/// Owned by the node's one thread: every update is an addition in place. `MetricsPage` reads all
/// other values from their owners.
package struct Metrics {
    /// One `fdatasync` of the journal.
    package var syncTime = Histogram()
    /// One batch's syncs of the intake.
    package var intakeSyncTime = Histogram()
    /// Applying one batch of committed entries.
    package var applyTime = Histogram()
    /// One turn of the node's loop: from the end of its wait for events to the beginning of the next.
    package private(set) var turnTime = Histogram()
    /// The longest turn so far, in nanoseconds.
    package private(set) var longestTurn: UInt64 = 0
    /// What consensus, checkpoints and merges took of each turn.
    package private(set) var replicaTime = Histogram()
    /// The most of it so far, in nanoseconds.
    package private(set) var longestReplicaTurn: UInt64 = 0

    var outcomes = OutcomeMetrics()

    package var electionsStarted: UInt64 = 0
    package var electionsWon: UInt64 = 0
    package var leaderChanges: UInt64 = 0

    package var stateBytesWritten: UInt64 = 0
    package var journalBytesWritten: UInt64 = 0
    package var journalSyncs: UInt64 = 0
    package var logDamages: UInt64 = 0
    package var intakeDamages: UInt64 = 0

    /// Times that no majority of the nodes had the same digest.
    package var digestDisputes: UInt64 = 0

    /// What earlier loops of this process counted; the page adds it.
    package var history = MetricsHistory()

    package init() {}

    package mutating func turned(nanoseconds: UInt64) {
        turnTime.observe(nanoseconds: nanoseconds)
        longestTurn = max(longestTurn, nanoseconds)
    }

    package mutating func replicaTurned(nanoseconds: UInt64) {
        replicaTime.observe(nanoseconds: nanoseconds)
        longestReplicaTurn = max(longestReplicaTurn, nanoseconds)
    }
}
