/// A feed item as a client received it.
package struct ObservedItem: Hashable, Sendable {
    package var sequence: Int
    package var attempt: String
    package var flow: String
    package var state: String
    package var index: UInt64
    package var decidedAt: String
    package var leaf: String

    package init(
        sequence: Int,
        attempt: String,
        flow: String,
        state: String,
        index: UInt64,
        decidedAt: String,
        leaf: String
    ) {
        (self.sequence, self.attempt, self.flow, self.state) = (sequence, attempt, flow, state)
        (self.index, self.decidedAt, self.leaf) = (index, decidedAt, leaf)
    }

    var summary: String { "item \(sequence) (\(attempt), \(state) at entry \(index))" }
}

/// One request that reached the webhook receiver.
package struct ObservedDelivery: Sendable {
    /// The header `webhook-id`.
    package var id: String
    package var body: [UInt8]
    /// Nil if the body is not a well-formed event.
    package var item: ObservedItem?
    package var hasValidSignature: Bool
    /// Whether the receiver responded with 2xx.
    package var isAccepted: Bool

    package init(
        id: String,
        body: [UInt8],
        item: ObservedItem?,
        hasValidSignature: Bool,
        isAccepted: Bool
    ) {
        self.id = id
        self.body = body
        self.item = item
        self.hasValidSignature = hasValidSignature
        self.isAccepted = isAccepted
    }
}

/// The evidence that a node exported for a feed item.
package struct ObservedEvidence: Sendable {
    var item: ObservedItem
    /// Why it does not prove the item; nil if it does.
    var problem: String?

    package init(item: ObservedItem, problem: String?) {
        self.item = item
        self.problem = problem
    }
}

/// What the readers of the feed and the webhook receiver saw during a run.
package struct OutcomeHistory: Sendable {
    /// What the consumer read while the faults went on, in the order of arrival.
    package var consumed: [ObservedItem] = []
    /// Each node's feed after the faults, in node order.
    package var feeds: [[ObservedItem]]
    package var deliveries: [ObservedDelivery] = []
    package var evidence: [ObservedEvidence] = []
    /// Responses that a reader must never get, such as a refused cursor.
    package var wrongResponses: [String] = []

    package init(nodes: Int) { feeds = Array(repeating: [], count: nodes) }

    /// The length of the longest feed that anyone has seen evidence of.
    package var length: Int {
        let delivered = deliveries.compactMap { $0.item?.sequence }.max().map { $0 &+ 1 } ?? 0
        return feeds.reduce(max(consumed.count, delivered)) { max($0, $1.count) }
    }

    /// Whether all readers have the first `length` items, and the receiver has accepted them.
    package func isComplete(upTo length: Int) -> Bool {
        guard consumed.count >= length, feeds.allSatisfy({ $0.count >= length }) else {
            return false
        }
        return acceptedSequences.isSuperset(of: 0..<length)
    }

    /// Drops later items: deadlines keep deciding attempts, so the observers never stop at the same one.
    package mutating func truncate(to length: Int) {
        consumed = Array(consumed.prefix(length))
        feeds = feeds.map { Array($0.prefix(length)) }
        deliveries.removeAll { ($0.item?.sequence ?? -1) >= length }
    }

    var acceptedSequences: Set<Int> {
        Set(deliveries.compactMap { $0.isAccepted ? $0.item?.sequence : nil })
    }
}
