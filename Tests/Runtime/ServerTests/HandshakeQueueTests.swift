import Raft
import Server
import Testing

@Suite("the queue of TLS handshakes")
struct HandshakeQueueTests {
    /// A node that finishes one handshake in each iteration.
    private struct Node {
        let patience: Duration
        var queue = HandshakeQueue()
        var waits: [Duration] = []
        var wasLong = false
        var now = Instant(nanoseconds: 0)
        var arrivals: [Instant] = []

        mutating func run(iterations: Int, arrivals count: Int, milliseconds: Int = 10) {
            for _ in 0..<iterations {
                now = now.advanced(by: .milliseconds(milliseconds))
                for _ in 0..<count {
                    queue.add(UInt64(arrivals.count), at: now)
                    arrivals.append(now)
                }
                let next = queue.next { [arrivals, patience, now] in
                    arrivals[Int($0)].advanced(by: patience) <= now
                }
                if let next {
                    waits.append(.nanoseconds(now.nanoseconds(since: arrivals[Int(next)])))
                }
                wasLong = wasLong || queue.isLong(at: now)
            }
        }
    }

    @Test("in a lasting surge, those who are served have time left", arguments: [1, 3, 15])
    func surge(patience: Int) {
        var node = Node(patience: .seconds(patience))
        node.run(iterations: 1000, arrivals: 3, milliseconds: 33)
        #expect(node.queue.isLong(at: node.now))
        #expect(node.waits.count == 1000 && node.waits.suffix(200).allSatisfy { $0 == .zero })
        node.run(iterations: 100 * patience, arrivals: 0)
        #expect(node.queue.isEmpty && !node.queue.isLong(at: node.now))
    }

    @Test("patient clients are all served, in order")
    func slowBurst() {
        var node = Node(patience: .seconds(15))
        node.run(iterations: 120, arrivals: 2, milliseconds: 33)
        node.run(iterations: 120, arrivals: 0, milliseconds: 33)
        #expect(node.waits.count == 240 && node.waits.allSatisfy { $0 < .seconds(4) })
    }

    @Test("one impatient client does not make the others wait")
    func oneLeaver() {
        var queue = HandshakeQueue()
        for connection in UInt64(0)..<5 { queue.add(connection, at: Instant(nanoseconds: 0)) }
        #expect((0..<5).map { _ in queue.next { $0 == 0 } } == [4, 1, 2, 3, nil])
    }

    @Test("a starved node with a few clients refuses none")
    func starved() {
        var node = Node(patience: .seconds(15))
        node.run(iterations: 1, arrivals: 20)
        node.run(iterations: 100, arrivals: 1, milliseconds: 300)
        #expect(!node.wasLong)
    }

    @Test("a burst of reconnections is served in full")
    func burst() {
        var node = Node(patience: .seconds(15))
        node.run(iterations: 1, arrivals: 240)
        node.run(iterations: 300, arrivals: 0)
        #expect(!node.wasLong && node.waits.count == 240)
    }
}
