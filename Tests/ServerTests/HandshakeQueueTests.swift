import Raft
import Server
import Testing

@Suite("the queue of TLS handshakes")
struct HandshakeQueueTests {
    /// A node that finishes one handshake in each iteration of 10 ms.
    private struct Node {
        var queue = HandshakeQueue()
        var waiting: [UInt64] = []
        var (refused, wasLong, longest) = (0, false, 0)
        private var (now, last) = (Instant(nanoseconds: 0), UInt64(0))

        mutating func run(iterations: Int, arrivals: Int, milliseconds: Int = 10) {
            for _ in 0..<iterations {
                now = now.advanced(by: .milliseconds(milliseconds))
                queue.beginIteration(at: now)
                for _ in 0..<arrivals {
                    last += 1
                    if queue.isFull {
                        refused += 1
                    } else {
                        queue.add(last)
                        waiting.append(last)
                    }
                }
                if !waiting.isEmpty { queue.remove(waiting.removeFirst()) }
                if let next = waiting.first { queue.postpone(next) }
                wasLong = wasLong || queue.isLong
            }
        }
    }

    @Test("a lasting surge is cut to what finishes within two seconds, and ends with its cause")
    func surge() {
        var node = Node()
        node.run(iterations: 2000, arrivals: 3)
        #expect(node.queue.isLong && node.refused > 3000 && node.waiting.count <= 205)
        node.run(iterations: 160, arrivals: 0)
        #expect(!node.queue.isLong)
    }

    @Test("a starved node with a few clients refuses none")
    func starved() {
        var node = Node()
        node.run(iterations: 1, arrivals: 20)
        node.run(iterations: 100, arrivals: 1, milliseconds: 300)
        #expect(!node.wasLong && node.refused == 0)
    }

    @Test("a burst of reconnections is served in full")
    func burst() {
        var node = Node()
        node.run(iterations: 1, arrivals: 240)
        node.run(iterations: 300, arrivals: 0)
        #expect(!node.wasLong && node.refused == 0)
    }

    @Test("clients that connect and stay silent are no overload")
    func silentClients() {
        var node = Node()
        for connection in UInt64(10_000)..<15_000 { node.queue.add(connection) }
        node.run(iterations: 1000, arrivals: 1)
        #expect(!node.wasLong && node.refused == 0)
    }
}
