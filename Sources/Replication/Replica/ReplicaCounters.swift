/// Counts since this process started, for metrics.
package struct ReplicaCounters: Hashable, Sendable {
    package var applied: UInt64 = 0
    package var undecodable: UInt64 = 0
    package var submitted: UInt64 = 0
    package var answeredLocally: UInt64 = 0
    /// Commands proposed here, forwarded ones included.
    package var proposed: UInt64 = 0
    /// Requests sent again: their first proposal or forward may have been lost.
    package var sentAgain: UInt64 = 0
    /// Commands forwarded to the leader, each as often as it was.
    package var forwardedOut: UInt64 = 0
    /// Commands taken from peers to be proposed: definitions too, copies not.
    package var forwardedIn: UInt64 = 0
    package var forwardsRefused: UInt64 = 0
    package var timedOut: UInt64 = 0
    package var roleChanges: UInt64 = 0
    /// How often a batch took longer than `ReplicaConfiguration.diskStall`.
    package var diskStalls: UInt64 = 0
    /// How often the disk turned out to have no room for another segment.
    package var timesOutOfRoom: UInt64 = 0
    /// Checks of the digest proposed here.
    package var digestChecks: UInt64 = 0
    /// Callbacks taken into the intake, those of them that came into the log, those that found no place
    /// in their attempt there, and those not taken in for lack of room.
    package var takenIn: UInt64 = 0
    package var intakeReplicated: UInt64 = 0
    package var intakeNotRecorded: UInt64 = 0
    package var intakeRefused: UInt64 = 0
    /// Entries fetched from others for segments that were missing or damaged.
    package var entriesFetched: UInt64 = 0
    package var checkpointsBegun: UInt64 = 0
    package var checkpoints: UInt64 = 0
    package var merges: UInt64 = 0
    package var storeFailures: UInt64 = 0
    /// How often this node, leading, handed over by itself to a better place.
    package var placementMoves: UInt64 = 0
    package init() {}
}
