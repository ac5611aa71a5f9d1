@testable import TestSupport
import Journal
import Raft
import Testing

@Suite("the file IDENTITY")
struct IdentityFileTests {
    private let configuration = JournalConfiguration(cluster: "c", node: NodeID(2), salt: 1)
    private let members = [NodeID(1), NodeID(2)]

    private func open(
        _ disk: inout CrashDisk,
        members: [NodeID]? = nil,
        fresh: UInt64 = 1,
        place: UInt64 = 5,
        run: UInt64 = 9,
        hasLog: Bool = false
    ) throws -> (identity: DirectoryIdentity, origin: DirectoryOrigin, damage: String?) {
        let opened = try IdentityFile.open(
            on: &disk,
            configuration: configuration,
            members: members ?? self.members,
            fresh: DirectoryID(high: fresh, low: 0),
            place: place,
            run: run,
            hasLog: hasLog
        )
        return (opened.file.identity, opened.origin, opened.damage)
    }

    @Test("a directory keeps its name and counts its starts")
    func starts() throws {
        var disk = CrashDisk()
        let first = try open(&disk)
        #expect(first.origin == .fresh && first.identity.starts == 1)
        let second = try open(&disk, fresh: 2, run: 10)
        #expect(second.origin == .known && second.identity.starts == 2)
        #expect(second.identity.directory == first.identity.directory)
        #expect(second.identity.run == 10)
    }

    @Test("what is written is read, all of it")
    func roundTrip() throws {
        var disk = CrashDisk()
        var file = try IdentityFile.open(
            on: &disk,
            configuration: configuration,
            members: members,
            fresh: DirectoryID(high: .max, low: 7),
            place: 5,
            run: 9,
            hasLog: false
        ).file
        var record = MemberRecord(
            node: NodeID(1),
            directory: DirectoryID(high: 3, low: .max),
            admittedAt: LogIndex(44)
        )
        record.starts = 6
        record.run = .max
        record.promisedTerm = Term(8)
        record.promisedEntry = EntryID(term: Term(7), index: LogIndex(1 << 40))
        file.identity.set(record)
        file.identity.isFormed = true
        file.identity.wasFormed = true
        file.identity.repairingThrough = LogIndex(0)
        file.identity.copiedFrom = DirectoryID(high: 1, low: 2)
        file.identity.restoredThrough = EntryID(term: Term(5), index: LogIndex(.max))
        for operation in file.write() { try disk.perform(operation) }
        #expect(try IdentityFile.load(from: &disk).file?.identity == file.identity)
    }

    @Test("one damaged place loses nothing, wherever it is", arguments: [0, 20, 4095, 4096, 8000])
    func damage(offset: Int) throws {
        var disk = CrashDisk()
        let before = try open(&disk)
        disk.flip(IdentityFile.name, at: offset)
        let after = try open(&disk, fresh: 2)
        #expect(after.origin == .known)
        #expect(after.identity.directory == before.identity.directory)
        #expect(after.identity.starts == before.identity.starts + 1)
        #expect(after.damage != nil)
        #expect(try open(&disk).damage == nil)
    }

    @Test("starts that lose power, one after another, lose nothing: never the only whole slot")
    func crashesInARow() throws {
        var disk = CrashDisk()
        let before = try open(&disk)
        // Each start gets a few operations far, then the power fails and tears what was written.
        for limits in [[2, 0], [2, 1, 0], [0, 2, 0, 2], [3, 2, 1, 0], [1, 3, 1, 3]] {
            var crashed = disk
            for limit in limits {
                crashed.failsAt = crashed.performed + limit + 1
                _ = try? open(&crashed)
                crashed = crashed.afterPowerCut(.lastWrite(prefix: 30), keepsNames: true)
            }
            let after = try open(&crashed, fresh: 2, hasLog: true)
            #expect(after.origin == .known, "\(limits)")
            #expect(after.identity.directory == before.identity.directory, "\(limits)")
        }
    }

    @Test("damaged in both slots it is lost, and the directory has a new name")
    func lost() throws {
        var disk = CrashDisk()
        let before = try open(&disk)
        disk.flip(IdentityFile.name, at: 100)
        disk.flip(IdentityFile.name, at: 4096 + 100)
        let after = try open(&disk, fresh: 2, hasLog: true)
        #expect(after.origin == .lost)
        #expect(after.identity.directory != before.identity.directory)
    }

    @Test(
        "one that was allowed to move is at home where it is found next, and a copy anywhere else"
    )
    func moves() throws {
        var disk = CrashDisk()
        let before = try open(&disk, place: 5)
        #expect(try open(&disk, place: 0).origin == .known)
        #expect(try open(&disk, place: 6).origin == .known)
        let after = try open(&disk, fresh: 2, place: 5)
        #expect(after.origin == .copied)
        #expect(after.identity.copiedFrom == before.identity.directory)
    }

    @Test("in another place it is a copy")
    func copies() throws {
        var disk = CrashDisk()
        let before = try open(&disk)
        let after = try open(&disk, fresh: 2, place: 6)
        #expect(after.origin == .copied)
        #expect(after.identity.copiedFrom == before.identity.directory)
        #expect(after.identity.starts == 1)
        #expect(try open(&disk, place: 6).origin == .known)
    }

    private let lists = [[2], [1, 2], [2, 3], [1, 2, 3]].map { $0.map { NodeID($0) } }

    /// The lists of members with which a node would start on a disk.
    private func accepted(_ found: CrashDisk, place: UInt64 = 5) throws -> [[NodeID]] {
        var accepted: [[NodeID]] = []
        for list in lists {
            var disk = found
            do throws(JournalError) {
                try IdentityFile.check(&disk, configuration, members: list)
            } catch {
                let refusal = JournalError.otherMembers(
                    file: IdentityFile.name,
                    found: members,
                    expected: list
                )
                #expect(error == refusal)
                #expect(throws: refusal) { try open(&disk, members: list, place: place) }
                #expect(disk.performed == found.performed)
                continue
            }
            let opened = try open(&disk, members: list, place: place)
            #expect(opened.identity.members.map(\.node) == list)
            accepted.append(list)
        }
        return accepted
    }

    @Test("the members may be others until all of them have been met, and never after")
    func settledMembers() throws {
        var disk = CrashDisk()
        _ = try open(&disk)
        #expect(try accepted(disk) == lists)
        // It has met the other one, who may have formed the cluster since.
        var file = try #require(try IdentityFile.load(from: &disk).file)
        file.identity.set(
            MemberRecord(
                node: NodeID(1),
                directory: DirectoryID(high: 3, low: 4),
                admittedAt: .zero
            )
        )
        for operation in file.write() { try disk.perform(operation) }
        #expect(try accepted(disk) == [members])
        // A copy has the same log, and goes on with nobody else either, whatever its name.
        file.identity.isFormed = true
        for operation in file.write() { try disk.perform(operation) }
        #expect(try accepted(disk, place: 6) == [members])
        #expect(try open(&disk, fresh: 2, place: 6).origin == .copied)
        #expect(try accepted(disk, place: 6) == [members])
    }

    @Test("another node's or another cluster's is refused")
    func others() throws {
        var disk = CrashDisk()
        _ = try open(&disk)
        for (cluster, node) in [("d", 2), ("c", 3)] as [(String, UInt32)] {
            #expect(throws: JournalError.self) {
                try IdentityFile.open(
                    on: &disk,
                    configuration: JournalConfiguration(
                        cluster: cluster,
                        node: NodeID(node),
                        salt: 1
                    ),
                    members: members,
                    fresh: .none,
                    place: 5,
                    run: 1,
                    hasLog: false
                )
            }
        }
    }
}
