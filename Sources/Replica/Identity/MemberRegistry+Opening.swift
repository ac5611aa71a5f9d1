internal import Journal
internal import Raft
internal import Verification

extension ReplicaConfiguration {
    fileprivate var members: [NodeID] {
        (raft.membership.voters + raft.membership.learners).sorted()
    }
}

extension MemberRegistry {
    /// Refuses a directory of another cluster, or of one with other members.
    static func check(
        _ disk: inout some Disk,
        _ configuration: ReplicaConfiguration
    ) throws(JournalError) {
        guard configuration.identity != nil else { return }
        try IdentityFile.check(
            &disk,
            configuration.journal,
            members: configuration.members,
            supportedLevel: configuration.release.level.number
        )
    }

    /// Opens the directory's identity for this process, with what there is to say of it.
    static func open(
        on disk: inout some Disk,
        _ configuration: ReplicaConfiguration,
        _ directory: IdentityConfiguration,
        hasLog: Bool,
        level: FeatureLevel
    ) throws(JournalError) -> (registry: MemberRegistry, notices: [Notice]) {
        let members = configuration.members
        let opened = try IdentityFile.open(
            on: &disk,
            configuration: configuration.journal,
            members: members,
            fresh: directory.fresh,
            place: directory.place,
            run: configuration.incarnation,
            hasLog: hasLog,
            level: level.number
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
            members: members,
            fresh: directory.fresh
        )
        return (registry, notices)
    }
}
