package import Raft

/// Orders voters by how well they would lead; every choice of a leader asks it.
///
/// The first difference decides:
///
/// 1. Health: whether it serves, and has a working disk and the log.
/// 2. Preference: whether it is stopping, cannot call out, or is configured not to lead.
/// 3. Reach: how many of the other voters it does not hear.
/// 4. Latency: a slow disk, entries still on their way to it, and then its round trips.
/// 5. The lower node number.
package struct LeaderRanking: Sendable {
    /// The best first.
    package enum Health: Comparable, Sendable {
        case healthy, damaged, behind, lowOnSpace, diskUnusable, notServing

        init(_ status: NodeStatus?) {
            guard let status, status.condition.serves else {
                self = .notServing
                return
            }
            if status.isDiskStalled || status.room == .none {
                self = .diskUnusable
            } else if status.room == .reserve {
                self = .lowOnSpace
            } else {
                self = status.condition == .healthy ? .healthy : .damaged
            }
        }

        /// It serves, and its disk works and has space.
        var isWell: Bool { self <= .behind }
    }

    package struct Voter: Sendable {
        package var node: NodeID
        package var health = Health.healthy
        package var preference = LeaderPreference()
        package var unheardVoters = 0
        package var hasSlowDisk = false
        package var lacksEntries = false
        /// In any unit, as long as all voters have the same.
        package var latency: UInt64 = 0

        package init(_ node: NodeID) { self.node = node }

        fileprivate var key: (Health, Int, Int, Int, UInt64, NodeID) {
            let delay = (hasSlowDisk ? 2 : 0) + (lacksEntries ? 1 : 0)
            return (health, preference.rank, unheardVoters, delay, latency, node)
        }

        /// Whether a leader should give way to this voter, whatever the latency.
        func isPreferred(to leader: Voter) -> Bool {
            let (own, other) = (preference, leader.preference)
            // A voter may have fewer unreachable services only because it lacks some that work.
            let servesAsMany =
                (own.carriers.reached, own.receivers.reached) >= (
                    other.carriers.reached, other.receivers.reached
                )
            return health.isWell && health <= leader.health && own.rank < other.rank
                && (servesAsMany || other.isStopping || other.isOptedOut)
        }
    }

    /// The best first.
    package let voters: [Voter]

    package init(_ voters: [Voter]) { self.voters = voters.sorted { $0.key < $1.key } }

    package func best(where isFit: (Voter) -> Bool = { _ in true }) -> NodeID? {
        voters.first(where: isFit)?.node
    }
}
