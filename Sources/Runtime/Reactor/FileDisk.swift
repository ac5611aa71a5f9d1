import CLinux
import Glibc
package import Journal
import Text

/// The files of a directory, as the `Disk` of a journal.
///
/// **Writing zeroes ahead.** `fallocate` reserves space as extents that are marked unwritten; the
/// first write into each part must also record in the file system's journal that it is written now,
/// which makes its sync dearer. Filling a whole segment with zeroes when it is made avoids that but
/// holds up the commits of that moment. So a write that comes near the end of the written part takes
/// the next 256 KiB of zeroes along, under the same sync, and there is no background work that a
/// commit could have to wait for. With 8 KiB appended at a time (ext4, a shared 2-core machine) that
/// made the median write and sync 0.10 ms instead of 0.15 ms and the mean 0.14 ms instead of 0.17 ms;
/// the one in thirty that carries the zeroes takes about 1 ms.
///
/// **Room.** A file is made with all its space (`posix_fallocate`, which writes zeroes where the file
/// system cannot reserve), or not at all: then the error is ENOSPC or EDQUOT and nothing is left of
/// it. So a write within a file's size finds room wherever the file system keeps that promise; one that
/// copies on write may not. Some of the file system's room, the reserve, is left to others.
package struct FileDisk: Disk, Sendable {
    private let directory: FileDescriptorBox
    /// Bytes of the file system that stay free when a file is made.
    package var reserve: Int
    /// Files that start smaller than this may use the reserve.
    package var exemptBelow = 0
    /// Open files by name.
    private var files: [String: FileDescriptorBox] = [:]
    /// How far each file that was made here has been written; it reads as zeroes after that.
    private var frontiers: [String: Frontier] = [:]

    private struct Frontier {
        var written: Int
        var size: Int
    }

    /// Files are opened anew for each operation: for who only reads, so that no file that another
    /// removes is kept by being open here.
    private let opensAnew: Bool

    /// Directories that are in each directory, or, made by the file system, at the root of a volume.
    private static let notFiles = [".", "..", "lost+found"]
    private static let maxOpenFiles = 64
    private static let freedAtOnce = 8 << 20
    private static let pageSize = sysconf(Int32(_SC_PAGESIZE))
    /// The largest folio of the page cache: 2 MiB with pages of 4 KiB.
    private static let largestPageGroup = 512 * pageSize
    private static let zeroesAhead = 256 * 1024
    /// A write that ends nearer than this to the frontier moves it.
    private static let zeroesMargin = 32 * 1024
    private static let zeroes = [UInt8](repeating: 0, count: zeroesAhead)

    /// Opens a directory that exists.
    ///
    /// No file is made that would leave less than `reserve` bytes of its file system free.
    package init(directory path: String, reserve: Int = 0, opensAnew: Bool = false)
        throws(SystemError)
    {
        self.reserve = reserve
        self.opensAnew = opensAnew
        let number = uninterrupted {
            unsafe Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        }
        guard number >= 0 else { throw SystemError("open \(path)", code: errno) }
        directory = FileDescriptorBox(FileDescriptor(owning: number))
    }

    // MARK: Reading

    package mutating func list() throws(DiskError) -> [String] {
        // A descriptor of its own, since a directory stream takes it over and moves its position.
        let number = try perform("list") {
            unsafe openat(
                directory.descriptor.number,
                ".",
                O_RDONLY | O_DIRECTORY | O_CLOEXEC
            )
        }
        guard let stream = unsafe fdopendir(number) else {
            let code = errno
            _ = close(number)
            throw DiskError(operation: "list", code: code)
        }
        defer { unsafe _ = closedir(stream) }
        var names: [String] = []
        while true {
            errno = 0
            guard let entry = unsafe readdir(stream) else {
                guard errno == 0 else { throw DiskError(operation: "list", code: errno) }
                return names.sorted()
            }
            let name = unsafe withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                unsafe String(bounded: bytes.prefix { $0 != 0 })
            }
            if !Self.notFiles.contains(name) { names.append(name) }
        }
    }

    package mutating func size(of file: String) throws(DiskError) -> Int {
        let opened = try open(file)
        let number = opened.descriptor.number
        var status = stat()
        _ = try perform("stat \(file)") { unsafe fstat(number, &status) }
        withExtendedLifetime(opened) {}
        return Int(status.st_size)
    }

    package mutating func read(
        _ file: String,
        at offset: Int,
        count: Int
    ) throws(DiskError) -> [UInt8] {
        let opened = try open(file)
        let number = opened.descriptor.number
        // Not to be asked for more memory than the file has bytes.
        var status = stat()
        _ = try perform("stat \(file)") { unsafe fstat(number, &status) }
        // Somebody has removed it: what this process still sees would be gone with it.
        guard status.st_nlink > 0 else { throw DiskError(operation: "read \(file)", code: ENOENT) }
        let room = max(0, min(count, Int(status.st_size) - offset))
        var code: Int32 = 0
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: room) { buffer, filled in
            while filled < room, let base = buffer.baseAddress {
                let at = filled
                let got = uninterrupted {
                    unsafe pread(number, base + at, room - at, off_t(offset + at))
                }
                if got < 0 { code = errno }
                if got <= 0 { break }
                filled += got
            }
        }
        if bytes.count < room, clinux_is_removed(number) != 0 { code = ENOENT }
        withExtendedLifetime(opened) {}
        guard code == 0 else { throw DiskError(operation: "read \(file)", code: code) }
        return bytes
    }

    /// Reads from the device if the request asks for that, and otherwise through the page cache.
    package mutating func read(_ request: DiskRead) throws(DiskError) -> [UInt8] {
        let (file, offset, end) = (request.file, request.offset, request.offset + request.count)
        guard request.bypassesCache else { return try read(file, at: offset, count: request.count) }
        // The kernel caches a file in aligned groups of pages, and drops only those that lie wholly in the range. A
        // group that begins before this read was dropped by the previous one, since a scrub reads a file in order.
        let start = offset / Self.pageSize * Self.pageSize
        let groupEnd = (end / Self.largestPageGroup + 1) * Self.largestPageGroup
        try advise(POSIX_FADV_DONTNEED, file, at: start, count: groupEnd - start)
        let bytes = try read(file, at: offset, count: request.count)
        // A scrub's last read of a file is a short one. In the log, commits write to the pages after it, and each would
        // have to read its page first.
        if request.count < Self.zeroesAhead {
            try advise(POSIX_FADV_WILLNEED, file, at: end, count: Self.zeroesAhead)
        }
        return bytes
    }

    /// Removes a file from the page cache, so that the next reads show what the device has.
    package mutating func dropCachedPages(of file: String) throws(DiskError) {
        try advise(POSIX_FADV_DONTNEED, file, at: 0, count: 0)
    }

    /// A count of 0 means the rest of the file.
    private mutating func advise(_ advice: Int32, _ file: String, at offset: Int, count: Int)
        throws(DiskError)
    {
        let opened = try open(file)
        // A refused hint says nothing about the file, and must not count as its corruption.
        _ = posix_fadvise(opened.descriptor.number, off_t(offset), off_t(count), advice)
        withExtendedLifetime(opened) {}
    }

    // MARK: Changing

    package mutating func perform(_ operation: DiskOperation) throws(DiskError) {
        // Its descriptors would be closed before they are used, and their numbers those of other files.
        guard !opensAnew else {
            throw DiskError(operation: "change what is only read", code: EBADF)
        }
        switch operation {
        case .create(let file, let size): try create(file, size: size)
        case .write(let file, let offset, let bytes):
            try write(bytes, count: bytes.count, to: file, at: offset)
            // A large write pays for its own part alone: zeroes would be written just to be written over.
            if bytes.count < Self.zeroesAhead {
                try writeZeroes(in: file, after: offset + bytes.count)
            } else {
                passFrontier(of: file, to: offset + bytes.count)
            }
        case .sync(let file):
            let number = try open(file).descriptor.number
            _ = try perform("sync \(file)") { fdatasync(number) }
            // Somebody has removed it: no start would find what was written.
            guard clinux_is_removed(number) == 0 else {
                throw DiskError(operation: "sync \(file)", code: ENOENT)
            }
        case .syncDirectory:
            let number = directory.descriptor.number
            _ = try perform("sync of the directory") { fsync(number) }
        case .rename(let from, let to):
            check(from)
            check(to)
            let number = directory.descriptor.number
            _ = try perform("rename \(from) to \(to)") {
                unsafe renameat(number, from, number, to)
            }
            files[to] = files.removeValue(forKey: from)
            frontiers[to] = frontiers.removeValue(forKey: from)
        case .remove(let file):
            check(file)
            let number = directory.descriptor.number
            let opened = try? open(file)
            do {
                _ = try perform("remove \(file)") { unsafe unlinkat(number, file, 0) }
            } catch {
                // Somebody else was faster.
                guard error.isNoSuchFile else { throw error }
            }
            files[file] = nil
            frontiers[file] = nil
            if let opened { try freeInSteps(opened) }
        case .truncate(let file, let size):
            let number = try open(file).descriptor.number
            _ = try perform("truncate \(file)") { ftruncate(number, off_t(size)) }
            frontiers[file] = nil
        }
    }

    /// Frees the space of a removed file; all at once, that would stall the log's syncs for half a millisecond per MiB.
    private mutating func freeInSteps(_ file: FileDescriptorBox) throws(DiskError) {
        var status = stat()
        // A hard link keeps its content.
        guard unsafe fstat(file.descriptor.number, &status) == 0, status.st_nlink == 0,
            status.st_size > Self.freedAtOnce
        else { return }
        // No crash may bring a shortened file back.
        try perform(.syncDirectory)
        for size in stride(from: status.st_size - Self.freedAtOnce, to: 0, by: -Self.freedAtOnce) {
            guard ftruncate(file.descriptor.number, size) == 0 else { return }
        }
    }

    private mutating func create(_ file: String, size: Int) throws(DiskError) {
        let what = "create \(file) of \(size) bytes"
        if reserve > 0, size >= exemptBelow, try free() < size + reserve {
            throw DiskError(operation: "\(what) and keep \(reserve) free", code: ENOSPC)
        }
        let opened = try open(file, flags: O_CREAT | O_EXCL)
        guard size > 0 else { return }
        // Unlike other calls this returns the error.
        var code = EINTR
        while code == EINTR { code = posix_fallocate(opened.descriptor.number, 0, off_t(size)) }
        // glibc writes zeroes itself only for EOPNOTSUPP, not when a filter refuses the call.
        if code == ENOSYS || code == EPERM { code = fill(file, size: size) }
        guard code == 0 else {
            try removeHalf(of: file)
            throw DiskError(operation: what, code: code)
        }
        frontiers[file] = Frontier(written: 0, size: size)
    }

    /// Reserves space by writing zeroes; returns the error's number, or 0.
    private mutating func fill(_ file: String, size: Int) -> Int32 {
        do throws(DiskError) {
            for offset in stride(from: 0, to: size, by: Self.zeroesAhead) {
                let count = min(Self.zeroesAhead, size - offset)
                try write(Self.zeroes, count: count, to: file, at: offset)
            }
            return 0
        } catch {
            return error.code
        }
    }

    /// Removes a file for which there was not enough room: it would be in the way of the next try.
    private mutating func removeHalf(of file: String) throws(DiskError) {
        do throws(DiskError) {
            try perform(.remove(file: file))
        } catch {
            // Never told as a lack of room, after which nothing would be left.
            let code = error.isLackOfRoom ? EIO : error.code
            throw DiskError(operation: "remove the half that was made of \(file)", code: code)
        }
    }

    /// Bytes of the file system that this process may still take up.
    package func free() throws(DiskError) -> Int {
        var status = statvfs()
        let number = directory.descriptor.number
        _ = try perform("look for room") { unsafe fstatvfs(number, &status) }
        let free = UInt64(status.f_bavail).multipliedReportingOverflow(by: UInt64(status.f_frsize))
        return free.overflow ? Int.max : Int(clamping: free.partialValue)
    }

    private mutating func write(
        _ bytes: [UInt8],
        count: Int,
        to file: String,
        at offset: Int
    ) throws(DiskError) {
        let number = try open(file).descriptor.number
        var done = 0
        while done < count {
            let wrote = try perform("write \(count) bytes to \(file)") {
                unsafe bytes.withUnsafeBytes { buffer in
                    guard let base = buffer.baseAddress else { return 0 }
                    return unsafe pwrite(number, base + done, count - done, off_t(offset + done))
                }
            }
            guard wrote > 0 else { throw DiskError(operation: "write to \(file)", code: EIO) }
            done += wrote
        }
    }

    /// Moves the written part of a file that was made here on, if `end` comes near its end.
    private mutating func writeZeroes(in file: String, after end: Int) throws(DiskError) {
        guard let frontier = frontiers[file] else { return }
        let start = max(frontier.written, end)
        guard start < frontier.size else {
            frontiers[file] = nil
            return
        }
        guard end + Self.zeroesMargin > frontier.written else { return }
        let stop = min(frontier.size, end + Self.zeroesAhead)
        if stop > start { try write(Self.zeroes, count: stop - start, to: file, at: start) }
        frontiers[file]?.written = max(start, stop)
    }

    /// The written part of a file reaches this far, at least.
    private mutating func passFrontier(of file: String, to end: Int) {
        guard let frontier = frontiers[file], end > frontier.written else { return }
        frontiers[file] = end < frontier.size ? Frontier(written: end, size: frontier.size) : nil
    }

    // MARK: Open files

    private mutating func open(_ file: String, flags: Int32 = 0) throws(DiskError)
        -> FileDescriptorBox
    {
        if flags == 0, let opened = files[file] { return opened }
        check(file)
        let directory = directory.descriptor.number
        // What only reads may read what nobody may write.
        let access = opensAnew ? O_RDONLY : O_RDWR
        let number = try perform(flags == 0 ? "open \(file)" : "create \(file)") {
            unsafe openat(directory, file, access | O_CLOEXEC | flags, 0o640)
        }
        let opened = FileDescriptorBox(FileDescriptor(owning: number))
        if opensAnew { return opened }
        if files.count >= Self.maxOpenFiles { files.removeAll(keepingCapacity: true) }
        files[file] = opened
        return opened
    }

    private func check(_ file: String) {
        if file.isEmpty || file == "." || file == ".." || file.utf8.contains(where: isSeparator) {
            fatalError("invariant broken: not the name of a file: \"\(file)\"")
        }
    }

    private func perform<Result: FixedWidthInteger>(
        _ operation: @autoclosure () -> String,
        _ call: () -> Result
    ) throws(DiskError) -> Result {
        let result = uninterrupted(call)
        guard result != -1 else {
            let code = errno
            throw DiskError(operation: operation(), code: code)
        }
        return result
    }
}

private func isSeparator(_ byte: UInt8) -> Bool { byte == 0 || byte == UInt8(ascii: "/") }
