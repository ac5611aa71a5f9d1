@testable import TestSupport
import Journal
import Raft
import Testing

@Suite("the files of the intake")
struct IntakeFileTests {
    private static func configuration(node: UInt32 = 1, salt: UInt64 = 7) -> JournalConfiguration {
        JournalConfiguration(cluster: "test", node: NodeID(node), salt: salt)
    }

    private static func recover(
        _ disk: inout CrashDisk,
        salt: UInt64 = 7
    ) throws -> IntakeJournal.Recovered {
        try IntakeJournal.recover(
            from: &disk,
            configuration: configuration(salt: salt),
            fileSize: 64 * 1024
        )
    }

    private static func payload(_ number: UInt64, size: Int = 300) -> [UInt8] {
        (0..<size).map { UInt8(truncatingIfNeeded: UInt64($0) &* 31 &+ number) }
    }

    private static func perform(_ operations: [DiskOperation], on disk: inout CrashDisk) throws {
        for operation in operations { try disk.perform(operation) }
    }

    /// Takes records in, one batch each.
    private static func take(
        _ count: Int,
        into journal: inout IntakeJournal,
        on disk: inout CrashDisk,
        size: Int = 300
    ) throws -> [UInt64] {
        var numbers: [UInt64] = []
        for _ in 0..<count {
            let number = journal.takeNumber()
            let item = IntakeItem.taken(number: number, payload: payload(number, size: size))
            try perform(journal.append([item]), on: &disk)
            numbers.append(number)
        }
        return numbers
    }

    private static func files(_ disk: CrashDisk) -> [String] {
        disk.list().filter { $0.hasPrefix("intake-") }
    }

    @Test("hold what was taken in and is not done, in its order, across starts")
    func roundTrip() throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        let numbers = try Self.take(5, into: &journal, on: &disk)
        try Self.perform(
            journal.append([.done(number: numbers[1]), .done(number: numbers[4])]),
            on: &disk
        )
        for salt in UInt64(8)...10 {
            var found = try Self.recover(&disk, salt: salt)
            #expect(found.records.map(\.number) == [numbers[0], numbers[2], numbers[3]])
            #expect(found.records.allSatisfy { $0.payload == Self.payload($0.number) })
            #expect(found.damage.isEmpty)
            #expect(found.journal.takeNumber() > 5)
        }
    }

    @Test(
        "are removed when nothing in them and before them is needed, and a new process makes its own"
    )
    func removal() throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        let numbers = try Self.take(40, into: &journal, on: &disk, size: 8000)
        #expect(Self.files(disk).count > 3)
        // The oldest is still needed: none goes.
        let count = Self.files(disk).count
        try Self.perform(
            journal.append(numbers.dropFirst().map { .done(number: $0) }),
            on: &disk
        )
        #expect(Self.files(disk).count >= count)
        try Self.perform(journal.append([.done(number: numbers[0])]), on: &disk)
        #expect(Self.files(disk).count == 1)

        var again = try Self.recover(&disk, salt: 9)
        #expect(again.records.isEmpty)
        let last = Self.files(disk)
        _ = try Self.take(1, into: &again.journal, on: &disk)
        #expect(Set(Self.files(disk)).isDisjoint(with: last), "an old file is written to")
    }

    @Test("a record that is written again by the next process leaves the old file")
    func rewritten() throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        let numbers = try Self.take(3, into: &journal, on: &disk)
        let old = Self.files(disk)
        var found = try Self.recover(&disk, salt: 9)
        let items = found.records.map { IntakeItem.taken(number: $0.number, payload: $0.payload) }
        try Self.perform(found.journal.append(items), on: &disk)
        #expect(Set(Self.files(disk)).isDisjoint(with: old))
        #expect(try Self.recover(&disk, salt: 10).records.map(\.number) == numbers)
    }

    @Test("stay while a later one may have their records in the page cache only")
    func rewrittenInVain() throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        let numbers = try Self.take(3, into: &journal, on: &disk)
        var second = try Self.recover(&disk, salt: 9)
        let items = second.records.map { IntakeItem.taken(number: $0.number, payload: $0.payload) }
        for operation in second.journal.append(items) {
            // The process ends there.
            if case .sync = operation { break }
            try disk.perform(operation)
        }
        var third = try Self.recover(&disk, salt: 10)
        try Self.perform(third.journal.append([items[0]]), on: &disk)
        disk = disk.afterPowerCut(.onlySynced, keepsNames: true)
        #expect(try Self.recover(&disk, salt: 11).records.map(\.number) == numbers)
    }

    @Test("are removed though a process ended while it wrote their records again")
    func rewrittenInPart() throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        let numbers = try Self.take(6, into: &journal, on: &disk)
        for salt in UInt64(9)...11 {
            var found = try Self.recover(&disk, salt: salt)
            let first = found.records.prefix(2)
            // Twice in the same file as well.
            for _ in 0..<2 {
                let items = first.map { IntakeItem.taken(number: $0.number, payload: $0.payload) }
                try Self.perform(found.journal.append(items), on: &disk)
            }
        }
        #expect(Self.files(disk).count == 4)
        var last = try Self.recover(&disk, salt: 12)
        #expect(last.records.map(\.number) == numbers)
        try Self.perform(last.journal.append(numbers.map { .done(number: $0) }), on: &disk)
        #expect(Self.files(disk).count == 1)
    }

    @Test(
        "whatever a power cut leaves of the last write, all that was durable is there, and no damage"
    )
    func powerCuts() throws {
        var random = SystemlessRandom(state: 42)
        for length in 1...12 {
            var disk = CrashDisk()
            var journal = try Self.recover(&disk).journal
            let durable = try Self.take(length, into: &journal, on: &disk)
            let torn = journal.takeNumber()
            let operations = journal.append(
                [.taken(number: torn, payload: Self.payload(torn, size: 2000))]
            )
            // All but the sync.
            try Self.perform(operations.filter { $0 != operations.last }, on: &disk)
            for _ in 0..<20 {
                let survivals: [CrashDisk.Survival] = [
                    .onlySynced, .all, .lastWrite(prefix: Int(random.next() % 2600)),
                    .sectors { _ in random.next() % 2 == 0 },
                ]
                for survival in survivals {
                    var cut = disk.afterPowerCut(survival, keepsNames: true)
                    let found = try Self.recover(&cut, salt: 8)
                    let numbers = found.records.map(\.number)
                    #expect(numbers == durable || numbers == durable + [torn])
                    #expect(
                        found.records.allSatisfy { $0.number == torn || $0.payload.count == 300 }
                    )
                    #expect(found.damage.isEmpty)
                }
            }
        }
    }

    @Test("one damaged or unreadable page costs nothing, wherever it is")
    func oneCopy() throws {
        var whole = CrashDisk()
        var journal = try Self.recover(&whole).journal
        let numbers = try Self.take(5, into: &journal, on: &whole)
        let file = try #require(Self.files(whole).first)
        let end = try #require(try whole.contents(file).lastIndex { $0 != 0 })
        for at in stride(from: 0, through: end, by: 41) {
            var disk = whole
            disk.flip(file, at: at)
            let found = try Self.recover(&disk, salt: 8)
            #expect(found.records.map(\.number) == numbers && found.damage.isEmpty, "byte \(at)")
            #expect(found.records.allSatisfy { $0.payload == Self.payload($0.number) })
        }
        for page in 0...end / 4096 {
            var disk = whole
            let zeroes = [UInt8](repeating: 0, count: 4096)
            try disk.perform(.write(file: file, offset: page * 4096, bytes: zeroes))
            let found = try Self.recover(&disk, salt: 8)
            #expect(found.records.map(\.number) == numbers && found.damage.isEmpty, "page \(page)")
        }
    }

    @Test("damage to both copies is told, and costs the records in it and no others")
    func damage() throws {
        for victim in 0..<4 {
            var disk = CrashDisk()
            var journal = try Self.recover(&disk).journal
            let numbers = try Self.take(5, into: &journal, on: &disk)
            let file = try #require(Self.files(disk).first)
            // Each frame has two sectors at most here; the first also names the cluster.
            let bytes = try disk.contents(file)
            let offsets = stride(from: 0, to: bytes.count, by: 512).filter {
                bytes[$0..<$0 + 4].elementsEqual("INTK".utf8)
            }
            #expect(offsets.count == 10)
            // All of them, then all copies.
            let at = offsets[victim] + 100
            for copy in [offsets[victim], offsets[victim + 5]] { disk.flip(file, at: copy + 100) }
            let found = try Self.recover(&disk, salt: 8)
            var expected = numbers
            expected.remove(at: victim)
            #expect(found.records.map(\.number) == expected)
            #expect(found.damage.count == 2)
            #expect(found.damage.first?.range.contains(at) == true)
        }
    }

    /// A start of a process that cannot read some files.
    private static func recover(
        _ disk: CrashDisk,
        without files: [String],
        salt: UInt64
    ) throws -> IntakeJournal.Recovered {
        var away = DiskWithout(base: disk, files: files)
        return try IntakeJournal.recover(
            from: &away,
            configuration: configuration(salt: salt),
            fileSize: 64 * 1024
        )
    }

    @Test("what a start cannot read is no damage, and stays until it can be read")
    func unread() throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        let old = try Self.take(2, into: &journal, on: &disk)
        try Self.perform(journal.append([.done(number: old[0])]), on: &disk)
        let file = try #require(Self.files(disk).first)

        var found = try Self.recover(disk, without: [file], salt: 8)
        #expect(found.records.isEmpty && found.damage.isEmpty)
        let new = try Self.take(2, into: &found.journal, on: &disk)
        try Self.perform(found.journal.append([.done(number: new[0])]), on: &disk)
        #expect(Self.files(disk).count == 2)

        let part = try #require(found.journal.unread.first)
        var bytes = [UInt8](repeating: UnreadIntake.filler, count: part.place.range.count)
        let none = try found.journal.read(bytes, of: part, isWhole: false, isLast: false)
        #expect(none.records.isEmpty && none.damage.isEmpty)
        bytes = try disk.read(file, at: part.place.range.lowerBound, count: bytes.count)
        let late = try found.journal.read(bytes, of: part, isWhole: true, isLast: true)
        #expect(late.records.map(\.number) == [old[1]] && late.damage.isEmpty)
        #expect(found.journal.unread.isEmpty)
        try Self.perform(found.journal.append([.done(number: old[1])]), on: &disk)
        #expect(Self.files(disk).count == 1)
    }

    @Test("what a start cannot read keeps its numbers, however many starts cannot read it")
    func unreadNumbers() throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        var taken = try Self.take(2, into: &journal, on: &disk)
        // A number that is given twice has this strike off the other record.
        try Self.perform(journal.append([.done(number: taken.removeFirst())]), on: &disk)
        for salt in 8..<12 {
            var found = try Self.recover(disk, without: Self.files(disk), salt: UInt64(salt))
            #expect(found.records.isEmpty && found.damage.isEmpty)
            let new = try Self.take(2, into: &found.journal, on: &disk)
            try Self.perform(found.journal.append([.done(number: new[0])]), on: &disk)
            taken.append(new[1])
        }
        #expect(try Self.recover(&disk, salt: 12).records.map(\.number) == taken)
    }

    /// A start that cannot read a page of the only file, and the last try at that page.
    private static func recover(
        _ disk: CrashDisk,
        withoutPage page: Int,
        comesBack: Bool
    ) throws -> (numbers: [UInt64], damage: [IntakePlace]) {
        let offset = page * 4096
        var away = DiskWithout(base: disk, files: files(disk), range: offset..<offset + 4096)
        var found = try IntakeJournal.recover(from: &away, configuration: configuration(salt: 8))
        let part = try #require(found.journal.unread.first)
        var bytes = try disk.contents(part.place.file)
        if !comesBack { for at in away.range { bytes[at] = UnreadIntake.filler } }
        let late = try found.journal.read(
            Array(bytes[part.place.range]),
            of: part,
            isWhole: comesBack,
            isLast: true
        )
        let records = found.records + late.records
        return (records.map(\.number), found.damage + late.damage)
    }

    @Test(
        "a last frame with one copy damaged and one unread is found late, or said to be lost",
        arguments: [0, 1]
    )
    func unreadLast(page: Int) throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        let numbers = try Self.take(5, into: &journal, on: &disk)
        let file = try #require(Self.files(disk).first)
        let fifth: Int = 4 * 512 + 100
        disk.flip(file, at: page == 0 ? 4096 + fifth : fifth)
        let back = try Self.recover(disk, withoutPage: page, comesBack: true)
        #expect(back.numbers == numbers && back.damage.isEmpty)
        let lost = try Self.recover(disk, withoutPage: page, comesBack: false)
        #expect(lost.numbers.count == 4 && !lost.damage.isEmpty)
    }

    @Test("one page that is unreadable for good is not told as a loss", arguments: [300, 5000])
    func unreadForGood(size: Int) throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        let numbers = try Self.take(2, into: &journal, on: &disk, size: size)
        for page in 0..<10 {
            let found = try Self.recover(disk, withoutPage: page, comesBack: false)
            #expect(found.numbers == numbers && found.damage.isEmpty, "page \(page)")
        }
    }

    @Test("of another node are refused")
    func strangers() throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        _ = try Self.take(1, into: &journal, on: &disk)
        #expect(throws: JournalError.self) {
            try IntakeJournal.recover(from: &disk, configuration: Self.configuration(node: 2))
        }
    }

    @Test("a file for which there is no room leaves everything as it was")
    func noRoom() throws {
        var disk = CrashDisk()
        var journal = try Self.recover(&disk).journal
        disk.isFull = true
        let number = journal.takeNumber()
        let item = IntakeItem.taken(number: number, payload: Self.payload(number))
        let operations = journal.append([item])
        #expect(throws: DiskError.self) { try Self.perform(operations, on: &disk) }
        journal.foundNoRoom()
        #expect(Self.files(disk).isEmpty && journal.diskBytes == 0)
        disk.isFull = false
        try Self.perform(journal.append([item]), on: &disk)
        #expect(try Self.recover(&disk, salt: 8).records.map(\.number) == [number])
    }
}

/// A disk that does not give some files back.
private struct DiskWithout: Disk {
    var base: CrashDisk
    let files: [String]
    /// Which bytes of them.
    var range: Range<Int> = 0..<Int.max
    func list() throws(DiskError) -> [String] { base.list() }
    func size(of file: String) throws(DiskError) -> Int { try base.size(of: file) }
    mutating func read(_ file: String, at offset: Int, count: Int) throws(DiskError) -> [UInt8] {
        guard !files.contains(file) || !range.overlaps(offset..<offset + count) else {
            throw DiskError(operation: "read \(file)", code: 5)
        }
        return try base.read(file, at: offset, count: count)
    }
    mutating func perform(_ operation: DiskOperation) throws(DiskError) {
        try base.perform(operation)
    }
}

/// SplitMix64.
private struct SystemlessRandom {
    var state: UInt64
    mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var z = state
        z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
        z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
        return z ^ (z >> 31)
    }
}
