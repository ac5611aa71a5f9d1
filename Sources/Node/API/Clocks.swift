package import Raft
package import Replica
package import Verification

/// The time of one loop iteration.
package struct Clocks {
    package let now: Instant
    /// This machine's, which receipts record.
    package let wall: WallTime
    /// Corrected by the peers' clocks, for what the node signs or compares with a sender's timestamp.
    package let cluster: WallTime
    /// The log time that has this date.
    package let log: LogTime

    package init(now: Instant, wall: WallTime, _ replica: borrowing ReplicaNode) {
        (self.now, self.wall, cluster) = (now, wall, replica.corrected(wall))
        log = LogTime(milliseconds: cluster.milliseconds).advanced(
            byMilliseconds: replica.machine.calendar.lead
        )
    }

    /// What the replica would stamp on an entry now, or its last stamp while the peers' clocks are unknown.
    package func logTime(of replica: borrowing ReplicaNode) -> LogTime {
        replica.logTime(at: now, wall: wall) ?? replica.machine.time
    }
}
