import Backup
import Journal
import Raft
import Replica
import Store
import Verification

/// One part of a data directory or a backup: a choice of part, whether the node has peers, and the part's bytes.
///
/// The other files stay as a fixture has them.
struct FilesTarget: FuzzTarget {
    static let name = "files"
    static let dictionaryFolders = ["Store"]

    private enum Part {
        case file(String, StoredFile)
        /// The directory is of level 1, so these two bring the newest formats.
        case record, head
    }

    private static let cluster = "old"
    private static let node = NodeID(1)
    private static let fileSize = 8192
    private static let recordSeeds = 40
    private static let start = Instant(nanoseconds: 1_000_000)

    private var directory: FixtureDisk
    private let backup: FixtureDisk
    private let newest: ReleasedBackup
    private let newestManifest: Manifest
    private var parts: [Part] = [.record, .head]

    init() throws {
        backup = try FixtureDisk(fixture: "backup-1.txt")
        newest = try ReleasedBackup(level: .floor)
        newestManifest = try newest.manifest()
        directory = try FixtureDisk(fixture: "directory-2.txt")
        try addIndexAndIntake()
        for (disk, isBackup) in [(directory, false), (backup, true)] {
            for name in disk.list() {
                guard let kind = StoredFile(name: name), kind.isOfBackup == isBackup else {
                    continue
                }
                parts.append(.file(name, kind))
            }
        }
    }

    func seeds() throws -> [[UInt8]] {
        try parts.enumerated().flatMap { number, part in
            try contents(of: part).map { [UInt8(number), 0] + $0 }
        }
    }

    func run(_ input: [UInt8]) throws -> Bool {
        var rest = input[...]
        let part = rest.take(oneOf: parts)
        let hasPeers = rest.take(oneOf: [false, true])
        switch part {
        case .record: return try load(record: rest)
        case .head: return try restore(head: Array(rest))
        case .file(let name, let kind):
            var disk = kind.isOfBackup ? backup : directory
            try kind.write(Array(rest), to: name, on: &disk)
            if kind.isOfBackup { return try restore(backup: &disk) }
            let isIntact = kind.isOfState ? inspectState(on: disk) : inspectLog(on: disk)
            let configuration = Self.configuration(hasPeers: hasPeers)
            do {
                _ = try ReplicaNode(recovering: &disk, configuration: configuration, at: Self.start)
            } catch { return false }
            return isIntact
        }
    }

    // MARK: Seeds

    private static func configuration(hasPeers: Bool = false) -> ReplicaConfiguration {
        let voters = hasPeers ? [node, NodeID(2), NodeID(3)] : [node]
        var configuration = ReplicaConfiguration(
            raft: RaftConfiguration(node: node, membership: Membership(voters: voters), seed: 1),
            journal: JournalConfiguration(
                cluster: cluster,
                node: node,
                salt: 1,
                segmentSize: fileSize
            ),
            incarnation: 77
        )
        configuration.state.index.minRecords = 1
        configuration.state.index.pageEntries = 4
        // The fixture's identity lists no peers.
        if !hasPeers {
            configuration.identity = IdentityConfiguration(
                fresh: DirectoryID(high: 1, low: 77),
                place: 1
            )
        }
        return configuration
    }

    /// The fixture has neither.
    private mutating func addIndexAndIntake() throws {
        let configuration = Self.configuration()
        var store = try StateStore.open(on: &directory, cluster: Self.cluster, node: Self.node)
        let hash = AttemptHash(key: try require(store.manifest, "there is a checkpoint").hashKey)
        try store.openIndex(on: &directory) { _ in }
        try store.catchUpIndex(on: &directory, configuration.state.index, hash) { _ in }
        try check(!store.indexFiles.isEmpty, "an index file is written")

        var intake = IntakeJournal(configuration.journal, fileSize: 2 * Self.fileSize)
        let callback = try require(
            ReleasedBackup(level: .initial).commands().first {
                if case .callback = $0 { true } else { false }
            },
            "the log has a callback"
        )
        let numbers = [intake.takeNumber(), intake.takeNumber()]
        let items = numbers.map { IntakeItem.taken(number: $0, payload: callback.encoded) }
        for operation in intake.append(items) + intake.append([.done(number: numbers[0])]) {
            try directory.perform(operation)
        }
    }

    private func contents(of part: Part) throws -> [[UInt8]] {
        switch part {
        case .file(let name, let kind):
            return [try kind.input(for: name, on: kind.isOfBackup ? backup : directory)]
        case .record:
            let records = try newest.records()
            return stride(from: 0, to: records.count, by: records.count / Self.recordSeeds)
                .map { records[$0] }
        case .head:
            // The backup's own head is longer than an input, because of its flows and its feed.
            var machine = StateMachine()
            let time = Example.logTime
            machine.activate(newest.level, at: EntryIndex(1), time: time)
            var kinds: Set<[UInt8]> = []
            for command in try newest.commands()
            where kinds.insert(command.kind).inserted {
                _ = machine.apply(command, at: EntryIndex(UInt64(kinds.count) + 1), time: time)
            }
            return [
                machine.encodeHead(), try ReleasedBackup(level: FeatureLevel(2)).manifest().head,
            ]
        }
    }

    // MARK: Readers

    private func load(record: ArraySlice<UInt8>) throws -> Bool {
        let hash = AttemptHash(key: newestManifest.hashKey)
        guard let listed = try? hash.listing(of: record) else { return false }
        var machine = try newestManifest.state()
        let place = RecordPlace(
            hash: listed.hash,
            location: RecordLocation(run: 1, offset: 64, length: record.count),
            isIndex: listed.ordinal >= RecordPlace.indexOrdinalBit
        )
        machine.place(place)
        guard (try? machine.load(record, from: place)) != nil else { return false }
        _ = machine.compactForm(of: record)
        var sum = StateSum(try newestManifest.state())
        let outline = try? sum.add(
            record,
            hash: listed.hash,
            ordinal: listed.ordinal,
            isOpen: listed.isOpen
        )
        if let outline { machine.readViews(of: outline.attempt) }
        return true
    }

    private func restore(head: [UInt8]) throws -> Bool {
        func rewritten(_ head: [UInt8]) -> [UInt8]? {
            try? StateMachine(
                restoring: head,
                limits: VerificationLimits(),
                hash: AttemptHash(key: 0)
            )
            .encodeHead()
        }
        guard let written = rewritten(head) else { return false }
        try check(rewritten(written) == written, "a checkpoint's head decodes to itself")
        return true
    }

    private func restore(backup: inout FixtureDisk) throws -> Bool {
        guard let inspection = try? BackupInspection(&backup) else { return false }
        try check(
            (try? BackupManifest(inspection.manifest.encoded())) == inspection.manifest,
            "a backup's manifest decodes to itself"
        )
        let target = Restoration.Target(
            cluster: "new",
            node: Self.node,
            directory: DirectoryID(high: 1, low: 2),
            salt: 3,
            segmentSize: Self.fileSize
        )
        var restored = FixtureDisk()
        return (try? Restoration.restore(from: &backup, to: &restored, as: target)) != nil
    }

    private func inspectLog(on disk: FixtureDisk) -> Bool {
        var disk = disk
        return (try? LogInspection(&disk, entries: 1...UInt64.max))?.damage.isEmpty == true
    }

    private func inspectState(on disk: FixtureDisk) -> Bool {
        var disk = disk
        let index = IndexInspection(disk.list(), on: &disk)
        return (try? StateInspection(&disk))?.damage.isEmpty == true && index.damage.isEmpty
    }
}
