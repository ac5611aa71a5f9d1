import Journal
import Replica
import Verification

/// All that a virtual node's replica has otherwise than a server's: sizes below those that a file can set.
struct VirtualSizes {
    var maxFlows = VerificationLimits().flows
    var usesDataFiles = false
    /// The limit for open attempts and the margin beyond it, in bytes.
    var openMemory: (limit: Int, margin: Int)?

    func apply(to replica: inout ReplicaConfiguration) {
        let journal = replica.journal
        replica.journal = JournalConfiguration(
            cluster: journal.cluster,
            node: journal.node,
            salt: journal.salt,
            segmentSize: 64 * 1024,
            tailBytes: 4096
        )
        replica.journal.segmentSpan = journal.segmentSpan
        replica.limits.feedPage = 4
        replica.limits.flows = maxFlows
        if let openMemory {
            (replica.state.openBytes, replica.state.minOpenMarginBytes) = openMemory
        }
        guard usesDataFiles else { return }
        replica.state.checkpointAttempts = 10
        replica.state.cacheBytes = 0
        replica.snapshotLag = 50
    }
}
