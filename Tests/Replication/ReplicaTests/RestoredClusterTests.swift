@testable import TestSupport
import Backup
import Journal
import Raft
import Replica
import Testing
import Verification

/// A new cluster lives on what was restored from a backup of another one, in which directories had been replaced.
@Suite("a cluster on restored directories")
struct RestoredClusterTests {
    /// A node's directory is lost, and an empty one let in.
    private func replaceDirectory(of node: Int, _ cluster: Cluster) throws {
        cluster.crash(node)
        cluster.members[node].disk = MemoryDisk()
        try cluster.start(node)
        cluster.run(for: .seconds(2))
        let other = (node + 1) % 3
        let command = try cluster.readmission(of: node, by: other)
        #expect(try cluster.perform(command, at: other) == .noted)
        cluster.run(for: .milliseconds(200))
        for peer in 0..<3 where peer != node { cluster.connect(node, peer) }
        expectHealth(cluster)
    }

    private func expectHealth(
        _ cluster: Cluster,
        sourceLocation: SourceLocation = #_sourceLocation
    ) {
        cluster.run(for: .seconds(3))
        let conditions = (0..<3).map { node in cluster.look(node) { $0.condition } }
        #expect(conditions == [.healthy, .healthy, .healthy], sourceLocation: sourceLocation)
        #expect(cluster.leader != nil, sourceLocation: sourceLocation)
    }

    // MARK: Backup

    private func piece(
        _ wanted: BackupWriter.Wanted,
        of node: Int,
        _ cluster: Cluster
    ) throws -> [UInt8] {
        let now = cluster.now
        let reading = cluster.with(node) { replica -> BackupReading in
            switch wanted {
            case .file(let file, let offset):
                replica.readBackup(7, file: file, offset: UInt64(offset), context: 1, at: now)
            case .entries(let from):
                replica.readBackupLog(7, from: from.number, context: 1, at: now)
            }
        }
        if case .known(let bytes)? = reading { return bytes }
        try #require(reading == .begun)
        cluster.run(for: .milliseconds(50))
        let piece = cluster.backupPieces.removeValue(forKey: 1)
        return try #require(piece).get()
    }

    private func backup(of node: Int, _ cluster: Cluster) throws -> MemoryDisk {
        let begun = cluster.now
        let refusal = cluster.with(node) { $0.beginBackup(7, at: begun) }
        try #require(refusal == .some(nil))
        cluster.run(for: .seconds(2))
        let now = cluster.now
        guard case .ready(let contents)?? = cluster.with(node, { $0.backup(7, at: now) }) else {
            throw NotReady()
        }
        let plan = BackupWriter.Plan(
            cluster: "test",
            node: cluster.members[node].id,
            directory: .none,
            entry: contents.entry,
            firstIndex: contents.firstIndex,
            files: contents.files.map {
                .init(name: $0.name, bytes: $0.bytes, checksum: $0.checksum)
            }
        )
        var disk = MemoryDisk()
        var writer = try BackupWriter(plan, on: &disk)
        while let wanted = writer.wanted {
            try writer.take(try piece(wanted, of: node, cluster), on: &disk)
        }
        _ = try writer.finish(at: 1, on: &disk)
        return disk
    }
    private struct NotReady: Error {}

    private func cluster(from backup: MemoryDisk) throws -> Cluster {
        let cluster = try Cluster(hasDirectories: true, starting: [])
        for node in 0..<3 {
            var source = backup
            _ = try Restoration.restore(
                from: &source,
                to: &cluster.members[node].disk,
                as: .init(
                    cluster: "test",
                    node: cluster.members[node].id,
                    directory: DirectoryID(high: 90, low: UInt64(node)),
                    salt: UInt64(90 + node),
                    segmentSize: 64 * 1024
                )
            )
            // An hour later.
            cluster.members[node].skew = 3_600_000
        }
        for node in 0..<3 { try cluster.start(node) }
        return cluster
    }

    // MARK: Life

    @Test("copies found a cluster that the old one's readmissions do not disturb", arguments: 0..<3)
    func copies(lost: Int) throws {
        let cluster = try Cluster(hasDirectories: true)
        try cluster.awaitLeader()
        try cluster.open("a", at: 2)
        let older = cluster.members[2].disk
        for node in 0..<2 { try replaceDirectory(of: node, cluster) }
        for isCopy in [true, false] {
            for node in 0..<3 { cluster.crash(node) }
            if isCopy { cluster.members[2].disk = older }
            for node in 0..<3 {
                if isCopy { cluster.members[node].place += 10 }
                try cluster.start(node)
            }
            expectHealth(cluster)
        }
        try replaceDirectory(of: lost, cluster)
        try cluster.perform(.callback(Example.callback("a", .cancel)), at: lost)
        #expect(cluster.view("a", at: lost)?.outcome?.isAfterRestore == true)
    }

    @Test(
        "replaces directories and checkpoints of its own, whatever the old one did",
        arguments: 0..<3
    )
    func livesOn(lost: Int) throws {
        let old = try Cluster(hasDirectories: true)
        try old.awaitLeader()
        try old.open("a", at: 0)
        for node in 0..<2 { try replaceDirectory(of: node, old) }
        try old.open("b", at: 1)
        // A backup has what its node has heard of.
        old.run(for: .milliseconds(50))
        let new = try cluster(from: try backup(of: 2, old))
        try new.awaitLeader()
        expectHealth(new)
        try new.open("c", at: lost)

        try replaceDirectory(of: lost, new)
        new.expectEqualStates()
        // One that cannot use its checkpoint goes by the whole log, too.
        let other = (lost + 1) % 3
        new.crash(other)
        // Both copies of it.
        let size = try new.members[other].disk.size(of: "CHECKPOINT")
        for place in [4096 + 70, size - 70] {
            try new.members[other].disk.flip("CHECKPOINT", at: place)
        }
        try new.start(other)
        expectHealth(new)
        let isSetAside = new.notices.contains {
            if case .checkpointSetAside = $0.notice { $0.node == other } else { false }
        }
        #expect(isSetAside)
        try new.open("d", at: other)
        new.run(for: .seconds(1))
        new.expectEqualStates()
        for attempt in ["a", "b", "c", "d"] {
            for node in 0..<3 { #expect(new.view(attempt, at: node) != nil) }
        }
    }
}
