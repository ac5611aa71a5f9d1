import Glibc
import Synchronization

/// The content of `LOCK`: the holder's process ID, and spaces whose number changes as the log grows.
///
/// A node recognises an old copy of its files by a new `LOCK`. Tools such as rsync replace that file only if its size
/// or its time, in whole seconds, differs from the copy's.
package final class LockStamp: Sendable {
    /// Within one block, so that a full disk has room; no size comes twice in ten seconds.
    private static let maxSize = 1024
    private static let intervalNanoseconds: UInt64 = 10_000_000

    private let descriptor: Int32
    private let dueAt = Atomic<UInt64>(0)

    init(descriptor: Int32) { self.descriptor = descriptor }

    /// Call it after each write of the log; it can block.
    package func renewIfDue() {
        let now = Clock.monotonic()
        guard dueAt.load(ordering: .relaxed) <= now else { return }
        dueAt.store(now + Self.intervalNanoseconds, ordering: .relaxed)
        renew()
    }

    /// It ignores errors, since the log's own writes report a failing disk.
    package func renew() {
        let oldSize = Int(lseek(descriptor, 0, SEEK_END))
        var text = Array("\(getpid())".utf8)
        if (text.count..<Self.maxSize).contains(oldSize) {
            text += repeatElement(UInt8(ascii: " "), count: oldSize - text.count)
        }
        text.append(UInt8(ascii: "\n"))
        _ = lseek(descriptor, 0, SEEK_SET)
        unsafe _ = write(descriptor, text, text.count)
        if text.count < oldSize { _ = ftruncate(descriptor, off_t(text.count)) }
    }
}
