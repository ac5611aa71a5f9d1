import Journal
import Raft
import Replica
package import Telemetry

/// What a node counts and measures about itself.
///
/// Owned by the node's one thread: every update is an addition in place. `MetricsPage` reads all
/// other values from their owners.
package struct Metrics {
    /// One `fdatasync` of the journal.
    package var syncTime = Histogram()
    /// One batch's syncs of the intake.
    var intakeSyncTime = Histogram()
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

    var electionsStarted: UInt64 = 0
    var electionsWon: UInt64 = 0
    var leaderChanges: UInt64 = 0
    /// The last leader that was known, to count changes.
    private var lastLeader: NodeID?

    var stateBytesWritten: UInt64 = 0
    var journalBytesWritten: UInt64 = 0
    var journalSyncs: UInt64 = 0
    var logDamages: UInt64 = 0
    var intakeDamages: UInt64 = 0

    /// Times that no majority of the nodes had the same digest.
    var digestDisputes: UInt64 = 0

    /// What earlier loops of this process counted; the page adds it.
    var earlierTotals: MetricTotals = [:]

    package init() {}

    package mutating func turned(nanoseconds: UInt64) {
        turnTime.observe(nanoseconds: nanoseconds)
        longestTurn = max(longestTurn, nanoseconds)
    }

    package mutating func replicaTurned(nanoseconds: UInt64) {
        replicaTime.observe(nanoseconds: nanoseconds)
        longestReplicaTurn = max(longestReplicaTurn, nanoseconds)
    }

    mutating func countWrites(of output: borrowing ReplicaOutput) {
        if let batch = output.batch { journalBytesWritten += batch.writtenBytes }
        if let batch = output.background { stateBytesWritten += batch.writtenBytes }
    }

    mutating func count(_ notice: Notice) {
        switch notice {
        case .roleChanged(let change): count(change)
        case .logDamaged: logDamages += 1
        case .intakeDamaged: intakeDamages += 1
        case .digest(.noMajority): digestDisputes += 1
        default: break
        }
    }

    private mutating func count(_ change: RoleChange) {
        if change.role == .candidate { electionsStarted += 1 }
        if change.role == .leader { electionsWon += 1 }
        if let leader = change.leader, leader != lastLeader {
            lastLeader = leader
            leaderChanges += 1
        }
    }
}

/// The last value of each cumulative series, by name and labels.
///
/// A snapshot install or a rebuild replaces the `Node`, and with it everything that counts. The new one continues each
/// series from here, so that no counter falls.
package typealias MetricTotals = [[UInt8]: UInt64]

extension DiskBatch {
    fileprivate var writtenBytes: UInt64 {
        var count: UInt64 = 0
        for case .write(_, _, let bytes) in operations { count += UInt64(bytes.count) }
        return count
    }
}
