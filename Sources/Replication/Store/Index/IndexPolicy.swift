/// When index files are written, and their dimensions.
package struct IndexPolicy: Hashable, Sendable {
    /// A rewrite is due when this many records are located in memory.
    package var minRecords = 1 << 20
    /// Files are merged up to this size, which bounds the time and the room that one rewrite takes.
    package var maxRecords = 1 << 26
    /// Fills a page of 4 KiB.
    package var pageEntries = 146
    /// Bits of Bloom filter per record; with 0 every key is looked up.
    package var filterBits = 16
    /// Pages that a rewrite or the scrub reads at a time.
    package var pagesPerRead = 64
    /// Records that one pass of a rebuild at startup sorts in memory.
    package var passRecords = 1 << 24
    /// Between two rewrites, so that compaction gets its turn.
    package var pause = Duration.seconds(2)
    /// A file with entries of removed data files is rewritten at this age, since they may be hashes of erased keys.
    package var staleSeconds: UInt64 = 86_400

    package init() {}

    /// The positions of the files, of these sizes, that are merged with so many new records.
    ///
    /// Only files of like size are merged, so an entry is written once more each time that the history doubles.
    package func filesToMerge(_ sizes: [Int], adding records: Int) -> [Int] {
        var total = records
        return sizes.indices.sorted { sizes[$0] < sizes[$1] }.prefix { at in
            defer { total += sizes[at] }
            return 2 * sizes[at] <= 3 * max(total, minRecords) && total + sizes[at] <= maxRecords
        }
    }
}
