import Raft
import Replica
import Verification

/// The parts of `GET /v1/cluster` that nodes tell each other.
extension NodeLoop {
    var ownDetails: NodeDetails {
        NodeDetails(
            intake: replica.intakeDepth(wall: wall),
            certificates: tls.expiries.compactMap { expiry in
                let time = WallTime(milliseconds: UInt64(clamping: expiry.seconds) * 1000)
                return NodeDetails.Certificate.Use(rawValue: expiry.use).map {
                    NodeDetails.Certificate(use: $0, expiresAt: time)
                }
            }
        )
    }

    func clusterLinks() -> [ClusterBody.Link] {
        let nodes = replica.raft.committedMembership.nodes
        return nodes.flatMap { from in
            nodes.filter { $0 != from }.map { to in
                let link = replica.link(from: from, to: to, at: now)
                return ClusterBody.Link(
                    from: from.number,
                    to: to.number,
                    isUp: link?.isUp,
                    roundTripMilliseconds: link?.roundTrip.map { Double($0 / 1000) / 1000 }
                )
            }
        }
    }
}

extension ClusterBody.Node {
    mutating func add(_ vitals: NodeVitals) {
        isCaughtUp = vitals.isCaughtUp
        reasonsNotToLead = vitals.preference?.reasons.filter(\.applies).map(\.name) ?? []
        slowSyncMilliseconds = vitals.isDiskSlow ? vitals.syncTime / 1_000_000 : nil
    }

    /// An unreachable node keeps its last known certificates: their expiry may be the cause.
    mutating func add(_ details: NodeDetails) {
        certificates = details.certificates.map {
            ClusterBody.Certificate(use: $0.use.rawValue, expiresAt: $0.expiresAt.milliseconds)
        }
        guard isReachable else { return }
        intake = ClusterBody.Intake(
            records: details.intake.records,
            bytes: details.intake.bytes,
            oldestSeconds: details.intake.oldestMilliseconds / 1000
        )
    }
}
