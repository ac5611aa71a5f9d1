package import Raft

/// Why a data directory's log cannot be used.
package enum JournalError: Error, Hashable, Sendable, CustomStringConvertible {
    case disk(DiskError)
    /// The configured cluster name does not fit the format.
    case invalidClusterName(String)
    /// The directory belongs to another cluster.
    case otherCluster(file: String, found: String, expected: String)
    /// The directory belongs to another node.
    case otherNode(file: String, found: NodeID, expected: NodeID)
    /// The directory belongs to a cluster with other members.
    case otherMembers(file: String, found: [NodeID], expected: [NodeID])
    /// A newer program wrote this file.
    case unsupportedVersion(file: String, found: UInt32, supported: UInt32)
    /// Bytes that were durable are not what was written.
    ///
    /// Nothing has been changed or cut: the rest of the log is still there.
    case damaged(file: String, offset: Int, what: String)
    /// A segment file is not there although later ones are.
    case missing(file: String)
    /// The log is damaged and so is the second copy of term and vote: nobody can say what this
    /// node has promised.
    case promiseLost(damage: String)
    /// The directory was being restored from a backup when that came to an end.
    case unfinishedRestore(file: String)

    package var description: String {
        switch self {
        case .disk(let error): "\(error)"
        case .invalidClusterName(let name):
            "the cluster name must have 1 to \(SegmentHeader.maxClusterBytes) bytes: \"\(name)\""
        case .otherCluster(let file, let found, let expected):
            "\(file) belongs to cluster \"\(found)\", but this node is in cluster \"\(expected)\""
        case .otherNode(let file, let found, let expected):
            "\(file) belongs to node \(found.number), this is node \(expected.number)"
        case .otherMembers(let file, let found, let expected):
            """
            \(file) belongs to a cluster of nodes \(found.listed), but peers lists \(expected.listed): put \
            the old list back. To change the members, use verdict member
            """
        case .unsupportedVersion(let file, let found, let supported):
            "\(file) has format version \(found), this release supports up to \(supported); run a newer release"
        case .damaged(let file, let offset, let what):
            "\(file) is corrupt at byte \(offset): \(what)"
        case .missing(let file): "\(file) is missing"
        case .promiseLost(let damage):
            """
            \(damage); and \(Promise.file) is corrupt or missing, so this node's vote is unknown \
            and it cannot rejoin safely. Move everything except intake-*.rec out of its data directory, \
            start the node and run verdict readmit
            """
        case .unfinishedRestore(let file):
            """
            \(file) exists: the restore did not finish. Empty the directory and run verdict restore again
            """
        }
    }
}

extension [NodeID] {
    /// Their numbers, for people.
    package var listed: String { map { "\($0.number)" }.joined(separator: ", ") }
}
