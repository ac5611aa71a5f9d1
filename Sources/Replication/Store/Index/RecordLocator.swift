import Journal
import Verification

/// The index files in use, and what has changed since they were written.
///
/// An entry is current if its data file is in the manifest, no newer index file has its record, and that has not been
/// superseded since.
struct RecordLocator: Sendable {
    /// Oldest first; no two cover the same data file.
    let files: [IndexFile]
    /// For each file, the handles of the covered data files by their positions among its sources; and the reverse.
    private(set) var handles: [[Int?]]
    private var sources: [(file: Int, source: Int)?] = []
    private(set) var superseded: OrdinalSet

    /// `current` has the handles of the manifest's data files by their sequences.
    init(
        _ files: [IndexFile] = [],
        current: [UInt64: Int] = [:],
        superseded: OrdinalSet = OrdinalSet()
    ) {
        self.files = files
        self.superseded = superseded
        handles = files.map { $0.sources.map { $0.firstBit == nil ? nil : current[$0.sequence] } }
        for file in files.indices {
            for case (let source, let handle?) in handles[file].enumerated() {
                while sources.count <= handle { sources.append(nil) }
                sources[handle] = (file, source)
            }
        }
    }

    /// The index file that covers a data file, and the position among its sources.
    func source(of handle: Int) -> (file: Int, source: Int)? {
        handle < sources.count ? sources[handle] : nil
    }

    /// Whether a data file that an index file covers has been removed.
    func hasStaleEntries(_ file: Int) -> Bool {
        zip(files[file].sources, handles[file]).contains { $0.firstBit != nil && $1 == nil }
    }

    mutating func supersede(_ ordinal: UInt64) {
        if !files.isEmpty { _ = superseded.insert(ordinal) }
    }

    /// A data file has left the manifest, and its handle may be used again.
    mutating func forget(_ handle: Int) {
        guard let (file, source) = source(of: handle) else { return }
        (handles[file][source], sources[handle]) = (nil, nil)
    }

    /// Whether the record at a position of a data file has a current entry.
    func isCurrent(_ ordinal: UInt64, at position: Int, in handle: Int) -> Bool {
        guard let (file, source) = source(of: handle) else { return false }
        return files[file].lists(position, of: source) && isNewest(ordinal, in: file)
    }

    /// The handle of an entry's data file; nil unless the entry is current.
    func handle(of entry: IndexEntry, in file: Int) -> Int? {
        isNewest(entry.ordinal, in: file) ? handles[file][Int(entry.source)] : nil
    }

    private func isNewest(_ ordinal: UInt64, in file: Int) -> Bool {
        !superseded.contains(ordinal) && !files.overrides(ordinal, after: file)
    }
}
