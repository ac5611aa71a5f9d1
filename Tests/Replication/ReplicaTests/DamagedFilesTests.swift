@testable import TestSupport
import Journal
import Raft
import Replica
import Store
import Testing
import Verification

private let voteRecord = "PROMISE"

/// What happens to one file while its node is down.
private enum Harm: CaseIterable {
    case deleted, emptied, zeroed, outdated

    func inflict(on file: String, of disk: inout MemoryDisk, older: MemoryDisk) throws {
        let content: [UInt8]? =
            switch self {
            case .deleted: nil
            case .emptied: []
            case .zeroed: disk.files[file].map { [UInt8](repeating: 0, count: $0.count) }
            case .outdated: older.files[file]
            }
        disk.lose(file)
        guard let content else { return }
        try disk.perform(.create(file: file, size: 0))
        try disk.perform(.write(file: file, offset: 0, bytes: content))
    }
}

/// Nodes A and B have cancelled an attempt while C was down, and then have stopped too.
///
/// While A stays away, B's directory is the only evidence that the attempt is decided.
private final class Outage {
    static let (a, b, c) = (0, 1, 2)
    let cluster: Cluster
    /// B's directory from before the cancellation.
    let older: MemoryDisk
    private let disks: [MemoryDisk]

    /// With `hasState`, B has a checkpoint, index files and several segments from before the cancellation.
    init(hasState: Bool) throws {
        cluster = try Cluster(hasDirectories: true) {
            // The scrubber also records the end of the log in `PROMISE`.
            $0.scrubBytesPerSecond = 1 << 20
            guard hasState else { return }
            $0.state.checkpointAttempts = 40
            $0.state.index.minRecords = 10
        }
        try cluster.elect(Self.a)
        if hasState { try cluster.decide(0..<70) }
        try cluster.open("a", at: Self.a, expiresIn: 86_400)
        _ = cluster.takeIn(Example.callback("a", .ringing), at: Self.b)
        cluster.run(for: .seconds(2))
        older = cluster.members[Self.b].disk
        cluster.crash(Self.c)
        try cluster.perform(.callback(Example.callback("a", .cancel)), at: Self.a)
        cluster.run(for: .seconds(2))
        for node in [Self.a, Self.b] { cluster.crash(node) }
        disks = cluster.members.map(\.disk)
    }

    var files: [String] { disks[Self.b].files.keys.sorted() }

    /// Starts B on harmed files, beside C; returns false if B refuses to start.
    func start(after harms: [(file: String, harm: Harm)]) throws -> Bool {
        for node in cluster.members.indices {
            cluster.crash(node)
            cluster.members[node].disk = disks[node]
        }
        for (file, harm) in harms {
            try harm.inflict(on: file, of: &cluster.members[Self.b].disk, older: older)
        }
        try cluster.start(Self.c)
        do { try cluster.start(Self.b) } catch is JournalError { return false }
        return true
    }

    /// Enters the right code at C; returns the attempt's state if that is committed.
    func enterRightCode() throws -> AttemptState? {
        let digits = Example.callback("a", .digits, digits: Example.right)
        let context = try cluster.submit(.callback(digits), at: Self.c)
        cluster.run(atMost: .seconds(2)) { cluster.completions[context] != nil }
        return cluster.completions[context].flatMap { _ in cluster.view("a", at: Self.c)?.state }
    }

    func condition(_ node: Int) -> NodeCondition? { cluster.look(node) { $0.condition } }
}

@Suite("a node whose files were deleted, emptied or outdated")
struct DamagedFilesTests {
    /// Whether the harms leave the log and the vote record as they once were together, which no node can detect.
    private func areUndetectable(_ harms: [(file: String, harm: Harm)], _ outage: Outage) -> Bool {
        guard let vote = harms.first(where: { $0.file == voteRecord })?.harm,
            let log = harms.first(where: { $0.file.hasSuffix(".seg") })?.harm
        else { return false }
        // Before the first vote, `PROMISE` is all zeroes and the log has no batch.
        let isBeforeFirstVote =
            vote == .zeroed && log != .outdated && !outage.files.contains(RunName.manifest)
        return isBeforeFirstVote || vote == .outdated && log == .outdated
    }

    @Test("no pair of them gives an attempt a second outcome", arguments: [false, true])
    func everyPair(hasState: Bool) throws {
        let outage = try Outage(hasState: hasState)
        let files = outage.files
        let kinds = [IdentityFile.name, voteRecord, ".seg", "intake-"]
        let kindsOfState = [RunName.manifest, ".run", ".idx", "INDEX-"]
        for kind in kinds + (hasState ? kindsOfState : []) {
            try #require(files.contains { $0.contains(kind) }, "no \(kind) in \(files)")
        }
        var secondOutcomes = 0
        for (position, first) in files.enumerated() {
            for second in files.dropFirst(position + 1) {
                for one in Harm.allCases {
                    for other in Harm.allCases {
                        let harms = [(file: first, harm: one), (file: second, harm: other)]
                        guard try outage.start(after: harms),
                            try outage.enterRightCode() == .verified
                        else { continue }
                        secondOutcomes += 1
                        #expect(areUndetectable(harms, outage), "\(harms)")
                    }
                }
            }
        }
        // The undetectable pairs show that this test can see a second outcome.
        #expect(secondOutcomes > 0)
    }

    @Test("with its files intact, the node keeps the outcome and makes the majority")
    func intact() throws {
        let outage = try Outage(hasState: false)
        #expect(try outage.start(after: []))
        #expect(try outage.enterRightCode() == .cancelled)
    }

    @Test(
        "a node that lost its vote record counts only after a readmission, also if it restarts",
        arguments: [false, true]
    )
    func readmission(isLogOutdated: Bool) throws {
        let outage = try Outage(hasState: false)
        let (cluster, a, b, c) = (outage.cluster, Outage.a, Outage.b, Outage.c)
        let segment = try #require(outage.files.first { $0.hasSuffix(".seg") })
        let log = isLogOutdated ? [(file: segment, harm: Harm.outdated)] : []
        try #require(try outage.start(after: [(voteRecord, .deleted)] + log))
        cluster.crash(b)
        try cluster.start(b)
        #expect(try outage.enterRightCode() == nil)
        #expect(outage.condition(b) == .excluded)

        try cluster.start(a)
        try cluster.awaitLeader(knownTo: [a, c])
        try cluster.perform(cluster.readmission(of: b, by: a), at: a)
        cluster.run(for: .milliseconds(200))
        for peer in [a, c] { cluster.connect(b, peer) }
        cluster.run(for: .seconds(1))
        #expect(outage.condition(b) == .healthy)
        #expect(cluster.view("a", at: b)?.state == .cancelled)
        cluster.expectEqualStates()
    }

    @Test("a start that is interrupted at any step does not hide the loss from the next one")
    func interruptedStart() throws {
        let outage = try Outage(hasState: false)
        let (cluster, b) = (outage.cluster, Outage.b)
        try #require(try outage.start(after: []))
        let intact = cluster.members[b].disk
        var steps = 0
        var isInterrupted = true
        while isInterrupted {
            cluster.crash(b)
            cluster.members[b].disk = intact
            cluster.members[b].disk.lose(voteRecord)
            cluster.members[b].disk.failsFrom = intact.performed + steps
            isInterrupted = (try? cluster.start(b)) == nil
            cluster.crash(b)
            cluster.members[b].disk.failsFrom = nil
            try cluster.start(b)
            #expect(outage.condition(b) == .excluded, "after \(steps) steps")
            steps += 1
        }
        #expect(steps > 5)
    }

    @Test(
        "a power cut that tears every node's newest vote record excludes nobody",
        arguments: [0, 1]
    )
    func tornVoteRecord(slot: Int) throws {
        let cluster = try Outage(hasState: false).cluster
        for node in 0..<3 {
            for page in [slot, slot + 2] {
                try cluster.members[node].disk.flip(voteRecord, at: page * 4096 + 25)
            }
            try cluster.start(node)
        }
        try cluster.awaitLeader()
        #expect(cluster.refusals.isEmpty)
    }

    @Test("a crash before the first vote record excludes nobody", arguments: [false, true])
    func crashBeforeFirstVote(hasFirstBatch: Bool) throws {
        let cluster = try Cluster(hasDirectories: true)
        let isDue = cluster.run(atMost: .seconds(5)) {
            guard hasFirstBatch else { return cluster.look(1) { $0.condition } == .healthy }
            return cluster.members[1].disk.files[voteRecord]?.contains { $0 != 0 } == true
        }
        try #require(isDue)
        cluster.crash(1)
        try Harm.zeroed.inflict(on: voteRecord, of: &cluster.members[1].disk, older: MemoryDisk())
        try cluster.start(1)
        try cluster.awaitLeader()
        #expect(cluster.refusals.isEmpty)
    }

    @Test("a sole voter goes on without its vote record")
    func soleVoter() throws {
        let cluster = try Cluster(hasDirectories: true, size: 1)
        try cluster.awaitLeader()
        try cluster.open("a", at: 0)
        let directory = cluster.look(0) { $0.directoryIdentity?.directory }
        cluster.crash(0)
        cluster.members[0].disk.lose(voteRecord)
        try cluster.start(0)
        try cluster.awaitLeader()
        try cluster.open("b", at: 0)
        #expect(cluster.view("a", at: 0) != nil)
        #expect(cluster.look(0) { $0.directoryIdentity?.directory } == directory)
    }
}
