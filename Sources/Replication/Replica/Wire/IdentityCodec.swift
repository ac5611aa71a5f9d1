internal import Journal
internal import Raft

extension [UInt8] {
    mutating func append(_ directory: DirectoryID) {
        append(littleEndian: directory.high)
        append(littleEndian: directory.low)
    }

    mutating func append(_ tags: [MemberTag]) {
        append(littleEndian: UInt32(tags.count))
        for tag in tags {
            append(littleEndian: tag.node.number)
            append(tag.directory)
            append(littleEndian: tag.admittedAt.number)
        }
    }

    mutating func append(_ identity: PeerIdentity?) {
        append(flag: identity != nil)
        guard let identity else { return }
        append(identity.directory)
        append(littleEndian: identity.starts)
        append(littleEndian: identity.term.number)
        identity.lastEntry.encode(into: &self)
        append(flag: identity.isFormed)
        append(flag: identity.isRepairing)
        append(identity.members)
        append(littleEndian: identity.digestKeyMark)
        // Level 1 refuses trailing bytes, but only a level-2 cluster changes its members.
        if let membership = identity.membership { append(block: membership.encoded) }
    }
}

extension ByteReader {
    mutating func directory() throws(WireError) -> DirectoryID {
        DirectoryID(high: try uint64(), low: try uint64())
    }

    mutating func members() throws(WireError) -> [MemberTag] {
        let count = try count(minimumSize: 28, field: "number of members")
        guard count <= IdentityFile.maxMembers else { throw .invalid(field: "number of members") }
        var tags: [MemberTag] = []
        tags.reserveCapacity(count)
        for _ in 0..<count {
            tags.append(
                MemberTag(
                    node: NodeID(try uint32()),
                    directory: try directory(),
                    admittedAt: LogIndex(try uint64())
                )
            )
        }
        return tags
    }

    mutating func identity() throws(WireError) -> PeerIdentity? {
        guard try bool() else { return nil }
        var identity = PeerIdentity(
            directory: try directory(),
            starts: try uint64(),
            term: Term(try uint64()),
            lastEntry: try EntryID(from: &self),
            isFormed: try bool(),
            isRepairing: try bool(),
            members: try members(),
            digestKeyMark: try uint64()
        )
        if remaining > 4 { identity.membership = try membership() }
        return identity
    }

    mutating func membership() throws(WireError) -> Membership {
        let bytes = try block(limit: Membership.maxBytes, field: "membership")
        guard let membership = Membership(decoding: bytes) else {
            throw .invalid(field: "membership")
        }
        return membership
    }
}
