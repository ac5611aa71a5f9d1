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

    /// - Throws: `NotHere` where it takes rights that this process does not have.
    init(at path: String, mebibytes: Int) throws {
        self.path = path
        guard geteuid() == 0 else {
            throw NotHere(description: "only root may mount a file system")
        }
        let options = "size=\(mebibytes)m,mode=0700"
        try FileManager.default.createDirectory(
            atPath: path,
            withIntermediateDirectories: true
        )
        let status = try Child(
            running: "/bin/sh",
            ["sh", "-c", "exec mount -t tmpfs -o \(options) verdict-test \"$0\"", path],
            output: path + ".mount",
            errors: path + ".mount"
        ).exitStatus()
        guard status == 0 else {
            throw NotHere(description: "a tmpfs cannot be mounted here: status \(status)")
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

    /// Makes room again.
    func empty() throws {
        guard unsafe unlink(ballast) == 0 else {
            throw Child.Failure(description: "\(ballast): errno \(errno)")
        }
    }
}
