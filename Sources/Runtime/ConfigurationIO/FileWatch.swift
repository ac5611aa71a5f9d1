import Glibc
package import Raft

/// Tells when files have changed and should be read again.
///
/// It polls, because inotify misses a symbolic link that is swapped higher up in the path.
package struct FileWatch: Sendable {
    private static let interval = Duration.seconds(2)
    /// A certificate that is not valid yet becomes good without a change.
    private static let checksPerRetry = 15

    private let paths: [String]
    /// The files' versions when they were last read, and at the last check.
    private var read, seen: [[Int]]
    private var nextCheck = Instant(nanoseconds: 0)
    private var checksSinceRead = 0

    /// Make it before reading the files, so that no change is missed.
    package init(_ paths: [String]) {
        self.paths = paths
        read = paths.map(Self.version)
        seen = read
    }

    /// Whether the files are still the ones that were read last.
    package var isUnchanged: Bool { paths.map(Self.version) == read }

    /// If this returns true, the caller must read the files; `hasFailed` says that they were bad the last time.
    package mutating func isDue(at now: Instant, hasFailed: Bool) -> Bool {
        guard nextCheck <= now else { return false }
        nextCheck = now.advanced(by: Self.interval)
        checksSinceRead += 1
        let before = seen
        seen = paths.map(Self.version)
        // A writer may be between the certificate and its key, so the files must rest first.
        guard seen == before, seen != read || hasFailed && checksSinceRead >= Self.checksPerRetry
        else { return false }
        (read, checksSinceRead) = (seen, 0)
        return true
    }

    private static func version(of path: String) -> [Int] {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return [] }
        return [
            Int(truncatingIfNeeded: status.st_ino), status.st_size, status.st_ctim.tv_sec,
            status.st_ctim.tv_nsec,
        ]
    }
}
