internal import Journal
package import Raft
internal import Store
internal import Verification

/// A member that keeps the cluster from activating a level.
package struct UpgradeBlocker: Hashable, Sendable {
    package var node: NodeID
    /// What it runs; `nil` if it cannot be reached.
    package var release: Release?
}

/// Rolling upgrades: announce, activate, fence. docs/internals/raft.md has the reasoning.
extension ReplicaNode {
    /// Asks for the activation of this node's level; a `Completion` with `context` follows, unless it is refused.
    ///
    /// - Returns: the members that prevent it; empty if it was not refused.
    package mutating func finishUpgrade(context: UInt64, at now: Instant) -> [UpgradeBlocker] {
        let blockers = isFullyUpgraded ? [] : upgradeBlockers(at: now)
        if blockers.isEmpty {
            activation.wait(context: context, since: now, until: holdEnd(since: now))
        }
        return blockers
    }

    /// The cluster has activated all that this node supports.
    package var isFullyUpgraded: Bool { machine.level >= configuration.release.level }

    /// Until it has applied the floor, a node takes no open or callback, and sends nothing to another service.
    package var isBelowFloor: Bool { !machine.level.isServed }

    /// The whole cluster is below the floor, so catching up does not help this node.
    package var awaitsUpgradeFinish: Bool {
        isBelowFloor && canCommit && raft.term(at: appliedIndex) == raft.currentTerm
            && lag(at: lastTurnAt) == .caughtUp && !isActivating(at: lastTurnAt)
    }

    /// A new cluster is about to activate its level; clients that waited for it should find that done.
    package func isActivating(at now: Instant) -> Bool {
        activation.isFounder
            && (isFullyUpgraded
                ? awaitsFeedOrigin || !notary.isPublished(in: machine)
                : upgradeBlockers(at: now).isEmpty)
    }

    private func upgradeBlockers(at now: Instant) -> [UpgradeBlocker] {
        peers.all.compactMap { peer in
            let release = isReachable(peer, at: now) ? peer.release : nil
            if let release, release.level >= configuration.release.level { return nil }
            return UpgradeBlocker(node: peer.node, release: release)
        }
    }

    /// Proposes the activation, or asks the leader to, if it is wanted and every member supports it.
    mutating func driveActivation(at now: Instant) {
        guard !isFullyUpgraded else { return }
        // A replaced directory starts empty too, and so may one beside copies.
        if registry?.identity.foundedAfter != nil { activation.leaveToOperator() }
        if let own = registry?.member(node), own.admittedAt > .zero { activation.leaveToOperator() }
        guard activation.takeDemand(), let leader = raft.leader, upgradeBlockers(at: now).isEmpty
        else { return }
        let level = configuration.release.level
        guard leader == node else {
            guard activation.shouldAskLeader(at: now) else { return }
            output.send(.activationWanted(level), to: leader)
            return
        }
        guard raft.proposalRefusal == nil, activation.shouldPropose(in: raft.currentTerm)
        else { return }
        // Like a leader's first entry it needs no wall clock, so it never waits for the clocks to agree.
        _ = raft.propose([[level.number]], kind: .activation, wall: .zero, at: now, into: &actions)
        settle(at: now)
    }

    /// Lets the restore entry activate the newest level that every founder's announced release supports.
    mutating func chooseRestoreEntry() {
        // Unlike `release`, a report outlasts its link.
        let level = peers.all.compactMap { $0.report.flatMap(Release.init(announcedIn:))?.level }
            .reduce(configuration.release.level, min)
        raft.founding.restoreLevel = level.isServed ? level.number : nil
    }

    /// Whether this node can store data of a level; tells the operator once if not.
    mutating func supports(_ level: FeatureLevel) -> Bool {
        guard level > configuration.release.level else { return true }
        if activation.shouldReport(unsupported: level) {
            output.notices.append(.levelUnsupported(level))
        }
        return false
    }

    mutating func supports(_ message: Message) -> Bool {
        guard case .appendEntries(let append) = message.body,
            let level = ReplicaNode.highestActivation(in: append.entries)
        else { return true }
        return supports(level)
    }

    static func highestActivation(in entries: [Entry]) -> FeatureLevel? {
        var highest: FeatureLevel?
        for at in entries.indices where entries[at].kind == .activation {
            guard let level = entries[at].activatedLevel else { continue }
            highest = max(highest ?? level, level)
        }
        return highest
    }
}
