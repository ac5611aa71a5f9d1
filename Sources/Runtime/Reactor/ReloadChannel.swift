import Glibc
import Text

/// Carries the result of a `SIGHUP` back to its sender, which a signal cannot do.
///
/// The sender listens at an abstract Unix socket that is named after the node's process.
package struct ReloadChannel: ~Copyable {
    private let descriptor: FileDescriptor

    /// The node's end; nil if nobody waits.
    ///
    /// Open it before reading any file, so that the result is never older than the request.
    package static func toSender() -> ReloadChannel? {
        guard let descriptor = try? unsafe open(getpid(), with: { unsafe connect($0, $1, $2) })
        else {
            return nil
        }
        return ReloadChannel(descriptor: descriptor)
    }

    package func report(succeeded: Bool, _ message: String) {
        let bytes = [succeeded ? 1 : 0] + Array(message.utf8.prefix(Self.maxBytes - 1))
        _ = unsafe send(descriptor.number, bytes, bytes.count, Int32(MSG_NOSIGNAL))
    }

    /// Sends `SIGHUP` to a node and waits for its report.
    ///
    /// - Returns: nil if none came in time.
    package static func request(from process: Int32, seconds: Int) throws(SystemError)
        -> (succeeded: Bool, message: String)?
    {
        let listener = try unsafe open(process) {
            unsafe bind($0, $1, $2) == 0 ? listen($0, 8) : -1
        }
        guard kill(process, SIGHUP) == 0 else {
            throw SystemError("signal process \(process)", code: errno)
        }
        let deadline = Clock.monotonic() + UInt64(seconds) * 1_000_000_000
        while isReadable(listener.number, by: deadline) {
            let connection = FileDescriptor(owning: accept(listener.number, nil, nil))
            // Anybody can connect to an abstract socket.
            guard peer(of: connection.number) == process,
                isReadable(connection.number, by: deadline)
            else { continue }
            var bytes = [UInt8](repeating: 0, count: maxBytes)
            let count = unsafe recv(connection.number, &bytes, maxBytes, 0)
            guard count > 0 else { break }
            return (bytes[0] == 1, String(bounded: bytes[1..<count]))
        }
        return nil
    }

    private static let maxBytes = 16 * 1024

    private static func open(
        _ process: Int32,
        with attach: (Int32, UnsafePointer<sockaddr>?, socklen_t) -> Int32
    ) throws(SystemError) -> FileDescriptor {
        let type = SOCK_SEQPACKET.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue
        let descriptor = FileDescriptor(owning: socket(AF_UNIX, Int32(type), 0))
        let (number, name) = (descriptor.number, "verdict/reload/\(process)")
        let family = unsafe withUnsafeBytes(of: sa_family_t(AF_UNIX)) { unsafe Array($0) }
        let result = unsafe (family + [0] + Array(name.utf8)).withUnsafeBytes {
            unsafe attach(
                number,
                $0.baseAddress?.assumingMemoryBound(to: sockaddr.self),
                socklen_t($0.count)
            )
        }
        guard result == 0 else { throw SystemError("open socket @\(name)", code: errno) }
        return descriptor
    }

    private static func isReadable(_ number: Int32, by deadline: UInt64) -> Bool {
        let now = Clock.monotonic()
        guard now < deadline else { return false }
        var entry = pollfd(fd: number, events: Int16(POLLIN), revents: 0)
        return unsafe poll(&entry, 1, Int32((deadline - now) / 1_000_000)) > 0
    }

    private static func peer(of number: Int32) -> Int32 {
        // `struct ucred`: process, user and group.
        var credentials: [Int32] = [0, 0, 0]
        var size = socklen_t(12)
        _ = unsafe getsockopt(number, SOL_SOCKET, SO_PEERCRED, &credentials, &size)
        return credentials[0]
    }
}
