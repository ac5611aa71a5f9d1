import Digest
package import Journal

/// The file `CHECKPOINT` of a data directory holds the manifest twice, since no log makes it again that is not there
/// from its first entry on: one flipped bit or one sector that cannot be read costs nothing.
///
/// Each copy begins at a page of its own, the first one behind a page that says to earlier versions what this is. The size
/// of the file alone says where they are. Backups, and nodes that fetch a checkpoint, get the manifest once.
extension Manifest {
    private static let page = 4096
    private static let fileVersion: UInt32 = 2

    /// What the file holds.
    package var fileContent: [UInt8] {
        let manifest = encoded()
        var bytes: [UInt8] = []
        bytes.reserveCapacity(2 * (manifest.count + Self.page) + 4)
        bytes.append(littleEndian: Self.magic)
        bytes.append(littleEndian: Self.fileVersion)
        for _ in 1...2 {
            bytes.append(zeroes: -bytes.count & (Self.page - 1))
            bytes += manifest
        }
        bytes.append(littleEndian: CRC32C.checksum(of: bytes))
        return bytes
    }

    /// Where the copies lie in a file of this size; empty if it is none of two copies.
    private static func copies(inFileOf size: Int) -> [Range<Int>] {
        // Behind the first page: the manifest, filled up to whole pages, and the manifest.
        let both = size - page - 4
        guard both > 0 else { return [] }
        let pages = (both + 2 * page - 1) / (2 * page)
        let length = both - pages * page
        guard length > 0 else { return [] }
        let second = page + pages * page
        return [page..<page + length, second..<second + length]
    }

    /// Reads a manifest from its file.
    ///
    /// - Returns: it, and what is wrong with one of its copies.
    /// - Throws: `JournalError` if there is no whole copy, or if it is of a newer version.
    package static func read(
        _ file: String,
        on disk: inout some Disk
    ) throws(JournalError) -> (manifest: Manifest, damage: JournalError?) {
        let size: Int
        do { size = try disk.size(of: file) } catch { throw .disk(error) }
        var found: Manifest?
        var damage: JournalError?
        for copy in copies(inFileOf: size) {
            do throws(JournalError) {
                let bytes = try disk.readPatiently(file, at: copy.lowerBound, count: copy.count)
                let manifest = try Manifest(bytes, file: file)
                found = found ?? manifest
            } catch {
                guard error.isDamage else { throw error }
                damage = damage ?? error
            }
        }
        if let found {
            if damage == nil { damage = try damageBesideCopies(file, size, &disk) }
            return (found, damage)
        }
        let bytes = try disk.readPatiently(file, at: 0, count: size)
        // What could not be read a moment ago may be there again.
        if bytes.count == size, size >= page, bytes.uint64(at: 0) == magic,
            bytes.uint32(at: 8) == fileVersion
        {
            for copy in copies(inFileOf: size) {
                do throws(JournalError) {
                    return (try Manifest(Array(bytes[copy]), file: file), damage)
                } catch {
                    guard error.isDamage else { throw error }
                }
            }
            throw damage ?? .damaged(file: file, offset: 0, what: "no copy is whole")
        }
        // Earlier versions wrote it once.
        return (try Manifest(bytes, file: file), nil)
    }

    /// Damage that neither copy has shows by the checksum of the whole.
    private static func damageBesideCopies(
        _ file: String,
        _ size: Int,
        _ disk: inout some Disk
    ) throws(JournalError) -> JournalError? {
        do throws(JournalError) {
            let bytes = try disk.readPatiently(file, at: 0, count: size)
            guard bytes.count == size,
                CRC32C.checksum(of: bytes[..<(size - 4)]) == bytes.uint32(at: size - 4)
            else {
                return .damaged(file: file, offset: 0, what: "its checksum does not match")
            }
            return nil
        } catch {
            guard error.isDamage else { throw error }
            return error
        }
    }
}

extension JournalError {
    var isDamage: Bool {
        if case .damaged = self { true } else { false }
    }
}
