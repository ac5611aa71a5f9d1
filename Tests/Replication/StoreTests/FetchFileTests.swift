@testable import TestSupport
import Digest
import Journal
import Raft
import Store
import Testing
import Verification

@Suite("The list of runs that were fetched")
struct FetchFileTests {
    /// Two runs of another node, the first of which is here as a whole and the second one in part.
    private func fetched() throws -> (disk: CrashDisk, runs: [FetchedRun]) {
        var life = Life()
        for attempts in [0..<20, 20..<40] {
            for attempt in attempts { try life.open(attempt) }
            life.begin()
            try #require(life.finish() == nil)
        }
        let theirs = try #require(life.store.manifest).runs
        try #require(theirs.count == 2)
        var disk = CrashDisk()
        var runs: [FetchedRun] = []
        for run in theirs {
            var ours = run
            ours.sequence += 1 << 32
            try disk.perform(.create(file: ours.file, size: ours.bytes))
            runs.append(
                FetchedRun(
                    source: NodeID(2),
                    directory: DirectoryID(high: 3, low: 4),
                    theirs: run,
                    ours: ours,
                    count: 0
                )
            )
        }
        for operation in FetchFile.replacement(runs, temporary: RunName.temporary(9)) {
            try disk.perform(operation)
        }
        for at in runs.indices {
            let run = runs[at]
            var scan = RunScan(run.theirs, checksEnds: false)
            let end = at == 0 ? run.theirs.bytes : run.theirs.bytes / 2
            while runs[at].count < end, let piece = scan.wanted(300) {
                let bytes = try life.disk.read(
                    run.theirs.file,
                    at: piece.offset,
                    count: piece.count
                )
                try scan.take(bytes)
                try disk.perform(.write(file: run.ours.file, offset: piece.offset, bytes: bytes))
                runs[at].count = piece.offset + piece.count
                runs[at].scan = scan
                for operation in FetchFile.progress(runs[at], at: at, of: 2, piece: piece.count) {
                    try disk.perform(operation)
                }
            }
        }
        return (disk, runs)
    }

    private func open(_ disk: inout CrashDisk) throws -> [FetchedRun] {
        try StateStore.open(on: &disk, cluster: "c", node: NodeID(1)).fetched
    }

    private func isSame(_ one: FetchedRun, _ other: FetchedRun) -> Bool {
        one.source == other.source && one.directory == other.directory
            && one.theirs == other.theirs && one.ours == other.ours
    }

    @Test("has a start keep what is here of another node's state, and say how much that is")
    func kept() throws {
        var (disk, runs) = try fetched()
        let files = disk.list()
        // However often it is started.
        for _ in 0..<2 {
            let found = try open(&disk)
            try #require(found.count == 2 && zip(found, runs).allSatisfy(isSame))
            #expect(found[0].count == runs[0].theirs.bytes)
            // Only what is not known to be whole is fetched again.
            #expect(found[1].count <= runs[1].count && found[1].count > runs[1].count - 300)
            #expect(found[1].scan?.progress == runs[1].scan?.progress)
            #expect(disk.list() == files)
        }
    }

    @Test("that is damaged anywhere has runs begin anew, and none be taken for another or for more")
    func damaged() throws {
        let (whole, runs) = try fetched()
        for at in 0..<(try whole.size(of: FetchFile.name)) {
            var disk = whole
            disk.flip(FetchFile.name, at: at)
            for found in try open(&disk) {
                let run = try #require(runs.first { isSame($0, found) }, "byte \(at)")
                #expect(found.count <= run.count, "byte \(at)")
            }
        }
    }

    @Test("has a run begin anew whose mark counts more of the record index than there is")
    func impossibleMark() throws {
        var (disk, runs) = try fetched()
        var bytes = try disk.contents(FetchFile.name)
        let mark = bytes.count - 32
        let run = runs[1].theirs
        bytes.replace(at: mark, littleEndian: UInt64(run.footerOffset))
        bytes.replace(at: mark + 8, littleEndian: UInt64(run.bytes - run.footerOffset))
        bytes.replace(at: mark + 28, littleEndian: CRC32C.checksum(of: bytes[mark..<mark + 28]))
        disk.replace(FetchFile.name, with: bytes)
        #expect(try open(&disk).map(\.ours) == [runs[0].ours])
    }

    @Test("and what it names go where a start needs the room, also what was not begun")
    func givenUp() throws {
        var (disk, runs) = try fetched()
        for operation in FetchFile.replacement(
            runs.map {
                FetchedRun(
                    source: $0.source,
                    directory: nil,
                    theirs: $0.theirs,
                    ours: $0.ours,
                    count: 0
                )
            },
            temporary: RunName.temporary(9)
        ) {
            try disk.perform(operation)
        }
        let isRemoved = try StateStore.giveUpFetched(on: &disk)
        #expect(isRemoved && disk.list().isEmpty)
    }

    @Test("is removed by a start of a program that does not know it")
    func name() { #expect(RunName.isTemporary(FetchFile.name)) }

    @Test("goes once its runs are those of the node's own checkpoint, which stay")
    func installed() throws {
        var (disk, runs) = try fetched()
        let manifest = Manifest(
            cluster: "c",
            node: NodeID(1),
            entry: EntryID(term: Term(1), index: LogIndex(9)),
            time: Timestamp(milliseconds: 9),
            terms: [TermRun(term: Term(1), first: LogIndex(1))],
            hashKey: 3,
            attempts: 0,
            nextRun: 1 << 33,
            runs: runs.map(\.ours),
            head: []
        )
        try disk.perform(.create(file: RunName.manifest, size: 0))
        try disk.perform(
            .write(file: RunName.manifest, offset: 0, bytes: manifest.fileContent)
        )
        // A start without room takes none of that away, though the list is still there.
        let isRemoved = try StateStore.giveUpFetched(on: &disk)
        #expect(!isRemoved && disk.list().count == 3)
        for operation in FetchFile.replacement(runs, temporary: RunName.temporary(9)) {
            try disk.perform(operation)
        }
        let found = try open(&disk)
        #expect(found.isEmpty)
        #expect(disk.list() == ([RunName.manifest] + runs.map(\.ours.file)).sorted())
    }
}
