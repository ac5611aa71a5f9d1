internal import Store

extension IndexPolicy {
    /// Most runs have tiny pages, filters that match much or everything, and constant rewrites.
    init(seed: UInt64) {
        self.init()
        var random = SeededRandom(seed: seed, stream: "index file")
        minRecords = random.pick([1, 1, 8, 40, minRecords])
        pageEntries = random.pick([1, 2, 2, 7, pageEntries])
        filterBits = random.pick([0, 0, 2, 16])
        pagesPerRead = random.pick([3, 16, 64])
        passRecords = random.pick([1, 30, passRecords])
        pause = .milliseconds(random.pick([200, 1000, 4000]))
        staleSeconds = random.pick([0, 20])
        maxRecords = random.pick([200, maxRecords])
    }
}
