import FoundationEssentials
import Glibc
import Testing

/// Why a scenario cannot be played on this machine.
struct NotHere: Error, CustomStringConvertible {
    var description: String
}

/// Plays a scenario; where it cannot be played the test counts as skipped, not as passed.
func unlessNotHere(_ body: () throws -> Void) throws {
    do { try body() } catch let reason as NotHere { try Test.cancel("\(reason)") }
}

/// A small file system in memory, mounted over a directory for as long as the value lives.
final class SmallFileSystem {
    let path: String
    private var ballast: String { path + "/ballast" }

    /// With `isOnDevice` it is an ext4 on a loop device, whose bytes `flipOnDevice` can change.
    ///
    /// - Throws: `NotHere` where it takes rights that this process does not have.
    init(at path: String, mebibytes: Int, isOnDevice: Bool = false) throws {
        self.path = path
        guard geteuid() == 0 else {
            throw NotHere(description: "only root may mount a file system")
        }
        let mount =
            isOnDevice
            ? #"mkfs.ext4 -q -b 4096 -O ^has_journal "$0.image" \#(mebibytes)m && mount -o loop "$0.image" "$0""#
            : #"exec mount -t tmpfs -o size=\#(mebibytes)m,mode=0700 verdict-test "$0""#
        try FileManager.default.createDirectory(
            atPath: path,
            withIntermediateDirectories: true
        )
        let status = try Child(
            running: "/bin/sh",
            ["sh", "-c", mount, path],
            output: path + ".mount",
            errors: path + ".mount"
        ).exitStatus()
        guard status == 0 else {
            throw NotHere(description: "a file system cannot be mounted here: status \(status)")
        }
    }

    deinit {
        _ = try? Child(
            running: "/bin/sh",
            ["sh", "-c", "exec umount -l \"$0\"", path],
            output: path + ".mount",
            errors: path + ".mount"
        ).exitStatus()
    }

    /// Fills it to the last byte, or to so many bytes before that.
    func fill(leaving room: off_t = 0) throws {
        let handle = unsafe open(ballast, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        guard handle >= 0 else { throw Child.Failure(description: "\(ballast): errno \(errno)") }
        defer { close(handle) }
        for size in [64 * 1024, 512, 1] {
            let bytes = [UInt8](repeating: 0x42, count: size)
            while unsafe write(handle, bytes, size) > 0 {}
        }
        guard errno == ENOSPC else {
            throw Child.Failure(description: "\(ballast) does not fill it: errno \(errno)")
        }
        guard room > 0 else { return }
        let size = lseek(handle, 0, SEEK_END)
        guard size >= room, ftruncate(handle, size - room) == 0 else {
            throw Child.Failure(description: "\(ballast) of \(size) bytes leaves no \(room)")
        }
    }

    /// Flips a bit on the device after each place that has this text; the files' cached pages stay as they are.
    ///
    /// - Returns: the number of places.
    @discardableResult
    func flipOnDevice(after text: String) throws -> Int {
        let image = try Data(contentsOf: URL(filePath: path + ".image"))
        let handle = unsafe open(path + ".image", O_WRONLY | O_CLOEXEC)
        try #require(handle >= 0)
        defer { close(handle) }
        let blank = Data(count: 4096)
        var places = 0
        for start in stride(from: 0, to: image.count, by: blank.count) {
            var rest = image[start..<start + blank.count]
            // Searching the empty pages would take long.
            guard rest != blank else { continue }
            while let found = rest.firstRange(of: Data(text.utf8)) {
                let at = found.upperBound + 8
                try #require(unsafe pwrite(handle, [image[at] ^ 0x10], 1, off_t(at)) == 1)
                rest = rest[found.upperBound...]
                places += 1
            }
        }
        return places
    }

    /// Makes room again.
    func empty() throws {
        guard unsafe unlink(ballast) == 0 else {
            throw Child.Failure(description: "\(ballast): errno \(errno)")
        }
    }
}
