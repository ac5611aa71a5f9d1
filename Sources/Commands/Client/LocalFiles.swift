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
/// With `syncs`, a power failure too leaves the old file or the new one.
package func write(_ text: String, to path: String, mode: UInt32, syncs: Bool = false)
    throws(CommandFailure)
{
    try write(Array(text.utf8), to: path, mode: mode, syncs: syncs)
}

package func write(_ content: [UInt8], to path: String, mode: UInt32, syncs: Bool = false)
    throws(CommandFailure)
{
    func failure(_ what: String) -> CommandFailure {
        .system("\(path): \(what)")
    }
    // The file is never readable by others, not even for a moment.
    let temporary = "\(path).\(getpid()).new"
    let descriptor = unsafe open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
    guard descriptor >= 0 else { throw failure("cannot be created") }
    var bytes = content[...]
    while !bytes.isEmpty {
        let count = unsafe bytes.withUnsafeBytes { buffer in
            unsafe Glibc.write(descriptor, buffer.baseAddress, buffer.count)
        }
        if count < 0, errno == EINTR { continue }
        guard count > 0 else {
            let error = failure("cannot be written")
            close(descriptor)
            unsafe unlink(temporary)
            throw error
        }
        bytes = bytes.dropFirst(count)
    }
    defer { close(descriptor) }
    guard !syncs || fdatasync(descriptor) == 0 else { throw failure("cannot be written") }
    guard unsafe rename(temporary, path) == 0 else { throw failure("cannot be replaced") }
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
