internal import Raft
internal import Verification

/// Records that the log has, and that found no attempt there.
///
/// That is not the last word: the log may have had them, more than once if they were sent again, before the attempt was
/// opened, and somebody may have been told since that they are taken in. So a linearizable read says whether there is
/// an attempt now: if so they go to the log once more.
extension Intake {
    /// A question in vain means that another attempt's record is like this one's, by its hash.
    private static let maxQuestions: UInt8 = 8

    /// The entry with this request ID was applied, and found no attempt.
    ///
    /// - Returns: its place in the request table, if it was submitted.
    mutating func refused(_ request: RequestID) -> UInt64? {
        guard let position = queue.position(of: request), let record = queue[position],
            !record.isRefused
        else { return nil }
        queue.update(position) { ($0.isSubmitted, $0.isRefused, $0.isAsked) = (false, true, false) }
        refusedPositions.append(position)
        refusedCount += 1
        return endSubmission(of: record, at: position)
    }

    var hasRefused: Bool { refusedCount > 0 }

    /// A linearizable read begins.
    mutating func ask() {
        for position in refusedPositions { queue.update(position) { $0.isAsked = true } }
    }

    /// The read may be served.
    ///
    /// - Parameters:
    ///   - index: the newest entry that is applied.
    ///   - exists: whether there is such an attempt, or may be.
    /// - Returns: the records that are given up, and who waits for them.
    mutating func answered(
        at index: LogIndex,
        _ exists: (AttemptID) -> Bool
    ) -> [(callback: Callback, waiting: [Waiter])] {
        var givenUp: [(callback: Callback, waiting: [Waiter])] = []
        for position in refusedPositions.sorted() {
            guard let record = queue[position], record.isAsked else { continue }
            let callback = record.callback
            if exists(callback.attempt), record.questions < Intake.maxQuestions {
                queue.update(position) {
                    $0.isRefused = false
                    $0.questions += 1
                }
                refusedCount -= 1
                unsubmittedFrom = min(unsubmittedFrom, position)
                if queue[position]?.mayBeProposed == true { readyCount += 1 }
                continue
            }
            if record.isOnDisk { done.append((record.number, index)) }
            givenUp.append((callback, takeWaiters(position)))
            forget(position)
        }
        refusedPositions = refusedPositions.filter { queue[$0]?.isRefused == true }
        return givenUp
    }
}
