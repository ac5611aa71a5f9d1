import Digest
import Journal
import Text

/// A directory in memory.
struct FixtureDisk: Disk {
    /// A larger file finds the disk full.
    private static let maxFileBytes = 4 << 20
    private static let noSuchFile: Int32 = 2
    private static let noSpace: Int32 = 28

    var files: [String: [UInt8]] = [:]

    init() {}

    /// The fixture has a line `file NAME SIZE`, then `OFFSET HEX` for each row that is not all zeroes.
    init(fixture name: String) throws {
        var file = ""
        var text = try PackageFiles.fixture(name)[...]
        while !text.isEmpty {
            let words = text.takeLine().split(separator: UInt8(ascii: " "), maxSplits: 1)
            let first = String(bounded: words[0])
            if first == "file" {
                let rest = String(bounded: words[1]).split(separator: " ")
                file = String(rest[0])
                try perform(.create(file: file, size: require(Int(rest[1]), "a size is a number")))
            } else if let offset = Int(first) {
                let bytes = try require(Hex.decode(words[1]), "a row is hexadecimal")
                try perform(.write(file: file, offset: offset, bytes: bytes))
            }
        }
    }

    func names(withSuffix suffix: String) -> [String] { list().filter { $0.hasSuffix(suffix) } }

    func content(of file: String) throws(DiskError) -> [UInt8] {
        guard let bytes = files[file] else {
            throw DiskError(operation: "open \(file)", code: Self.noSuchFile)
        }
        return bytes
    }

    func list() -> [String] { files.keys.sorted() }

    func size(of file: String) throws(DiskError) -> Int { try content(of: file).count }

    func read(_ file: String, at offset: Int, count: Int) throws(DiskError) -> [UInt8] {
        Array(try content(of: file).dropFirst(offset).prefix(count))
    }

    mutating func perform(_ operation: DiskOperation) throws(DiskError) {
        switch operation {
        case .create(let file, let size):
            files[file] = []
            try resize(file, to: size)
        case .write(let file, let offset, let bytes):
            let end = offset + bytes.count
            if try size(of: file) < end { try resize(file, to: end) }
            files[file, default: []].replaceSubrange(offset..<end, with: bytes)
        case .truncate(let file, let size): try resize(file, to: size)
        case .rename(let old, let new):
            files[new] = try content(of: old)
            files[old] = nil
        case .remove(let file): files[file] = nil
        case .sync, .syncDirectory: break
        }
    }

    private mutating func resize(_ file: String, to size: Int) throws(DiskError) {
        guard size <= Self.maxFileBytes else {
            throw DiskError(operation: "write \(file)", code: Self.noSpace)
        }
        files[file] = try content(of: file).resized(to: size)
    }
}
