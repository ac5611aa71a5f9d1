internal import Journal
internal import Raft
internal import Verification

/// The readmissions that this node's log holds, but that are not applied yet.
struct PendingReadmissions {
    private var admissions: [ComingAdmission] = []

    var isEmpty: Bool { admissions.isEmpty }

    /// Drops those that a truncation after `end` has removed from the log; returns whether there were any.
    mutating func truncate(after end: LogIndex) -> Bool {
        let before = admissions.count
        admissions.removeAll { $0.tag.admittedAt > end }
        return admissions.count != before
    }

    /// Takes an entry that was appended to the log, and returns its readmission if it has one.
    mutating func append(_ entry: Entry) -> ComingAdmission? {
        guard entry.kind == .command, let readmission = Command.readmission(in: entry.payload)
        else {
            return nil
        }
        let admission = ComingAdmission(readmission, at: entry.index)
        admissions.append(admission)
        return admission
    }

    mutating func applied(through index: LogIndex) {
        admissions.removeAll { $0.tag.admittedAt <= index }
    }

    /// The directory that will replace a member's, by the newest of the entries that `counts` accepts.
    func successor(of record: MemberRecord, counts: (LogIndex) -> Bool) -> DirectoryID? {
        admissions.last { $0.replaces(record) && counts($0.tag.admittedAt) }?.tag.directory
    }
}

/// An entry of the log that lets a directory in, and is not applied yet.
struct ComingAdmission {
    let tag: MemberTag
    /// The one that it is to take the place of, if the command says so.
    let replaced: DirectoryID?

    init(_ readmission: Readmission, at index: LogIndex) {
        tag = MemberTag(readmission, at: index)
        replaced = readmission.replaces.map { DirectoryID(high: $0.high, low: $0.low) }
    }

    /// Whether another directory will stand for the member once the entry is applied, as the state machine has it.
    func replaces(_ record: MemberRecord) -> Bool {
        tag.node == record.node && tag.directory != record.directory
            && tag.admittedAt > record.admittedAt
            && (record.admittedAt == .zero || replaced == nil || replaced == record.directory)
    }
}
