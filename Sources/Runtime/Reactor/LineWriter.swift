import Glibc
import Synchronization

/// Writes whole lines to a descriptor of this process, such as 2 for standard error.
package struct LineWriter: Sendable {
    package let number: Int32
    package init(descriptor number: Int32) { self.number = number }

    /// Writes all the bytes, however long that takes; what cannot be written is lost.
    ///
    /// - Returns: the system's number of what went wrong; nil if nothing did.
    @discardableResult
    package func write(_ bytes: [UInt8]) -> Int32? {
        var offset = 0
        while offset < bytes.count {
            let number = self.number
            let count = unsafe bytes.withUnsafeBytes { bytes in
                unsafe Glibc.write(
                    number,
                    bytes.baseAddress.map { unsafe $0 + offset },
                    bytes.count - offset
                )
            }
            if count < 0, errno == EINTR { continue }
            if count < 0, errno == EAGAIN {
                // Whoever opened it has it so; its reader is slow.
                var wanted = pollfd(fd: number, events: Int16(POLLOUT), revents: 0)
                _ = unsafe poll(&wanted, 1, -1)
                continue
            }
            guard count > 0 else { return errno }
            offset += count
        }
        return nil
    }
}

/// Writes lines on a thread of its own.
///
/// Whoever reads them may stop doing so, and the disk that has them may hang; a node must not stop for that.
/// What does not fit into the room for those that wait is lost, and how many are is said as soon as there is room.
package final class LineThread: Sendable {
    private struct Waiting: Sendable {
        var bytes: [UInt8] = []
        var lost = 0
        var isEnding = false
        /// The thread has seen that nothing waits, and sleeps or is about to.
        var isIdle = false
    }

    /// What the thread shares with those who write.
    private final class Queue: Sendable {
        let waiting = Mutex(Waiting())
        let bell: WakeUp
        init() throws(SystemError) { bell = try WakeUp() }

        /// Sleeps until lines wait, and takes all of them; `nil` at the end.
        func next(_ describeLoss: (Int) -> [UInt8]) -> [UInt8]? {
            while true {
                let (bytes, lost, ends) = waiting.withLock { waiting in
                    let found = (waiting.bytes, waiting.lost, waiting.isEnding)
                    waiting.bytes = []
                    waiting.lost = 0
                    waiting.isIdle = found.0.isEmpty && found.1 == 0
                    return found
                }
                if lost > 0 { return bytes + describeLoss(lost) }
                if !bytes.isEmpty { return bytes }
                if ends { return nil }
                bell.wait()
            }
        }
    }

    private let queue: Queue
    private let thread: WorkerThread
    private let capacity: Int

    /// Starts the thread.
    ///
    /// - Parameters:
    ///   - descriptor: where the lines go, such as 2 for standard error.
    ///   - capacity: bytes of lines that may wait.
    ///   - describeLoss: a line that says how many were lost; called on the thread.
    /// - Throws: `SystemError` if there can be no more threads or descriptors.
    package init(
        descriptor: Int32,
        capacity: Int = 1 << 20,
        describeLoss: @escaping @Sendable (Int) -> [UInt8]
    ) throws(SystemError) {
        let queue = try Queue()
        let writer = LineWriter(descriptor: descriptor)
        self.queue = queue
        self.capacity = capacity
        thread = try WorkerThread("the log's thread") {
            while let bytes = queue.next(describeLoss) { writer.write(bytes) }
        }
    }

    /// Has a line written after all before it; never waits.
    ///
    /// Bulk lines fill only half of the room, so that they displace no warning and no audit line.
    package func write(_ line: [UInt8], isBulk: Bool = false) {
        add { waiting in
            if waiting.bytes.count + line.count <= (isBulk ? capacity / 2 : capacity) {
                waiting.bytes += line
            } else {
                waiting.lost += 1
            }
        }
    }

    /// Ends the thread when all is written, or leaves it to itself if that takes longer than `limit`.
    package func finish(within limit: Duration) {
        add { $0.isEnding = true }
        _ = thread.join(within: limit)
    }

    private func add(_ change: (inout Waiting) -> Void) {
        let wasIdle = queue.waiting.withLock { waiting in
            change(&waiting)
            let wasIdle = waiting.isIdle
            waiting.isIdle = false
            return wasIdle
        }
        if wasIdle { queue.bell.ring() }
    }
}
