import CLinux
import Glibc
import Reactor
import Text

// What the commands for clusters on this machine need of the file system.

extension CommandFailure {
    /// The system call that has just failed, with its cause in words.
    package static func system(_ what: String, _ status: ExitStatus = .no) -> CommandFailure {
        CommandFailure(status, SystemError(what, code: errno).description)
    }
}

package func currentDirectory() -> String {
    guard let path = unsafe getcwd(nil, 0) else { return "." }
    defer { unsafe free(path) }
    return unsafe String(cString: path)
}

/// Makes a directory; one that is there already is fine.
package func makeDirectory(_ path: String) throws(CommandFailure) {
    guard unsafe mkdir(path, 0o700) == 0 || errno == EEXIST else {
        throw .system("\(path): cannot be created")
    }
}

/// Replaces a file in one step, so that no reader sees half of it.
///
/// A new file gets `mode`. An existing one keeps its owner and permissions, if this user can grant them.
/// With `syncs`, a power failure too leaves the old file or the new one.
package func write(_ text: String, to path: String, mode: UInt32, syncs: Bool = false)
    throws(CommandFailure)
{
    try write(Array(text.utf8), to: path, mode: mode, syncs: syncs)
}

package func write(_ content: [UInt8], to path: String, mode: UInt32, syncs: Bool = false)
    throws(CommandFailure)
{
    var old = FileAccess(of: path)
    // A new secret must not be exposed because the old one was.
    if mode & S_IROTH == 0 { old?.makePrivate() }
    let new = try Replacement(of: path, mode: mode)
    _ = old?.apply(to: new.descriptor)
    try new.commit(content, syncs: syncs)
}

/// Saves an edit of a file, and changes nothing but its content.
///
/// A missing file is created as private.
package func saveEdit(_ text: String, to name: String) throws(CommandFailure) {
    let path = try followingLink(name)
    let content = Array(text.utf8)
    let new = try Replacement(of: path, mode: 0o600)
    guard let old = FileAccess(of: path), !old.apply(to: new.descriptor) else {
        return try new.commit(content, syncs: false)
    }
    // Replacing another user's file would shut that user out, so it is overwritten in place.
    let descriptor = unsafe open(path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC)
    guard descriptor >= 0 else { throw .system("\(path): cannot be written") }
    defer { close(descriptor) }
    guard writeAll(content, to: descriptor), ftruncate(descriptor, off_t(content.count)) == 0 else {
        throw .system("\(path): cannot be written")
    }
}

/// The file that a symbolic link points to; any other path is returned as it is.
private func followingLink(_ path: String) throws(CommandFailure) -> String {
    var link = stat()
    guard unsafe lstat(path, &link) == 0, link.st_mode & S_IFMT == S_IFLNK else { return path }
    guard let resolved = unsafe realpath(path, nil) else {
        throw .system("\(path): cannot be followed")
    }
    defer { unsafe free(resolved) }
    let destination = unsafe String(cString: resolved)
    // Otherwise the link's owner could choose which file a command under sudo overwrites.
    guard let owner = FileAccess(of: destination)?.owner,
        [0, geteuid(), owner].contains(link.st_uid)
    else {
        throw CommandFailure(
            .no,
            "\(path): is another user's link, so it was not written; name \(destination) instead"
        )
    }
    return destination
}

/// A temporary file that takes another's place, or else is removed.
private final class Replacement {
    let descriptor: Int32
    private let path: String
    private let temporary: String

    init(of path: String, mode: UInt32) throws(CommandFailure) {
        let temporary = "\(path).\(getpid()).new"
        // A leftover would keep its own mode, and a secret must not be readable even for a moment.
        unsafe unlink(temporary)
        let descriptor = unsafe open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard descriptor >= 0 else { throw .system("\(path): cannot be created") }
        self.descriptor = descriptor
        self.path = path
        self.temporary = temporary
    }

    deinit {
        close(descriptor)
        unsafe unlink(temporary)
    }

    func commit(_ content: [UInt8], syncs: Bool) throws(CommandFailure) {
        guard writeAll(content, to: descriptor), !syncs || fdatasync(descriptor) == 0 else {
            throw .system("\(path): cannot be written")
        }
        guard unsafe rename(temporary, path) == 0 else {
            throw .system("\(path): cannot be replaced")
        }
    }
}

private func writeAll(_ content: [UInt8], to descriptor: Int32) -> Bool {
    var bytes = content[...]
    while !bytes.isEmpty {
        let count = unsafe bytes.withUnsafeBytes { buffer in
            unsafe Glibc.write(descriptor, buffer.baseAddress, buffer.count)
        }
        if count < 0, errno == EINTR { continue }
        guard count > 0 else { return false }
        bytes = bytes.dropFirst(count)
    }
    return true
}

/// The words of a running process's command line; none if there is no such process.
package func commandLine(of pid: Int32) -> [String] {
    let descriptor = unsafe open("/proc/\(pid)/cmdline", O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return [] }
    defer { close(descriptor) }
    var bytes: [UInt8] = []
    var chunk = [UInt8](repeating: 0, count: 4096)
    while true {
        let count = unsafe chunk.withUnsafeMutableBytes { buffer in
            unsafe read(descriptor, buffer.baseAddress, buffer.count)
        }
        if count < 0, errno == EINTR { continue }
        guard count > 0 else { break }
        bytes += chunk.prefix(count)
    }
    return bytes.split(separator: 0).map { String(bounded: $0) }
}
