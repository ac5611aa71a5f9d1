@testable import TestSupport
import Digest
import Journal
import Raft
import Replica
import Store
import Testing
import Verification

@Suite("An impossible number with a correct checksum")
struct ImpossibleNumberTests {
    private static let footerEntryBytes = 24
    private static let indexEntryBytes = 28
    private static let indexSections = 8
    private static let indexTrailerBytes = 8 + 8 * indexSections + 8
    private static let extremes: [UInt64] = [0, 1 << 40, 1 << 62, .max]

    private let base = IndexFileTests()

    private func manifest(on disk: MemoryDisk) throws -> Manifest {
        var disk = disk
        return try Manifest.read(RunName.manifest, on: &disk).manifest
    }

    /// Does with the state files what a start and the next index rewrite do; returns the file that is corrupt.
    private func corruptFile(on disk: MemoryDisk, like manifest: Manifest) throws -> String? {
        var disk = disk
        var policy = IndexPolicy()
        policy.pageEntries = 2
        do throws(JournalError) {
            var store = try StateStore.open(
                on: &disk,
                cluster: manifest.cluster,
                node: manifest.node
            )
            var machine = try manifest.state()
            try store.openIndex(on: &disk) { _ in }
            try store.catchUpIndex(on: &disk, policy, machine.hash) { _ in }
            _ = try store.locateRecords(on: &disk, into: &machine)
            for place in store.places(of: try store.lookup(of: nil).completed(on: &disk)) {
                _ = try store.lookup(of: place.place.hash).completed(on: &disk)
            }
            if !store.beginPurge(policy, machine.hash) { store.beginRewrite(policy, machine.hash) }
            _ = try store.completeRewrite(on: &disk, machine.hash)
            return nil
        } catch {
            guard case .damaged(let file, _, _) = error else { throw error }
            return file
        }
    }

    @Test("in the checkpoint makes it corrupt")
    func checkpoint() throws {
        let whole = try base.indexed().members[0].disk
        let original = try manifest(on: whole)
        let changes: [(inout Manifest) -> Void] = [
            { $0.runs[0].records = Int(UInt32.max) },
            { $0.runs[0].bytes = .max },
            { $0.runs[0].footerOffset = 0 },
            { $0.runs[0].sequence = .max },
            { $0.nextRun = .max },
            { $0.entry.index = LogIndex(1 << 63) },
            { $0.runs = Array(repeating: $0.runs[0], count: RecordLocation.maxRun + 2) },
        ]
        for (number, change) in changes.enumerated() {
            var changed = original
            change(&changed)
            var disk = whole
            try disk.replace(RunName.manifest, with: changed.encoded())
            #expect(
                try StateInspection(&disk).damage.map(\.file) == [RunName.manifest],
                "\(number)"
            )
        }
    }

    @Test("as a record count is compared with the data file before anything is reserved")
    func consistentCount() throws {
        var disk = try base.indexed().members[0].disk
        var changed = try manifest(on: disk)
        let added = Int(UInt32.max) - changed.runs[0].records
        changed.runs[0].records += added
        changed.runs[0].bytes += added * Self.footerEntryBytes
        try disk.replace(RunName.manifest, with: changed.fileContent)
        #expect(try StateInspection(&disk).damage.map(\.file) == [changed.runs[0].file])
        #expect(try corruptFile(on: disk, like: changed) == changed.runs[0].file)
    }

    @Test(
        "in a data file's record index makes that file corrupt, and a lone node replays its log",
        arguments: [(8, 1 << 62), (8, .max), (16, 0), (16, 0x1_ffff_ffff)] as [(Int, UInt64)]
    )
    func recordIndex(field: Int, value: UInt64) throws {
        let cluster = try base.indexed()
        cluster.crash(0)
        var disk = cluster.members[0].disk
        var changed = try manifest(on: disk)
        var run = changed.runs[0]
        var bytes = try #require(disk.files[run.file])
        bytes.replace(at: run.footerOffset + field, littleEndian: value)
        let list = Array(bytes[run.footerOffset...].prefix(run.records * Self.footerEntryBytes))
        run.footerChecksum = CRC32C.checksum(of: list)
        run.renumber(&bytes, at: 0)
        changed.runs[0] = run
        try disk.replace(run.file, with: bytes)
        try disk.replace(RunName.manifest, with: changed.fileContent)

        var scan = FooterScan(run, asOf: changed.entry.index)
        #expect(throws: JournalError.self) { try scan.take(list) }
        #expect(try StateInspection(&disk).damage.map(\.file) == [run.file])
        #expect(try corruptFile(on: disk, like: changed) == run.file)
        cluster.members[0].disk = disk
        try cluster.start(0)
        try cluster.awaitLeader()
        base.expectAllFound(cluster)
    }

    @Test("is not what a large ordinal in a small file is, after a long history")
    func longHistory() throws {
        let history: UInt64 = 1 << 45
        var list: [UInt8] = []
        for ordinal in [history, (8 * history) | RecordPlace.indexOrdinalBit] {
            for word: UInt64 in [7, ordinal, 1 << 32 | 8] { list.append(littleEndian: word) }
        }
        let run = Run(sequence: 1, records: 2, footerChecksum: CRC32C.checksum(of: list))
        var scan = FooterScan(run, asOf: LogIndex(history))
        try scan.take(list)
        #expect(scan.entries.count == 2)
    }

    private func summary(of bytes: [UInt8]) -> Range<Int> {
        let end = bytes.count - Self.indexTrailerBytes
        let words = (1...Self.indexSections).reduce(0) { $0 + Int(bytes.uint64(at: end + 8 * $1)) }
        return end - 8 * words..<end
    }

    @Test("anywhere in an index file's summary stops no process")
    func indexSummary() throws {
        let cluster = try base.indexed()
        let whole = cluster.members[0].disk
        let original = try manifest(on: whole)
        let name = try #require(base.indexFiles(cluster).last)
        let file = try #require(whole.files[name])
        let summary = summary(of: file)
        #expect(try corruptFile(on: whole, like: original) == nil)
        for offset in stride(from: summary.lowerBound, to: file.count - 8, by: 8) {
            for value in Self.extremes {
                var bytes = file
                bytes.replace(at: offset, littleEndian: value)
                bytes.replace(at: file.count - 8, littleEndian: CRC32C.checksum(of: bytes[summary]))
                let checksum = CRC32C.checksum(of: bytes[summary.upperBound...].dropLast(4))
                bytes.replace(at: file.count - 4, littleEndian: checksum)
                var disk = whole
                try disk.replace(name, with: bytes)
                _ = IndexInspection([name], on: &disk)
                #expect([nil, name].contains(try corruptFile(on: disk, like: original)))
            }
        }
    }

    @Test(
        "in an index file's entry makes that file corrupt",
        arguments: [(12, 1 << 30), (16, 0x1_ffff), (16, 0), (20, .max), (24, .max >> 1)]
            as [(Int, UInt32)]
    )
    func indexEntry(field: Int, value: UInt32) throws {
        let cluster = try base.indexed()
        var disk = cluster.members[0].disk
        let name = try #require(base.indexFiles(cluster).last)
        var bytes = try #require(disk.files[name])
        let salt = bytes.uint32(at: summary(of: bytes).lowerBound + 8 * 8)
        let checked = 2 * Self.indexEntryBytes + 4
        // Both entries of the page, since a newer version may override one.
        for entry in 0..<2 {
            bytes.replace(at: entry * Self.indexEntryBytes + field, littleEndian: value)
        }
        let checksum = CRC32C.checksum(of: bytes[..<checked], continuing: salt)
        bytes.replace(at: checked, littleEndian: checksum)
        try disk.replace(name, with: bytes)
        #expect(try corruptFile(on: disk, like: manifest(on: disk)) == name)
    }

    @Test("as the first index that a peer asks for gets no reply, which would not decode")
    func entriesFromZero() throws {
        let cluster = try Cluster()
        try cluster.elect(0)
        var replies: [LogIndex] = []
        cluster.intercept = { _, _, message in
            if case .pull(.entries(let from, _, _)) = message { replies.append(from) }
            return message
        }
        for index in [LogIndex.zero, LogIndex(1)] {
            let request = PeerMessage.pull(.entriesWanted(from: index, maxBytes: 1024))
            cluster.with(0) { $0.received(request, from: NodeID(2), at: cluster.now) }
            cluster.run(for: .seconds(1))
        }
        #expect(replies == [LogIndex(1)])
    }

    @Test("in a peer's status is ignored")
    func peerStatus() throws {
        let cluster = try Cluster()
        try cluster.elect(0)
        cluster.run(for: .seconds(1))
        var status = try #require(cluster.look(1) { $0.status })
        status.appliedIndex = LogIndex(.max)
        let applied = cluster.with(0) { node in
            node.received(.ping(sentAt: cluster.now, status), from: NodeID(2), at: cluster.now)
            return node.peerStates.compactMap { $0.status?.appliedIndex }
        }
        #expect(applied?.count == 2 && applied?.contains(status.appliedIndex) == false)
    }
}

extension MemoryDisk {
    fileprivate mutating func replace(_ file: String, with bytes: [UInt8]) throws {
        try perform(.truncate(file: file, size: 0))
        try perform(.write(file: file, offset: 0, bytes: bytes))
    }
}
