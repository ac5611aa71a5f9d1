@testable import TestSupport
import Journal
import Raft
import Replica
import Testing
import Verification

@Suite("A gap in a node's log")
struct PullTests {
    /// A cluster whose last node lacks entries between two segments with neighbouring numbers.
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
        try #require(segments.count > 7)
        let size = try cluster.members[2].disk.size(of: segments[1])
        let first = try cluster.members[2].disk.read(segments[1], at: 0, count: size)
        for file in segments[1...4] { try cluster.members[2].disk.lose(segment: file) }
        // Of several entries a batch more go into a segment: the second one begins later than it did.
        cluster.intercept = { _, to, message in
            guard to == 2, case .pull(.entries(let from, let first, let entries)) = message else {
                return message
            }
            return .pull(.entries(from: from, first: first, Array(entries.prefix(5))))
        }
        try cluster.start(2)
        let isMade = cluster.run(atMost: .seconds(10)) {
            cluster.look(2) { $0.journal.holes.isEmpty } == true
        }
        try #require(isMade)
        cluster.crash(2)
        cluster.intercept = { $2 }
        try cluster.members[2].disk.lose(segment: segments[1])
        try cluster.members[2].disk.perform(.create(file: segments[1], size: 0))
        try cluster.members[2].disk.perform(.write(file: segments[1], offset: 0, bytes: first))
        try cluster.start(2)
        return cluster
    }

    @Test("is closed also when the others have removed what this node has before it")
    func othersRemoved() throws {
        let cluster = try cluster()
        let hole = try #require(cluster.look(2) { $0.journal.holes.first } ?? nil)
        let segments = try cluster.members[2].disk.list().filter { $0.hasSuffix(".seg") }
        cluster.intercept = { _, to, message in
            guard to == 2, case .pull(.entries(let from, _, _)) = message, from < hole.lowerBound
            else { return message }
            return .pull(.entries(from: from, first: hole.lowerBound, []))
        }
        let isClosed = cluster.run(atMost: .seconds(10)) {
            cluster.look(2) { $0.missingEntries } == 0
        }
        #expect(isClosed)
        // No number was left for another one: the one before it was made again.
        #expect(try cluster.members[2].disk.list().filter { $0.hasSuffix(".seg") } == segments)
        cluster.crash(2)
        try cluster.start(2)
        #expect(cluster.look(2) { $0.missingEntries } == 0)
        #expect(cluster.look(2) { $0.journal.firstIndex } == LogIndex(1))
    }

    @Test("that nobody can close keeps no other one open, and is closed once somebody can")
    func nobody() throws {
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
        for file in [segments[2], segments[5]] { try cluster.members[2].disk.lose(segment: file) }
        // The others have lost a part of the first one as well, one of them for a while.
        var lost: ClosedRange<LogIndex>?
        var isBack = false
        cluster.intercept = { from, to, message in
            guard to == 2, let lost, !isBack || from == 1,
                case .pull(.entries(let wanted, let first, let entries)) = message,
                wanted <= lost.upperBound
            else { return message }
            let there = entries.prefix { $0.index < lost.lowerBound }
            let next = there.isEmpty ? max(first, lost.upperBound.next) : first
            return .pull(.entries(from: wanted, first: next, Array(there)))
        }
        try cluster.start(2)
        let holes = try #require(cluster.look(2) { $0.journal.holes })
        try #require(holes.count == 2)
        let middle = LogIndex((holes[0].lowerBound.number + holes[0].upperBound.number) / 2)
        lost = middle...middle
        let isRestHere = cluster.run(atMost: .seconds(10)) {
            cluster.look(2) { $0.journal.holes } == [middle...middle]
        }
        #expect(isRestHere, "\(cluster.look(2) { $0.journal.holes } ?? [])")
        isBack = true
        let isClosed = cluster.run(atMost: .seconds(70)) {
            cluster.look(2) { $0.missingEntries } == 0
        }
        #expect(isClosed)
    }
}

extension MemoryDisk {
    /// A segment is gone, and its index.
    fileprivate mutating func lose(segment: String) throws {
        let name = segment.dropLast(4)
        for file in try list() where file.hasPrefix(name) { try perform(.remove(file: file)) }
    }
}
