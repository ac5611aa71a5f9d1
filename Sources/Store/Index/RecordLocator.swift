import Journal
import Verification

/// The index file in use, and what has changed since it was written.
///
/// An entry is current if its data file is in the manifest and its record has not been superseded.
struct RecordLocator: Sendable {
    let file: IndexFile
    /// The handles of the covered data files by their positions among the sources, and the reverse.
    private var handles: [Int?]
    private var sources: [Int?] = []
    private var superseded: OrdinalSet
    /// A covered data file has been removed.
    private(set) var hasStaleEntries = false

    /// `current` has the handles of the manifest's data files by their sequences.
    init(_ file: IndexFile, current: [UInt64: Int], superseded: OrdinalSet = OrdinalSet()) {
        self.file = file
        self.superseded = superseded
        handles = file.sources.map { $0.firstBit == nil ? nil : current[$0.sequence] }
        for (source, handle) in handles.enumerated() {
            guard let handle else {
                if file.sources[source].firstBit != nil { hasStaleEntries = true }
                continue
            }
            while sources.count <= handle { sources.append(nil) }
            sources[handle] = source
        }
    }

    /// A covered data file's position among the sources.
    func source(of handle: Int) -> Int? { handle < sources.count ? sources[handle] : nil }

    mutating func supersede(_ ordinal: UInt64) { _ = superseded.insert(ordinal) }

    /// A data file has left the manifest, and its handle may be used again.
    mutating func forget(_ handle: Int) {
        guard let source = source(of: handle) else { return }
        (handles[source], sources[handle], hasStaleEntries) = (nil, nil, true)
    }

    /// Whether the record at a position of a data file has a current entry.
    func isCurrent(_ ordinal: UInt64, at position: Int, in handle: Int) -> Bool {
        guard let source = source(of: handle) else { return false }
        return file.lists(position, of: source) && !superseded.contains(ordinal)
    }

    /// The current entries in the pages that a read returned; with `hash`, only those that have it.
    func entries(of hash: UInt64?, in bytes: [UInt8], of read: DiskRead) throws(JournalError)
        -> [(entry: FooterEntry, handle: Int)]
    {
        var found: [(FooterEntry, Int)] = []
        try file.forEachEntry(in: bytes, of: read) { offset in
            guard hash == nil || bytes.uint64(at: offset) == hash else { return }
            let entry = IndexEntry(bytes, at: offset)
            guard let handle = handles[Int(entry.source)], !superseded.contains(entry.ordinal)
            else { return }
            found.append((entry.listed, handle))
        }
        return found
    }
}
