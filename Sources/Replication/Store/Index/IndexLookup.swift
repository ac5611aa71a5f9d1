package import Journal
import Verification

/// Collects the entries of a hash from the index files whose filters match it, one read at a time.
package struct IndexLookup: Sendable {
    /// Nil for all entries.
    let hash: UInt64?
    /// The files that were in use when it began.
    let files: [IndexFile]
    private var unread: [Int]
    private(set) var found: [(entry: IndexEntry, file: Int)] = []

    init(of hash: UInt64?, in files: [IndexFile]) {
        (self.hash, self.files) = (hash, files)
        unread = files.indices.filter { hash.map(files[$0].filter.mayContain) ?? true }
    }

    /// The next read; nil when all are done.
    package var wanted: DiskRead? {
        unread.last.map { files[$0].read(hash.map(files[$0].pages) ?? files[$0].fences.indices) }
    }

    /// Takes what that read has returned.
    package mutating func take(_ bytes: [UInt8]) throws(JournalError) {
        guard let read = wanted, let file = unread.popLast() else { return }
        try files[file].forEachEntry(in: bytes, of: read) { offset in
            guard hash == nil || bytes.uint64(at: offset) == hash else { return }
            found.append((IndexEntry(bytes, at: offset), file))
        }
    }

    /// Does all reads at once.
    package func completed(on disk: inout some Disk) throws(JournalError) -> IndexLookup {
        var lookup = self
        while let read = lookup.wanted {
            try lookup.take(disk.readPatiently(read.file, at: read.offset, count: read.count))
        }
        return lookup
    }
}
