/// Connections by context; a slot is reused, and its generation tells the users apart.
struct ConnectionTable {
    private var slots: [HTTPConnection?] = []
    private var free: [Int] = []
    private var nextGeneration: UInt64 = 1
    private(set) var count = 0

    /// The context, and poll token, of the connection that is inserted next.
    var nextContext: UInt64 {
        PollToken.make(.http, slot: free.last ?? slots.count, generation: nextGeneration)
    }

    mutating func insert(_ connection: HTTPConnection) {
        if let slot = free.popLast() { slots[slot] = connection } else { slots.append(connection) }
        nextGeneration += 1
        count += 1
    }

    mutating func remove(_ connection: HTTPConnection) {
        let slot = PollToken.slot(connection.context)
        guard slots[slot] === connection else { return }
        slots[slot] = nil
        free.append(slot)
        count -= 1
    }

    func find(_ context: UInt64) -> HTTPConnection? {
        let slot = PollToken.slot(context)
        return slot < slots.count && slots[slot]?.context == context ? slots[slot] : nil
    }

    func forEach(_ body: (HTTPConnection) -> Void) {
        for case let connection? in slots { body(connection) }
    }
}
