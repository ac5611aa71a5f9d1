import API
import Testing

@Suite("The queue of bulk reads")
struct BulkReadQueueTests {
    private typealias Queue = BulkReadQueue<Int>

    private func iteration(_ queue: inout Queue, cost: UInt64) -> [Int] {
        var served: [Int] = []
        while let step = queue.next() {
            served.append(step)
            queue.charge(nanoseconds: cost)
        }
        queue.endIteration()
        return served
    }

    @Test("serves in order within its budget, and at least one step per iteration")
    func budget() {
        var queue = Queue()
        for step in 0..<6 { queue.append(step) }
        #expect(iteration(&queue, cost: Queue.budget / 2) == [0, 1])
        queue.charge(nanoseconds: Queue.budget)
        #expect(iteration(&queue, cost: 1) == [2])
        #expect(queue.take { $0 == 4 } == [4])
        #expect(iteration(&queue, cost: 1) == [3, 5])
    }

    @Test("lets only urgent steps overtake, and none exceed the budget")
    func admission() {
        var queue = Queue()
        #expect(queue.admitsAtOnce(isUrgent: false))
        for step in 1..<Queue.capacity { queue.append(step) }
        #expect(
            !queue.isFull && !queue.admitsAtOnce(isUrgent: false)
                && queue.admitsAtOnce(isUrgent: true)
        )
        queue.append(0)
        queue.charge(nanoseconds: Queue.budget)
        #expect(queue.isFull && !queue.admitsAtOnce(isUrgent: true))
    }
}
