@testable import TestSupport
import Journal
import Raft
import Replica
import Store
import Testing
import Verification

/// Single records, of which enough is left to know another node's copy by.
extension StateScrubTests {
    /// A bit flips in the record of an attempt, `byte` bytes behind its beginning.
    private func flip(_ ordinal: UInt64, byte: Int = 30, _ cluster: Cluster, _ node: Int) throws {
        let file = try #require(try runs(cluster, node).first)
        let offset = try record(ordinal, cluster, node).offset
        try cluster.members[node].disk.flip(file, at: offset + byte)
    }

    private func hasFetched(_ cluster: Cluster, _ node: Int) -> Bool {
        cluster.notices.contains { from, notice in
            if from == node, case .installed = notice { true } else { false }
        }
    }

    @Test(
        "every node has another record damaged, in checksum, length or payload: all repair them while they serve",
        arguments: [1, 4, 7, 30]
    )
    func recordOfEach(byte: Int) throws {
        let cluster = try settled()
        for node in 0..<3 { try flip(UInt64(node + 1), byte: byte, cluster, node) }
        let isTroubled = cluster.run(atMost: .seconds(8)) {
            (0..<3).contains { cluster.look($0) { $0.condition } != .healthy }
        }
        #expect(!isTroubled && cluster.leader == 0)
        for node in 0..<3 {
            #expect(remedies(cluster, node) == [.repaired])
            #expect(cluster.look(node) { $0.stateScrubCounts.damages } == 1)
            #expect(try damage(cluster, node).isEmpty)
        }
    }

    @Test("who asks for a damaged record, or has an entry for it, waits until it is repaired")
    func neededRecord() throws {
        let cluster = try settled { $0.scrubBytesPerSecond = 0 }
        cluster.crash(2)
        try flip(1, cluster, 0)
        try flip(2, cluster, 0)
        cluster.with(0) { _ = $0.makeAvailable(Example.id("a1"), context: 7, at: cluster.now) }
        try cluster.perform(.callback(Example.callback("a2", .ringing, key: "late")), at: 0)
        #expect(cluster.run(atMost: .seconds(1)) { cluster.loaded[7] == true })
        #expect(remedies(cluster, 0) == [.repaired, .repaired] && !hasGivenUp(cluster, 0))
    }

    @Test("a place that does not keep its repair is left behind with the whole state")
    func repairedInVain() throws {
        let cluster = try settled()
        for _ in 0..<2 {
            try flip(1, cluster, 2)
            cluster.run(for: .seconds(12))
        }
        #expect(remedies(cluster, 2) == [.repaired, .kept] && hasFetched(cluster, 2))
    }

    @Test("a record that no node has: an operator has one replay its log, and all are whole again")
    func fromTheLog() throws {
        let cluster = try settled {
            $0.keepsLog = true
            $0.snapshotLag = 5
        }
        for node in 0..<3 { try flip(1, cluster, node) }
        cluster.run(for: .seconds(15))
        for node in 0..<3 { #expect(cluster.look(node) { $0.condition } == .damaged) }
        cluster.crash(2)
        for file in try runs(cluster, 2) + [RunName.manifest] {
            try cluster.members[2].disk.perform(.remove(file: file))
        }
        try cluster.start(2)
        cluster.run(for: .seconds(15))
        for node in 0..<3 {
            #expect(cluster.look(node) { $0.condition } == .healthy)
            #expect(try damage(cluster, node).isEmpty)
        }
    }

    @Test("a copy that is not the very same is not written")
    func otherVersion() throws {
        let cluster = try settled()
        cluster.intercept = { _, _, message in
            guard case .pull(.record(let trace, var payload?)) = message else { return message }
            payload[payload.count - 1] ^= 1
            return .pull(.record(trace, payload))
        }
        try flip(1, cluster, 2)
        cluster.run(for: .seconds(15))
        #expect(remedies(cluster, 2) == [.kept] && hasFetched(cluster, 2))
    }

    @Test(
        "the last whole copy is with a node that needs a checkpoint: it is taken from there first",
        arguments: [false, true]
    )
    func lastCopy(isNeeded: Bool) throws {
        let cluster = try settled { $0.keepLittleLog() }
        cluster.crash(2)
        for node in 0..<2 { try flip(1, cluster, node) }
        try decide(100..<160, cluster)
        if isNeeded {
            _ = try cluster.submit(.callback(Example.callback("a1", .ringing, key: "late")), at: 0)
        }
        cluster.run(for: .seconds(30))
        #expect(hasGivenUp(cluster, 0) == isNeeded)
        try cluster.start(2)
        cluster.run(for: .seconds(30))
        #expect(hasFetched(cluster, 2))
        for node in 0..<3 {
            #expect(cluster.look(node) { $0.condition } == .healthy)
            #expect(try damage(cluster, node).isEmpty)
        }
    }
}
