internal import Digest
internal import Journal
package import Raft
package import Verification

/// Why a cluster has no evidence.
package enum EvidenceObstacle: Hashable, Sendable {
    /// This node's secrets have no keys.
    case noOwnKeys
    /// These voters have published no keys.
    case noKeys([NodeID])
}

/// Signed checkpoints of the feed.
extension ReplicaNode {
    /// Sets or replaces the keys; the public ones follow through the log.
    package mutating func useEvidenceKeys(_ keys: EvidenceKeys?) { notary.use(keys) }

    /// The newest checkpoint that this node has collected a majority's signatures for.
    package var signedCheckpoint: SignedCheckpoint? {
        notary.checkpoint(of: raft.membership.voters)
    }

    /// Why fewer than `needed` voters could cosign; `nil` if enough can.
    package func evidenceObstacle(needing needed: Int) -> EvidenceObstacle? {
        guard notary.keys != nil else { return .noOwnKeys }
        let voters = raft.membership.voters
        let lacking = voters.filter { machine.cosigner($0.number) == nil }
        return voters.count - lacking.count < needed ? .noKeys(lacking) : nil
    }

    /// The cluster's keys, then those of each voter.
    package var verifierKeys: [VerifierKey] {
        let cluster = configuration.journal.cluster
        let origin = machine.feed.originText(cluster: cluster)
        let own = (notary.keys?.cluster ?? []).map {
            VerifierKey(.log, name: origin, $0.publicKey.bytes)
        }
        return own
            + raft.membership.voters.flatMap {
                machine.cosigner($0.number)?.verifierKeys(cluster: cluster) ?? []
            }
    }

    /// Has a checkpoint of at least `size` outcomes signed; a `LoadCompletion` with `context` follows.
    ///
    /// - Returns: false if too many clients wait.
    package mutating func awaitCheckpoint(
        covering size: UInt64,
        context: UInt64,
        maxHold: Duration?,
        at now: Instant
    ) -> Bool {
        guard notary.waitingCount < configuration.maxPendingRequests else { return false }
        notary.wait(context: context, forSize: size, until: holdEnd(of: maxHold, since: now))
        return true
    }

    mutating func driveNotary(at now: Instant, wall: WallTime) {
        if machine.has(.outcomes), isServing {
            notary.publish(in: machine, through: &proposer, at: now)
        }
        guard !notary.isIdle else { return }
        if isServing {
            let (voters, wall) = (raft.membership.voters, corrected(wall))
            for key in notary.sign(machine, voters: voters, at: now, wall: wall, into: &output) {
                load(key)
            }
        }
        notary.complete(isServing: isServing, at: now, into: &output)
    }
}
