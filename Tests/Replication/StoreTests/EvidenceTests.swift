@testable import TestSupport
import Journal
import Raft
import Store
import Testing
import Verification

@Suite("the state of a replica that differed")
struct EvidenceTests {
    private func kept(_ disk: CrashDisk) throws -> StateInspection {
        var view = try #require(try KeptStateView(of: disk))
        return try StateInspection(&view)
    }

    @Test(
        "stays as it was while the store goes on, merges and starts anew, and is no start's state"
    )
    func stays() throws {
        var life = Life()
        try life.live(0)
        #expect(life.checkpoint() == nil)
        let entry = life.store.checkpointEntry
        try life.live(1)
        life.begin(asEvidence: true)
        #expect(life.finish() == nil)
        #expect(life.store.checkpointEntry == entry)
        let sum = try #require(try kept(life.disk).digest)
        var disk = life.disk
        let present = try StateInspection(&disk)
        #expect(present.manifest?.entry == entry && present.leftovers.isEmpty)

        for round in 2..<5 {
            // What the evidence alone needs has names of its own from a start on.
            life = try Life(on: life.disk)
            try life.live(round)
            #expect(life.checkpoint() == nil)
            try life.merge(Array(0..<life.store.runCount))
            #expect(try kept(life.disk).digest == sum, "round \(round)")
            #expect(try kept(life.disk).damage.isEmpty)
        }
        // It can be removed at any time.
        for name in life.disk.list() where name.hasPrefix("damaged-state-") {
            try life.disk.perform(.remove(file: name))
        }
        life = try Life(on: life.disk)
        var left = life.disk
        #expect(try StateInspection(&left).damage.isEmpty)
        #expect(try KeptStateView(of: left) == nil)
    }

    @Test("outlasts starts that cannot read its checkpoint", arguments: [false, true])
    func unreadCheckpoint(isFirstStart: Bool) throws {
        var life = Life()
        try life.live(0)
        #expect(life.checkpoint() == nil)
        try life.live(1)
        life.begin(asEvidence: true)
        #expect(life.finish() == nil)
        let sum = try #require(try kept(life.disk).digest)
        if !isFirstStart { life = try Life(on: life.disk) }

        let file = RunName.keptManifest
        let whole = try life.disk.read(file, at: 0, count: life.disk.size(of: file))
        let zeroes = [UInt8](repeating: 0, count: whole.count)
        try life.disk.perform(.write(file: file, offset: 0, bytes: zeroes))
        for round in 2..<5 {
            life = try Life(on: life.disk)
            try life.live(round)
            #expect(life.checkpoint() == nil)
            try life.merge(Array(0..<life.store.runCount))
        }
        try life.disk.perform(.write(file: file, offset: 0, bytes: whole))
        life = try Life(on: life.disk)
        #expect(try kept(life.disk).digest == sum)
        #expect(try kept(life.disk).damage.isEmpty)
    }

    @Test("is kept once: the next one takes its place, files and all")
    func once() throws {
        var life = Life()
        try life.live(0)
        #expect(life.checkpoint() == nil)
        var counts: [Int] = []
        for round in 1..<6 {
            try life.live(round)
            life.begin(asEvidence: true)
            #expect(life.finish() == nil)
            life = try Life(on: life.disk)
            counts.append(life.disk.list().filter { $0.hasPrefix("damaged-state-") }.count)
            #expect(try kept(life.disk).damage.isEmpty)
        }
        #expect(counts == [2, 2, 2, 2, 2])
    }

    @Test("differs in the attempts of which it does not say the same, from that entry on")
    func comparison() throws {
        var life = Life()
        try life.live(0)
        #expect(life.checkpoint() == nil)
        var before = life.disk
        let index = life.machine.appliedIndex.number
        // What came later than either state is no difference.
        try life.live(1)
        #expect(life.checkpoint() == nil)
        var after = life.disk
        var same = try StateComparison(&before, &after)
        #expect(same.count == 0 && same.through.number == index && same.attempts > 0)
        same = try StateComparison(&after, &before)
        #expect(same.count == 0)

        var one = try Life(on: before)
        var other = try Life(on: before)
        try one.callback(3, .ringing, key: 77)
        try other.callback(4, .ringing, key: 77)
        try one.open(1_001)
        try other.open(1_002)
        #expect(one.checkpoint() == nil)
        #expect(other.checkpoint() == nil)
        var (first, second) = (one.disk, other.disk)
        let found = try StateComparison(&first, &second)
        #expect(found.count == 4)
        #expect(found.differences.map(\.attempt) == [3, 4, 1_001, 1_002].map(Life.id))
        #expect(found.differences.map(\.from.number) == [1, 1, 2, 2].map { index + $0 })
        #expect(found.differences.map { $0.one == nil } == [false, false, false, true])
        #expect(found.differences.map { $0.other == nil } == [false, false, true, false])
    }
}
