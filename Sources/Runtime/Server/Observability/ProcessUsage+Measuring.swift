import Glibc
package import NodeCore
import Reactor
import Text

extension ProcessUsage {
    static func measure() -> ProcessUsage {
        var usage = ProcessUsage()
        var time = timespec()
        if unsafe clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time) == 0 {
            usage.cpuNanoseconds = UInt64(time.tv_sec) * 1_000_000_000 + UInt64(time.tv_nsec)
        }
        usage.maxDescriptors = UInt64(exactly: sysconf(Int32(_SC_OPEN_MAX)))
        let status = statusLines()
        func number(_ name: String) -> UInt64? {
            guard let line = status.first(where: { $0.starts(with: name.utf8) }) else { return nil }
            return UInt64(String(bounded: line.filter { (0x30...0x39) ~= $0 }))
        }
        usage.residentBytes = number("VmRSS:").map { $0 * 1024 }
        usage.virtualBytes = number("VmSize:").map { $0 * 1024 }
        usage.openDescriptors = number("FDSize:").flatMap {
            countDescriptors(below: min($0, usage.maxDescriptors ?? $0))
        }
        return usage
    }

    private static func statusLines() -> [ArraySlice<UInt8>] {
        let descriptor = unsafe open("/proc/self/status", O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return [] }
        defer { close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: 8192)
        let count = unsafe bytes.withUnsafeMutableBytes { buffer in
            unsafe read(descriptor, buffer.baseAddress, buffer.count)
        }
        return bytes.prefix(max(0, count)).split(separator: UInt8(ascii: "\n"))
    }

    /// Avoids listing `/proc/self/fd`, which would block the loop for a lookup per connection.
    private static func countDescriptors(below end: UInt64) -> UInt64? {
        // Since Linux 6.2, the directory's size is the count.
        var directory = stat()
        if unsafe stat("/proc/self/fd", &directory) == 0, directory.st_size > 0 {
            return UInt64(directory.st_size)
        }
        return pollDescriptors(below: Int32(clamping: end))
    }

    /// Counts the open descriptors below `end` with one system call.
    package static func pollDescriptors(below end: Int32) -> UInt64? {
        var entries = (0..<end).map { pollfd(fd: $0, events: 0, revents: 0) }
        guard unsafe poll(&entries, nfds_t(end), 0) >= 0 else { return nil }
        return UInt64(entries.count { $0.revents & Int16(POLLNVAL) == 0 })
    }
}
