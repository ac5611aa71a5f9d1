extension DiskError {
    /// The medium does not give back what lies there: EIO, or what file systems with checksums of their own say,
    /// EBADMSG and EUCLEAN.
    package var isUnreadable: Bool { code == 5 || code == 74 || code == 117 }

    /// How often a place is read before it counts as damaged: a read may fail for once.
    package static let triesBeforeDamage = 5
}

extension JournalError {
    /// What a read says that failed for good.
    init(_ error: DiskError, reading file: String, at offset: Int) {
        guard !error.isNoSuchFile else {
            self = .missing(file: file)
            return
        }
        self =
            error.isUnreadable
            ? .damaged(file: file, offset: offset, what: "it cannot be read: \(error.cause)")
            : .disk(error)
    }
}

/// What an unreadable place spoils: the system reads whole pages, and writes part of one only after it was read.
enum UnreadablePage {
    static let size = 4096
    /// Stands in its place: no checksum matches it.
    static let filler: UInt8 = 0xFF
}

/// What is read at a start, from a medium that may have lost some of it.
///
/// A place that cannot be read is damage like any other: the same copies mend it. Should it be the whole disk that is away,
/// nothing comes of that, since every mending begins with a write.
extension Disk {
    /// Reads bytes of which all are needed.
    ///
    /// - Throws: `JournalError.damaged` if they cannot be read however often it is tried, or the disk's error.
    package mutating func readPatiently(
        _ file: String,
        at offset: Int,
        count: Int
    ) throws(JournalError) -> [UInt8] {
        var tries = 1
        while true {
            do {
                return try read(file, at: offset, count: count)
            } catch {
                guard error.isUnreadable, tries < DiskError.triesBeforeDamage else {
                    throw JournalError(error, reading: file, at: offset)
                }
                tries += 1
            }
        }
    }

    /// Reads bytes whose parts have checksums of their own.
    ///
    /// - Returns: up to `count` bytes, and which pages of the file cannot be read. Filler stands in their place, so that what
    ///   is in them counts as damaged, and all else as what it is.
    package mutating func readAround(
        _ file: String,
        at offset: Int,
        count: Int
    ) throws(DiskError) -> (bytes: [UInt8], unreadable: [Range<Int>]) {
        do {
            return (try read(file, at: offset, count: count), [])
        } catch {
            guard error.isUnreadable else { throw error }
        }
        let end = min(offset + count, try size(of: file))
        var bytes: [UInt8] = []
        var unreadable: [Range<Int>] = []
        while offset + bytes.count < end {
            let at = offset + bytes.count
            let page = at / UnreadablePage.size * UnreadablePage.size
            let next = min(page + UnreadablePage.size, end)
            do throws(JournalError) {
                let piece = try readPatiently(file, at: at, count: next - at)
                if piece.isEmpty { break }  // cut short meanwhile
                bytes += piece
            } catch {
                if case .disk(let error) = error { throw error }
                bytes += repeatElement(UnreadablePage.filler, count: next - at)
                unreadable.append(page..<page + UnreadablePage.size)
            }
        }
        return (bytes, unreadable)
    }
}

/// A disk for who only looks: all of it can be read, and what the medium does not give back is told apart.
package struct ReadableDisk<Base: Disk>: Disk {
    private var base: Base
    /// Pages that could not be read, each once; other bytes were given in their place.
    package private(set) var damage: [LogInspection.Damage] = []

    package init(_ base: Base) { self.base = base }

    package mutating func list() throws(DiskError) -> [String] { try base.list() }
    package mutating func size(of file: String) throws(DiskError) -> Int { try base.size(of: file) }
    package mutating func perform(_ operation: DiskOperation) throws(DiskError) {
        try base.perform(operation)
    }

    package mutating func read(
        _ file: String,
        at offset: Int,
        count: Int
    ) throws(DiskError) -> [UInt8] {
        let found = try base.readAround(file, at: offset, count: count)
        for page in found.unreadable {
            let place = LogInspection.Damage(
                file: file,
                offset: page.lowerBound,
                what: "\(page.count) bytes cannot be read"
            )
            if !damage.contains(place) { damage.append(place) }
        }
        return found.bytes
    }
}
