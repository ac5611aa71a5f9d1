import Journal
import Raft
import Store
import Verification

/// The backup that a release has recorded for the upgrade tests; it has that level's commands and records.
struct ReleasedBackup {
    private static let entryFileHeaderBytes = 64

    let level: FeatureLevel
    private let disk: FixtureDisk

    init(level: FeatureLevel) throws {
        self.level = level
        disk = try FixtureDisk(fixture: "level-\(level.number)-backup.txt")
    }

    func manifest() throws -> Manifest { try Manifest(disk.content(of: RunName.manifest)) }

    func entries() throws -> [Entry] {
        try disk.names(withSuffix: ".log").flatMap { name in
            let records = try disk.content(of: name).dropFirst(Self.entryFileHeaderBytes)
            return try EntryRecords.entries(in: Array(records), from: name)
        }
    }

    func commands() throws -> [Command] {
        try entries().filter { $0.kind == .command }.map { try Command(decoding: $0.payload) }
    }

    func records() throws -> [[UInt8]] {
        var records: [[UInt8]] = []
        for run in try manifest().runs {
            var scan = RunScan(run)
            while let (offset, count) = scan.wanted() {
                try scan.take(disk.read(run.file, at: offset, count: count)) { _, record in
                    records.append(Array(record))
                }
            }
        }
        return records
    }
}
