@testable import TestSupport
import Raft
import Store
import Testing
import Verification

/// The order of events in which a merge loses an attempt, or brings one back, is seldom one that somebody thinks of.
@Suite("merges in random lives of a store")
struct RandomMergeTests {
    @Test("a start finds the newest checkpoint's state, whatever was merged, forgotten or damaged")
    func randomLives() {
        var seen: Set<RandomLife.Step> = []
        for seed in 0..<40 as Range<UInt64> {
            var random = RandomLife(seed: seed)
            do {
                for _ in 0..<250 { try random.step() }
                try random.end()
            } catch {
                let last = random.steps.suffix(30).map(\.line).joined(separator: "\n")
                Issue.record("seed \(seed): \(error), after\n\(last)")
                return
            }
            seen.formUnion(random.steps.map(\.step))
        }
        // Of what never happened nothing is shown.
        #expect(seen == Set(RandomLife.Step.allCases))
    }
}

/// What happens to a store, out of a seed.
private struct RandomLife: ~Copyable {
    enum Step: CaseIterable {
        case opened, decided, passed, evicted
        case checkpointed
        case mergeBegun, merged, mergeAbandoned
        case damaged, repaired
        case restarted
    }

    struct Broken: Error, CustomStringConvertible {
        let description: String
    }

    private(set) var steps: [(step: Step, line: String)] = []
    private var random: SeededGenerator
    private var life = Life()
    private var merge: Life.Merge?
    private var policy = MergePolicy()
    private var ids = (0..<8).map(Life.id)
    /// The state as of the newest checkpoint.
    private var checkpointed: [UInt8]?

    /// One in which attempts are forgotten soon after they were decided, and runs merged for any reason there is.
    init(seed: UInt64) {
        random = SeededGenerator(seed: seed)
        let details = 3 + random.below(5)
        life.apply(
            .settings(
                RetentionSettings(
                    retentionSeconds: UInt64(details),
                    forgetAfterSeconds: UInt64(details + random.below(6))
                )
            )
        )
        policy.maxSmallRuns = 2 + random.below(12)
        policy.minDeadBytes = random.chance(percent: 50) ? 200 : 1 << 20
        policy.maxBytes = [700, 3000, 1 << 20][random.below(3)]
    }

    mutating func step() throws {
        switch random.below(100) {
        case 0..<55: try applyEntry()
        case 55..<75: try checkpoint()
        case 75..<88: try advanceMerge()
        case 88..<99: mendRun()
        default: try restart()
        }
    }

    private mutating func note(_ step: Step, _ what: String = "") {
        steps.append((step, "\(life.machine.time.milliseconds) ms: \(step) \(what)"))
    }

    // MARK: Entries

    private mutating func applyEntry() throws {
        life.pace = [0, 0, 1, 200, 500][random.below(5)]
        switch random.below(10) {
        case 0..<3:
            let id = random.chance(percent: 25) ? try newID() : ids[random.below(ids.count)]
            try life.open(id)
            note(.opened, "\(id)")
        case 3..<7:
            let id = ids[random.below(ids.count)]
            try life.callback(id, .outcome, key: random.below(3))
            note(.decided, "\(id)")
        case 7, 8: pass(milliseconds: random.below(2000))
        default:
            life.evict()
            note(.evicted)
        }
    }

    private mutating func pass(milliseconds: Int) {
        life.pace = UInt64(milliseconds)
        life.apply(.tick)
        note(.passed)
    }

    /// An ID that carries a time (a UUIDv7), by a clock that may be ahead of the log's.
    private mutating func newID() throws -> AttemptID {
        func digits(_ number: UInt64) -> String {
            let digits = String(number, radix: 16)
            return String(repeating: "0", count: 12 - digits.count) + digits
        }
        let time = digits(life.machine.time.milliseconds + UInt64(random.below(30_000)))
        let number = digits(UInt64(ids.count))
        let id = AttemptID("va_\(time.prefix(8))-\(time.suffix(4))-7000-8000-\(number)")
        ids.append(try #require(id))
        return ids[ids.count - 1]
    }

    // MARK: The disk

    private mutating func checkpoint() throws {
        let state = life.canonical
        if let error = life.checkpoint() { throw error }
        checkpointed = state
        note(.checkpointed)
    }

    /// Begins a merge if one is due.
    private mutating func beginMerge() throws {
        let inputs = life.store.mergeCandidates(policy, life.machine.durableRetention)
        guard !inputs.isEmpty else { return }
        merge = try life.beginMerge(inputs)
        note(.mergeBegun, "\(inputs)")
        // Steps drawn one by one seldom have much forgotten, for good, before the first record is copied.
        guard random.chance(percent: 50) else { return }
        pass(milliseconds: random.below(20_000))
        try checkpoint()
    }

    private mutating func advanceMerge() throws {
        guard var merge else { return try beginMerge() }
        if !merge.waiting.isEmpty, random.chance(percent: 5) {
            life.abandon(merge)
            self.merge = nil
            return note(.mergeAbandoned)
        }
        for _ in 0...random.below(3) {
            guard try life.advance(&merge) else {
                self.merge = nil
                note(.merged)
                return try expectCheckpoint()
            }
        }
        self.merge = merge
    }

    /// Damage is found in a run, or mended.
    private mutating func mendRun() {
        let runs = (0..<100).filter(life.store.isCurrent)
        guard let run = runs.randomElement(using: &random) else { return }
        let mending: StateStore.Mending = [.none, .merge, .merge, .keep][random.below(4)]
        life.store.mend(run, mending)
        note(mending == .none ? .repaired : .damaged, "run \(run), \(mending)")
    }

    private mutating func restart() throws {
        guard checkpointed != nil else { return }
        merge = nil
        life = try Life(on: diskAfterPowerCut)
        note(.restarted)
        try expectCheckpoint()
    }

    private var diskAfterPowerCut: CrashDisk {
        life.disk.afterPowerCut(.growth(share: 0), keepsNames: false)
    }

    private func expectCheckpoint() throws {
        let found = try Life(on: diskAfterPowerCut)
        guard found.canonical == checkpointed else {
            throw Broken(description: "a start finds another state than the checkpoint's")
        }
    }

    /// All attempts expire and are forgotten: nothing of them may stay on the disk.
    mutating func end() throws {
        while merge != nil { try advanceMerge() }
        for run in 0..<100 where life.store.isCurrent(run) { life.store.mend(run, .none) }
        life.pace = 200_000_000
        for _ in 0..<2 {
            life.apply(.tick)
            try checkpoint()
        }
        // Each merge does away with a run, and then there is none to be merged.
        try life.mergeAll(within: life.store.runCount + 1)
        try expectCheckpoint()
        guard life.store.runCount == 0 else {
            throw Broken(description: "\(life.store.runCount) runs are left of what is forgotten")
        }
    }
}
