import Journal

/// Finds records by the lists of their runs, piece by piece and without a state.
///
/// Pure: it says what it wants to read next and takes it. A list's checksum is not looked at: what is found has its own.
package struct RecordSearch: Sendable {
    /// What the list says of the record that is looked for.
    package enum Key: Hashable, Sendable {
        case offset(Int)
        case ordinal(UInt64)
    }

    private static let pieceEntries = RunScan.pieceSize / FooterEntry.size

    private let key: Key
    /// Still to be looked through, from the last one to the first.
    private var runs: [Run]
    /// Lines of the last one's list that were looked at.
    private var listed = 0
    /// Its record is read next.
    private var found: FooterEntry?

    package init(for key: Key, in runs: [Run]) {
        self.key = key
        self.runs = runs.filter { $0.records > 0 }
    }

    /// What is read next; `nil` if all runs were looked through.
    package var wanted: (file: String, offset: Int, count: Int)? {
        guard let run = runs.last else { return nil }
        if let found { return (run.file, found.offset, found.length) }
        let entries = min(run.records - listed, RecordSearch.pieceEntries)
        return (run.file, run.footerOffset + listed * FooterEntry.size, entries * FooterEntry.size)
    }

    /// Takes in what was read where `wanted` said; `nil` if that failed, and the run is passed over.
    ///
    /// - Returns: the line of the list that these bytes belong to, if they are a record's, whole or not.
    package mutating func take(_ bytes: [UInt8]?) -> FooterEntry? {
        guard let bytes, bytes.count == wanted?.count else {
            leaveRun()
            return nil
        }
        if let entry = found {
            leaveRun()
            return entry
        }
        found = stride(from: 0, to: bytes.count, by: FooterEntry.size).lazy
            .map { FooterEntry(bytes, at: $0) }
            .first { [key] in key == .offset($0.offset) || key == .ordinal($0.ordinal) }
        listed += bytes.count / FooterEntry.size
        if found == nil, listed == runs.last?.records { leaveRun() }
        return nil
    }

    private mutating func leaveRun() {
        _ = runs.popLast()
        listed = 0
        found = nil
    }
}
