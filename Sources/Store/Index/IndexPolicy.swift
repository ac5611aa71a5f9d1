/// When the index file is rewritten, and its dimensions.
package struct IndexPolicy: Hashable, Sendable {
    /// A rewrite is due when this many records are located in memory, or 1/128 of the index if that is more.
    package var minRecords = 1 << 20
    /// Fills a page of 4 KiB.
    package var pageEntries = 146
    /// Bits of Bloom filter per record; with 0 every key is looked up.
    package var filterBits = 8
    /// Pages that a rewrite reads at a time.
    package var pagesPerRead = 64
    /// Records that one pass of a rebuild at startup sorts in memory.
    package var passRecords = 1 << 24
    /// Between two rewrites, so that compaction gets its turn.
    package var pause = Duration.seconds(2)
    /// A file with entries of removed data files is rewritten at this age, since they may be hashes of erased keys.
    package var staleSeconds: UInt64 = 86_400

    package init() {}
}
