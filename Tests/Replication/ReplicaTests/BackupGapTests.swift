@testable import TestSupport
import Journal
import Raft
import Replica
import Testing
import Verification

@Suite("A backup of a node whose log has a gap")
struct BackupGapTests {
    /// A cluster whose last node lacks a segment of its log, which nobody can give it.
    private func cluster() throws -> Cluster {
        let cluster = try Cluster {
            $0.keepLittleLog()
            $0.keepsLog = true
            $0.state.checkpointAttempts = 20
        }
        try cluster.elect(0)
        for i in 0..<150 { try cluster.open("a\(i)", at: i % 2) }
        cluster.run(for: .seconds(1))
        cluster.crash(2)
        let segments = try cluster.members[2].disk.list().filter { $0.hasSuffix(".seg") }
        try #require(segments.count > 4)
        try cluster.members[2].disk.perform(.remove(file: segments[1]))
        cluster.intercept = { _, to, message in
            if to == 2, case .pull(.entries) = message { return nil }
            return message
        }
        try cluster.start(2)
        try cluster.awaitLeader()
        try #require(cluster.look(2) { $0.journal.holes.count } == 1)
        return cluster
    }

    private func begin(_ cluster: Cluster, at node: Int, allowsGap: Bool) -> BackupRefusal? {
        let now = cluster.now
        return cluster.with(node) { $0.beginBackup(7, allowsGap: allowsGap, at: now) } ?? nil
    }

    private func contents(_ cluster: Cluster, at node: Int) throws -> BackupView.Contents {
        for _ in 0..<100 {
            let now = cluster.now
            if case .ready(let contents)?? = cluster.with(node, { $0.backup(7, at: now) }) {
                return contents
            }
            cluster.run(for: .milliseconds(100))
        }
        throw NotReady()
    }
    private struct NotReady: Error {}

    @Test("is refused; asked for all the same it has the state, and the log behind the gap")
    func behindGap() throws {
        let cluster = try cluster()
        #expect(begin(cluster, at: 2, allowsGap: false) == .logIncomplete)
        #expect(begin(cluster, at: 2, allowsGap: true) == nil)
        let partial = try contents(cluster, at: 2)
        let hole = try #require(cluster.look(2) { $0.journal.holes.first } ?? nil)
        #expect(partial.firstIndex == hole.upperBound.next)
        #expect(partial.firstIndex < partial.entry.index)
        // Others, asked the same way, have no gap, and give all.
        #expect(begin(cluster, at: 1, allowsGap: true) == nil)
        #expect(try contents(cluster, at: 1).firstIndex == LogIndex(1))
        // What is behind the gap can be read, what is in it cannot.
        let now = cluster.now
        let readings = cluster.with(2) { replica in
            [partial.firstIndex.previous, partial.firstIndex].map {
                replica.readBackupLog(7, from: $0.number, context: 1, at: now)
            }
        }
        #expect(readings == [.notInIt, .begun])
    }

    @Test("that is found after it was begun waits, and says so, until the gap is closed")
    func foundMeanwhile() throws {
        let cluster = try Cluster {
            $0.keepLittleLog()
            $0.keepsLog = true
            $0.state.checkpointAttempts = 20
            $0.scrubBytesPerSecond = 1 << 20
            $0.scrubInterval = .seconds(1)
        }
        try cluster.elect(0)
        for i in 0..<150 { try cluster.open("a\(i)", at: i % 2) }
        cluster.run(for: .seconds(1))
        try #require(cluster.look(2) { $0.missingEntries } == 0)

        // The checkpoint that it waits for takes a while.
        cluster.members[2].disk.fullFor = "state-"
        try cluster.open("b", at: 0)
        cluster.run(for: .seconds(1))
        #expect(begin(cluster, at: 2, allowsGap: false) == nil)
        #expect(view(cluster, at: 2) == .preparing)
        cluster.intercept = { _, to, message in
            if to == 2, case .pull(.entries) = message { return nil }
            return message
        }
        // In the first record, which the slow reading of the log comes to in its next round.
        try cluster.members[2].disk.flip("log-0000000000000001.seg", at: 570)
        for _ in 0..<60 where cluster.look(2, { $0.missingEntries }) == 0 {
            cluster.run(for: .seconds(1))
            _ = view(cluster, at: 2)
        }
        try #require(cluster.look(2) { $0.journal.firstIndex > LogIndex(1) } == true)
        #expect(view(cluster, at: 2) == .logIncomplete)
        cluster.members[2].disk.fullFor = nil
        cluster.run(for: .seconds(20))
        #expect(view(cluster, at: 2) == .logIncomplete)

        cluster.intercept = { $2 }
        cluster.run(for: .seconds(10))
        #expect(try contents(cluster, at: 2).firstIndex == LogIndex(1))
    }

    @Test("that opens while a piece is read fails, and no file is taken for removed")
    func givenUpWhileRead() throws {
        let cluster = try cluster()
        #expect(begin(cluster, at: 1, allowsGap: false) == nil)
        _ = try contents(cluster, at: 1)
        cluster.intercept = { _, _, message in
            if case .pull = message { return nil }
            return message
        }
        cluster.run(for: .milliseconds(100))
        let file = "log-0000000000000001.seg"
        let size = try cluster.members[1].disk.size(of: file)
        let zeroes = [UInt8](repeating: 0, count: size)
        try cluster.members[1].disk.perform(.write(file: file, offset: 0, bytes: zeroes))
        // The first read finds the damage, the second that the segment was given up.
        let now = cluster.now
        for context in UInt64(1)...2 {
            let reading = cluster.with(1) {
                $0.readBackupLog(7, from: 1, context: context, at: now)
            }
            #expect(reading == .begun)
        }
        cluster.run(for: .milliseconds(100))
        let piece = try #require(cluster.backupPieces[2])
        #expect(throws: JournalError.self) { try piece.get() }
        let isMissed = cluster.notices.contains { "\($0.notice)".contains("\(file) is missing") }
        #expect(!isMissed)
    }

    private func view(_ cluster: Cluster, at node: Int) -> BackupView? {
        let now = cluster.now
        return cluster.with(node) { $0.backup(7, at: now) } ?? nil
    }

    @Test("needs nobody's leave once the gap is closed")
    func closed() throws {
        let cluster = try cluster()
        cluster.intercept = { $2 }
        cluster.run(for: .seconds(10))
        #expect(begin(cluster, at: 2, allowsGap: false) == nil)
        #expect(try contents(cluster, at: 2).firstIndex == LogIndex(1))
    }
}
