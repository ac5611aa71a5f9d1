@testable import TestSupport
import Journal
import Raft
import Testing

/// A log of several segments, and the circumstances of its next start.
private struct Start {
    var disk: CrashDisk
    let model: ModelLog
    var checkpoint = LogCheckpoint.none
    var known: EntryID?
    var settings = configuration(canRepair: true)

    init() throws { (disk, model) = try longLog(entries: 40, truncating: false) }

    /// Those that hold batches, without the preallocated one.
    var segments: [String] {
        disk.list().filter { $0.hasSuffix(".seg") && (try? disk.contents($0)[0]) != 0 }
    }

    /// A checkpoint that is far ahead of this log.
    static func laterCheckpoint(isFetched: Bool) throws -> LogCheckpoint {
        var checkpoint = try longLog(truncating: false).model.checkpoint(at: 100)
        checkpoint.isFetched = isFetched
        return checkpoint
    }

    mutating func tearNextBatch() { disk.flip(segments[segments.count - 1], at: 4095) }
    mutating func corruptSecondSegment() { disk.flip(segments[1], at: 512 + 60) }

    /// Makes the log say that its first entry has the index 17, with valid checksums.
    mutating func forgeFirstEntry() throws {
        var bytes = try disk.contents(segments[0])
        let batch = 512
        let record = batch + 48
        func length(at: Int) -> Int { Int(bytes[at]) | Int(bytes[at + 1]) << 8 }
        func seal(_ range: Range<Int>, at: Int) {
            bytes.lay(littleEndian(checksum(bytes[range])), at: at)
        }
        bytes[record + 16] ^= 0x10
        seal(record + 4..<record + 8 + length(at: record + 4), at: record)
        seal(record..<record + length(at: batch + 24), at: batch + 36)
        seal(batch..<batch + 44, at: batch + 44)
        disk.replace(segments[0], with: bytes)
    }

    /// Takes the `PROMISE` of a node that has voted for another candidate in this log's last term.
    mutating func replaceVote() throws {
        var other = CrashDisk()
        var journal = try open(&other, after: .none).journal
        let state = HardState(
            currentTerm: model.hardState.currentTerm,
            votedFor: NodeID(9),
            commitIndex: .zero
        )
        journal.append(LogWrite(number: WriteNumber(1), entries: [], hardState: state))
        _ = try journal.finish(on: &other)
        disk.replace("PROMISE", with: try other.contents("PROMISE"))
    }
}

/// What an operator sees of a start.
private enum Result: Equatable {
    case resumes, truncates, resets, truncatesAndResets, startsWithGap
    /// The text is a part of the message.
    case repairs(String)
    case repairsAndResets(String)
    case refuses(String)
}

private struct Row: CustomTestStringConvertible, Sendable {
    let testDescription: String
    let result: Result
    let arrange: @Sendable (inout Start) throws -> Void

    init(
        _ name: String,
        _ result: Result,
        _ arrange: @escaping @Sendable (inout Start) throws -> Void
    ) {
        testDescription = name
        self.result = result
        self.arrange = arrange
    }
}

/// A row for each case of `RecoveryDecision.swift` and of docs/internals/recovery.md.
private let rows: [Row] = [
    Row("a clean end", .resumes) { _ in },
    Row("a clean end, without peers or a known vote", .resumes) {
        $0.settings.canRepair = false
        $0.disk.lose("PROMISE")
    },
    Row("a torn write", .truncates) { $0.tearNextBatch() },
    Row("a torn write, without peers", .truncates) {
        $0.settings.canRepair = false
        $0.tearNextBatch()
    },
    Row("an installed checkpoint", .resets) {
        $0.checkpoint = try Start.laterCheckpoint(isFetched: true)
    },
    Row("an installed checkpoint and a torn write", .truncatesAndResets) {
        $0.checkpoint = try Start.laterCheckpoint(isFetched: true)
        $0.tearNextBatch()
    },
    Row("a broken batch before a later one", .repairs("but batch")) {
        $0.disk.flip($0.segments[$0.segments.count - 1], at: 512 + 60)
    },
    Row("a broken batch before a later segment", .repairs("begins with batch")) {
        $0.corruptSecondSegment()
    },
    Row("a zeroed segment before a later one", .repairs("was begun")) {
        $0.disk.zero($0.segments[1], 0..<4096)
    },
    Row("lost segments that the vote record names", .repairs("PROMISE names batch")) { start in
        for file in start.disk.list() where file.hasPrefix("log-") { start.disk.lose(file) }
    },
    Row("a lost last segment that an index names", .repairs("another segment follows")) { start in
        for file in start.disk.list() where file >= start.segments[start.segments.count - 1] {
            start.disk.lose(file)
        }
    },
    Row("a log without an entry that it had", .repairs("it had 5/100")) {
        $0.known = EntryID(term: Term(5), index: LogIndex(100))
    },
    Row("a shortened segment", .repairs("the file was made with")) {
        $0.disk.replace(
            $0.segments[1],
            with: Array(try $0.disk.contents($0.segments[1]).prefix(700))
        )
    },
    Row("an unreadable last batch", .repairs("cannot be read")) {
        $0.disk.losePage($0.segments[$0.segments.count - 1], at: 0)
    },
    Row("a missing segment", .repairs("is missing")) { $0.disk.lose($0.segments[1]) },
    Row("a log that ends before its checkpoint", .repairsAndResets("a checkpoint stands for")) {
        $0.checkpoint = try Start.laterCheckpoint(isFetched: false)
    },
    Row("corruption beside an installed checkpoint", .repairsAndResets("but batch")) {
        $0.checkpoint = try Start.laterCheckpoint(isFetched: true)
        $0.disk.flip($0.segments[$0.segments.count - 1], at: 512 + 60)
    },
    Row("corruption without peers", .refuses("is corrupt at byte 512")) {
        $0.settings.canRepair = false
        $0.corruptSecondSegment()
    },
    Row("a missing segment without peers", .refuses("is missing")) {
        $0.settings.canRepair = false
        $0.disk.lose($0.segments[1])
    },
    Row("corruption without a known vote", .refuses("this node's vote is unknown")) {
        $0.corruptSecondSegment()
        $0.disk.lose("PROMISE")
    },
    Row("an intact batch that contradicts the log", .refuses("follows")) {
        try $0.forgeFirstEntry()
    },
    Row("two votes in one term", .refuses("it has a vote for")) { try $0.replaceVote() },
    Row("another node's log", .refuses("belongs to node 1")) { $0.settings.node = NodeID(2) },
    Row("a missing segment that the checkpoint covers", .startsWithGap) {
        $0.checkpoint = $0.model.checkpoint(at: $0.model.hardState.commitIndex.number)
        $0.settings.canRepair = false
        $0.disk.lose($0.segments[1])
    },
    Row("a corrupt segment that the checkpoint covers", .startsWithGap) {
        $0.checkpoint = $0.model.checkpoint(at: $0.model.hardState.commitIndex.number)
        $0.disk.flip($0.segments[1], at: 20)
    },
]

@Suite("the table of recovery")
struct RecoveryTableTests {
    @Test("has the documented result", arguments: rows)
    fileprivate func result(_ row: Row) throws {
        var start = try Start()
        try row.arrange(&start)
        let operations = start.disk.performed
        let recovered: Recovered
        do {
            recovered = try LogJournal.recover(
                from: &start.disk,
                configuration: start.settings,
                after: start.checkpoint,
                through: start.known
            ) { _ in }
        } catch {
            guard case .refuses(let text) = row.result else { throw error }
            #expect("\(error)".contains(text))
            #expect(start.disk.performed == operations, "a refusal changes no file")
            return
        }
        let log = recovered.log
        let isTorn = recovered.tornTail != nil
        let corruption = recovered.damage.first(where: \.endsLog).map { "\($0.error)" }
        let hasGap = !recovered.takeJournal().holes.isEmpty
        let isReset = start.checkpoint.last.index > start.model.last
        #expect(log.hardState.isRepairing == (corruption != nil))
        if isReset { #expect(log.lastIndex == start.checkpoint.last.index) }
        switch row.result {
        case .repairs(let text), .repairsAndResets(let text):
            #expect(corruption?.contains(text) == true, "\(corruption ?? "no corruption")")
            #expect(row.result == (isReset ? .repairsAndResets(text) : .repairs(text)))
            #expect(log.hardState.votedFor == start.model.hardState.votedFor)
        case .resets, .truncatesAndResets:
            #expect(corruption == nil && isReset)
            #expect(isTorn == (row.result == .truncatesAndResets))
        case .resumes, .truncates, .startsWithGap:
            #expect(corruption == nil && log.lastIndex == start.model.last)
            #expect(isTorn == (row.result == .truncates))
            #expect(hasGap == (row.result == .startsWithGap))
        case .refuses: Issue.record("the node has started")
        }
    }
}
