import Backup
import Digest
import Journal
import Store

/// A kind of file in a data directory or a backup, and how an input becomes such a file.
///
/// An input leaves out padding and second copies, on which mutations would be wasted.
enum StoredFile {
    case segment, segmentIndex, promise, identity, intake, manifest, dataFile, indexFile
    case backupManifest, entryFile

    private static let voteRecordSize = 64

    init?(name: String) {
        switch name {
        case "PROMISE": self = .promise
        case IdentityFile.name: self = .identity
        case RunName.manifest: self = .manifest
        case BackupManifest.name: self = .backupManifest
        case _ where name.hasSuffix(".seg"): self = .segment
        case _ where name.hasSuffix(".idx"): self = .segmentIndex
        case _ where name.hasSuffix(".log"): self = .entryFile
        case _ where IntakeName.sequence(name) != nil: self = .intake
        case _ where RunName.sequence(name) != nil: self = .dataFile
        case _ where IndexName.number(of: name) != nil: self = .indexFile
        default: return nil
        }
    }

    var isOfBackup: Bool { self == .backupManifest || self == .entryFile }
    var isOfState: Bool { self == .manifest || self == .dataFile || self == .indexFile }

    /// The input that gives the file as it is.
    func input(for name: String, on disk: FixtureDisk) throws -> [UInt8] {
        var disk = disk
        let bytes = try disk.content(of: name)
        switch self {
        case .segment: return bytes.withoutTrailingZeroes
        case .intake: return Array(bytes.prefix(.page)).withoutTrailingZeroes
        case .identity: return Array(bytes.prefix(.page - 4)).withoutTrailingZeroes
        case .promise: return [0, .page].flatMap { bytes[$0...].prefix(Self.voteRecordSize) }
        case .manifest: return try Manifest.read(name, on: &disk).manifest.encoded()
        default: return bytes
        }
    }

    /// Replaces the file, and corrects its checksums and what other files say about it.
    func write(_ input: [UInt8], to name: String, on disk: inout FixtureDisk) throws {
        let size = try disk.size(of: name)
        var bytes = input
        switch self {
        case .segment: bytes = input.resized(to: max(size, input.count))
        case .segmentIndex, .manifest, .backupManifest: bytes.sealWhole()
        case .promise:
            let pages = [0, 1, 0, 1].map {
                Self.votePage(input.dropFirst($0 * Self.voteRecordSize))
            }
            bytes = Array(pages.joined())
        case .identity:
            bytes = input.resized(to: .page)
            bytes.sealWhole()
            bytes += bytes
        case .intake:
            bytes = input.resized(to: size)
            bytes.sealIntakeFrames()
        case .dataFile:
            bytes.sealDataFile()
            try Self.list(dataFile: bytes, named: name, on: &disk)
        case .indexFile: bytes.sealIndexFile()
        case .entryFile:
            bytes.sealEntryFile()
            try Self.list(backupFile: bytes, named: name, on: &disk)
        }
        disk.files[name] = bytes
        guard self == .segment else { return }
        var previous: UInt32 = 0
        for segment in disk.names(withSuffix: ".seg") {
            disk.files[segment, default: []].sealSegment(after: &previous)
        }
    }

    private static func votePage(_ fields: ArraySlice<UInt8>) -> [UInt8] {
        var record = Array(fields.prefix(voteRecordSize)).resized(to: .sector)
        record.sealWhole()
        return record.resized(to: .page)
    }

    private static func list(
        dataFile bytes: [UInt8],
        named name: String,
        on disk: inout FixtureDisk
    )
        throws
    {
        var manifest = try Manifest.read(RunName.manifest, on: &disk).manifest
        let trailer = bytes.count - .dataFileTrailerSize
        for position in manifest.runs.indices where manifest.runs[position].file == name {
            manifest.runs[position].bytes = bytes.count
            manifest.runs[position].footerOffset = bytes.field(at: trailer + 16, size: 8)
            manifest.runs[position].records = bytes.field(at: trailer + 24)
            manifest.runs[position].footerChecksum = UInt32(bytes.field(at: trailer + 28))
        }
        disk.files[RunName.manifest] = manifest.fileContent
    }

    private static func list(
        backupFile bytes: [UInt8],
        named name: String,
        on disk: inout FixtureDisk
    )
        throws
    {
        var manifest = try BackupManifest.read(from: &disk)
        for position in manifest.files.indices where manifest.files[position].name == name {
            manifest.files[position].bytes = bytes.count
            manifest.files[position].sha256 = SHA256.hash(of: bytes)
        }
        disk.files[BackupManifest.name] = manifest.encoded()
    }
}
