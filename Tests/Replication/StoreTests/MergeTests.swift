@testable import TestSupport
import Journal
import Raft
import Store
import Testing
import Verification

/// What a merge drops is gone; what it leaves in other runs counts again at the next start.
@Suite("merging runs while attempts are forgotten")
struct MergeTests {
    /// One in which attempts are forgotten five seconds after they were decided; each entry takes a second.
    private func life() -> Life {
        var life = Life()
        life.apply(.settings(RetentionSettings(retentionSeconds: 5, forgetAfterSeconds: 5)))
        return life
    }

    /// Whether a start from this disk finds the attempt open that was decided long ago.
    private func comesBack(_ life: borrowing Life) throws -> Bool {
        var next = try Life(on: life.disk)
        try next.loadAll(Life.id(0))
        return next.machine.presence(of: Life.id(0)) != .absent
    }

    @Test("an attempt that is kept for its ID keeps no older version of another that is forgotten")
    func keptForItsID() throws {
        var life = life()
        // The clock of who named it was far ahead.
        let ahead = try #require(AttemptID("va_7ZZZZZZZZZ0000000000000000"))
        try life.open(ahead)
        try life.callback(ahead, .outcome, key: 1)
        try life.open(0)
        #expect(life.checkpoint() == nil)
        life.pass(seconds: 10)
        #expect(life.checkpoint() == nil)
        try life.merge([0]) { life in
            try life.callback(0, .outcome, key: 1)
            life.pass(seconds: 4)
        }
        #expect(life.checkpoint() == nil)
        // The decision is forgotten by now, the time at which the merge copied what is kept is not.
        life.pass(seconds: 3)
        #expect(life.checkpoint() == nil)
        try life.mergeAll()
        #expect(try !comesBack(life))
        let isKept = life.machine.presence(of: ahead) != .absent
        #expect(isKept)
    }

    @Test("a file's expired details do not wait for its newest ones")
    func partlyExpired() throws {
        var life = Life()
        life.index += 1
        life.machine.activate(.newest, at: EntryIndex(life.index), time: life.machine.time)
        life.apply(.settings(RetentionSettings(retentionSeconds: 1000, forgetAfterSeconds: nil)))
        life.pass(seconds: 1000)
        for number in 0...1 {
            try life.open(number)
            try life.callback(number, .outcome, key: 1)
            life.pass(seconds: 250)
        }
        #expect(life.checkpoint() == nil)
        var policy = MergePolicy()
        policy.erasureSeconds = 100
        for isDue in [false, true] {
            life.pass(seconds: 300)
            #expect(life.checkpoint() == nil)
            let due = life.store.mergeCandidates(policy, life.machine.durableRetention)
            #expect(due == (isDue ? [0] : []))
        }
        try life.merge([0])
        let again = life.store.mergeCandidates(
            policy,
            life.machine.durableRetention,
            needsSpace: true
        )
        #expect(again.isEmpty)
    }

    @Test("a run that has to stay keeps what came after it")
    func kept() throws {
        var life = life()
        try life.open(0)
        #expect(life.checkpoint() == nil)
        try life.callback(0, .outcome, key: 1)
        #expect(life.checkpoint() == nil)
        life.pass(seconds: 20)
        #expect(life.checkpoint() == nil)
        life.store.mend(0, .keep)
        try life.mergeAll()
        #expect(try !comesBack(life))
        // Once it is whole again, both go.
        life.store.mend(0, .none)
        try life.mergeAll()
        #expect(life.store.runCount == 0)
    }

    @Test("one compaction removes a corrupt data file behind a backlog of expired ones")
    func corruptBehindBacklog() throws {
        var life = life()
        for number in 0..<3 {
            try life.open(number)
            #expect(life.checkpoint() == nil)
            try life.callback(number, .outcome, key: 1)
            #expect(life.checkpoint() == nil)
        }
        life.pass(seconds: 20)
        #expect(life.checkpoint() == nil)
        life.store.mend(5, .merge)
        try life.merge(life.store.mergeCandidates(MergePolicy(), life.machine.durableRetention))
        let remains = life.store.isCurrent(5)
        #expect(!remains)
        #expect(try !comesBack(life))
    }

    @Test("what is forgotten while runs are merged is not dropped before the older ones")
    func forgottenMeanwhile() throws {
        var life = life()
        try life.open(0)
        #expect(life.checkpoint() == nil)
        try life.callback(0, .outcome, key: 1)
        #expect(life.checkpoint() == nil)
        life.store.mend(1, .merge)
        let damaged = life.store.mergeCandidates(MergePolicy(), life.machine.durableRetention)
        #expect(damaged == [1])
        try life.merge(damaged) { life in
            life.pass(seconds: 20)
            #expect(life.checkpoint() == nil)
            life.evict()
        }
        #expect(try !comesBack(life))
        try life.mergeAll()
        #expect(life.store.runCount == 0)
    }
}

extension Life {
    mutating func pass(seconds: Int) { for _ in 0..<seconds { apply(.tick) } }

    /// Merges whatever is to be merged.
    mutating func mergeAll(within merges: Int = 10) throws {
        for _ in 0..<merges {
            let inputs = store.mergeCandidates(MergePolicy(), machine.durableRetention)
            guard !inputs.isEmpty else { return }
            try merge(inputs)
        }
        Issue.record("there is always more to merge")
    }

    /// Merges runs as a replica does; `meanwhile` happens when that has begun.
    mutating func merge(
        _ inputs: [Int],
        meanwhile: (inout Life) throws -> Void = { _ in }
    ) throws {
        var merge = try beginMerge(inputs)
        try meanwhile(&self)
        while try advance(&merge) {}
    }

    /// A merge under way, between whose steps anything may happen.
    struct Merge {
        let inputs: [Int]
        /// Records that were not looked at yet.
        var waiting: ArraySlice<(entry: FooterEntry, input: Int)> = []
        var moved: [(from: RecordPlace, to: RecordLocation)] = []
    }

    mutating func beginMerge(_ inputs: [Int]) throws -> Merge {
        machine.beginMerge()
        store.beginMerge(inputs)
        var merge = Merge(inputs: inputs)
        for input in inputs {
            var list = FooterScan(try #require(store.run(input)), asOf: store.checkpointIndex)
            while let (offset, count) = list.next {
                try list.take(try disk.read(list.run.file, at: offset, count: count))
            }
            merge.waiting += list.entries.map { ($0, input) }
        }
        return merge
    }

    /// Copies one record; after the last one, writes the run; then notes where its records lie.
    ///
    /// - Returns: whether there is more to do.
    mutating func advance(_ merge: inout Merge) throws -> Bool {
        if let (entry, input) = merge.waiting.popFirst() {
            let place = store.place(of: entry, in: input)
            if let copy = try copy(entry, at: place) { merge.moved.append((place, copy)) }
            return true
        }
        if store.isMergeUnderWay {
            store.sealMerge()
            while let batch = store.nextBatch(mayPublish: true) {
                let result = perform(batch)
                if case .failed(_, let error) = store.completed(batch.number, result) {
                    throw error
                }
            }
            return true
        }
        for (from, to) in merge.moved where machine.moved(from, to: to) { store.isLive(to) }
        end(merge)
        return false
    }

    /// Gives a merge up of which nothing was written yet.
    mutating func abandon(_ merge: Merge) {
        store.abandonMerge()
        end(merge)
    }

    private mutating func end(_ merge: Merge) {
        for input in merge.inputs { store.unpin(input) }
        store.releaseObsolete()
        machine.endMerge()
    }

    private mutating func copy(
        _ entry: FooterEntry,
        at place: RecordPlace
    ) throws -> RecordLocation? {
        let file = store.file(of: place.location)
        let bytes = try disk.read(file, at: entry.offset, count: entry.length)
        let payload = try StateStore.payload(
            of: entry,
            in: bytes,
            readAt: entry.offset,
            file: file
        )
        func label(_ decidedAt: LogTime?, _ isCompact: Bool) -> RecordLabel {
            RecordLabel(
                hash: entry.hash,
                ordinal: entry.ordinal,
                decidedAt: decidedAt,
                isCompact: isCompact
            )
        }
        switch try machine.copy(of: payload, at: place) {
        case .superseded: return nil
        case .forgotten(let decidedAt):
            return machine.dropped(place) ? nil : store.copy(payload, label(decidedAt, false))
        case .asItIs(let decidedAt, let isCompact):
            return store.copy(payload, label(decidedAt, isCompact))
        case .compact(let left, let decidedAt):
            return store.copy(left[...], label(decidedAt, true))
        }
    }
}
