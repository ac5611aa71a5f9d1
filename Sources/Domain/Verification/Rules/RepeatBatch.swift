/// Repeats counted by one node.
///
/// Batches of one incarnation are numbered; one that is not newer than the last applied is dropped,
/// so a batch proposed twice counts once.
package struct RepeatBatch: Hashable, Sendable {
    package struct Item: Hashable, Sendable {
        package var attempt: AttemptID
        package var key: CallbackKey
        package var count: UInt32
        package var lastAt: WallTime
        package init(attempt: AttemptID, key: CallbackKey, count: UInt32, lastAt: WallTime) {
            self.attempt = attempt
            self.key = key
            self.count = count
            self.lastAt = lastAt
        }
    }
    /// `sequence` numbers the batch.
    package var request: RequestID
    package var items: [Item]
    package init(request: RequestID, items: [Item]) {
        self.request = request
        self.items = items
    }
}
