/// Digits that a platform has sent to a URL that names no attempt.
///
/// Keys are per attempt, so nothing else tells a retry of one attempt's entry from an entry for the call's next one.
package struct UnaddressedEntry {
    private let keys: [UInt8]
    private let call: String
    private let digest: (AttemptID) -> [UInt8]

    package init(_ keys: [UInt8], from call: String, digest: @escaping (AttemptID) -> [UInt8]) {
        self.keys = keys
        self.call = call
        self.digest = digest
    }

    /// Also true if a record is erased or not in memory: that is rare during a call, and costs the caller only another entry.
    package func mayBelong(toAnotherThan attempt: AttemptID, in machine: borrowing StateMachine)
        -> Bool
    {
        if machine.isUnloaded(.call(call)) { return true }
        if machine.index.erasedCalls.contains(machine.hash(IndexKey.call(call))) { return true }
        let opened = machine.look(attempt) { $0.opened.index } ?? machine.appliedIndex
        for other in machine.attemptIDs(ofCall: call) where other != attempt {
            if machine.isUnloaded(.attempt(other)) { return true }
            if machine.look(other, { mayBelong(to: $0, besideOpenAt: opened) }) == true {
                return true
            }
        }
        return false
    }

    private func mayBelong(to attempt: AttemptRecord, besideOpenAt opened: EntryIndex) -> Bool {
        // If both were open at once, two deliveries may be on their way to one each.
        guard let verdict = attempt.verdict, verdict.moment.index <= opened else { return true }
        let flow = attempt.flow.definition
        guard flow.checker == nil else {
            // A PIN leaves no digest, so only its length can rule it out.
            return flow.entry(of: keys) != .incomplete
                || attempt.callbacks.contains { $0.check == .incomplete }
        }
        let digest = digest(attempt.id)
        return attempt.isRight(digest) || attempt.callbacks.contains { $0.digits == digest }
    }
}
