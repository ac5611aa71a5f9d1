internal import Journal
internal import Raft
internal import Verification

extension MemberRegistry {
    /// Refuses a directory of another cluster, or of one with other members.
    ///
    /// - Returns: the membership, if the directory knows it better than the configuration does.
    static func check(
        _ disk: inout some Disk,
        _ configuration: ReplicaConfiguration
    ) throws(JournalError) -> Membership? {
        guard configuration.identity != nil else { return nil }
        try IdentityFile.check(
            &disk,
            configuration.journal,
            members: configuration.raft.membership.nodes,
            supportedLevel: configuration.release.level.number
        )
        guard let identity = try IdentityFile.load(from: &disk).file?.identity else { return nil }
        guard identity.membership == nil, identity.isFormed || identity.restoredThrough != nil
        else { return identity.membership }
        // A founder votes, even if it is started as a node that joins.
        return configuration.raft.membership.promoting(founder: configuration.raft.node)
    }

    /// Gives the directory a new identity if it has lost its vote record; see `VoteRecordLoss`.
    ///
    /// A sole voter keeps its identity: no election can go against it, and no majority could readmit it.
    static func checkVoteRecord(
        _ disk: inout some Disk,
        _ configuration: ReplicaConfiguration
    ) throws(JournalError) -> [Notice] {
        guard let fresh = configuration.identity?.fresh, !configuration.isAlone else { return [] }
        let isLost = try VoteRecordLoss.replaceIdentityIfLost(
            on: &disk,
            configuration: configuration.journal,
            fresh: fresh
        )
        return isLost ? [.identity(.voteRecordLost)] : []
    }

    /// Opens the directory's identity for this process, with what there is to say of it.
    static func open(
        on disk: inout some Disk,
        _ configuration: ReplicaConfiguration,
        _ directory: IdentityConfiguration,
        seeds: [NodeID],
        log: RecoveredLog,
        isSoleVoter: Bool,
        level: FeatureLevel
    ) throws(JournalError) -> (registry: MemberRegistry, notices: [Notice]) {
        let membership = configuration.raft.membership
        let isChanged = membership.index > .zero && membership[configuration.raft.node] != nil
        let hasLog = log.lastIndex > .zero || log.hardState.currentTerm > .zero
        let isLogEmpty = log.lastIndex == .zero
        let opened = try IdentityFile.open(
            on: &disk,
            configuration: configuration.journal,
            members: seeds,
            fresh: directory.fresh,
            place: directory.place,
            mayMove: directory.mayMove,
            run: configuration.incarnation,
            hasLog: hasLog,
            lastEntry: EntryID(term: log.terms.last?.term ?? .zero, index: log.lastIndex),
            level: level.number,
            membership: isChanged ? membership : nil,
            isSoleVoter: isSoleVoter,
            mayFound: !(directory.isBootstrapManual && isLogEmpty)
        )
        let identity = opened.file.identity
        var notices: [Notice] = [
            .identity(
                .opened(
                    identity.directory,
                    opened.origin,
                    starts: identity.starts,
                    copiedFrom: identity.copiedFrom
                )
            )
        ]
        if let damage = opened.damage { notices.append(.identity(.damaged(damage))) }
        let registry = MemberRegistry(
            file: opened.file,
            origin: opened.origin,
            mayForm: membership.index == .zero && membership.isVoter(configuration.raft.node),
            isLogEmpty: isLogEmpty,
            fresh: directory.fresh
        )
        registry.isBootstrapManual = directory.isBootstrapManual
        if identity.isSecondCluster {
            registry.exclude(.secondCluster(identity.node))
        } else if isSoleVoter, !identity.isFormed, !registry.awaitsBootstrap {
            registry.exclude(.onlyVoterLostData(identity.node))
        } else if isChanged, identity.wasFormed, !identity.isFormed {
            registry.exclude(.cannotFound(identity.node))
        } else if isSoleVoter, configuration.foundingDelay > .zero {
            registry.delaysFounding =
                !hasLog || opened.origin != .known || identity.members.count > 1
        }
        return (registry, notices)
    }
}
