internal import Journal
internal import Raft

/// What a member's known directory has promised, and whether a process on it keeps that.
extension MemberRecord {
    /// Why a greeting from this directory shows an older copy or a second process; `nil` if it shows neither.
    ///
    /// `isFormed` is this node's own state. `MemberRegistry.refusal` describes the other parameters.
    func refusal(
        of greeting: PeerIdentity,
        run: UInt64,
        isRunning: Bool,
        isCommitted: Bool,
        isFormed: Bool
    ) -> IdentityRefusal? {
        if greeting.starts < starts {
            return .olderCopy(node, starts: greeting.starts, known: starts)
        }
        if self.run != 0, run != self.run {
            if isRunning { return .secondProcess(node) }
            // Each process counts one start: what this one has is from before the one that is known.
            if greeting.starts == starts {
                return .olderCopy(node, starts: greeting.starts, known: starts)
            }
        }
        // Who says that the cluster was never formed has promised nothing, or is a copy from before it did.
        let isFromBefore =
            isFormed && !greeting.isFormed && promisedTerm > .zero
        if greeting.isRepairing, !isFromBefore { return nil }
        if isFromBefore || greeting.term < promisedTerm
            || greeting.lastEntry < promisedEntry
                && (isBound(in: greeting.term) || isCommitted)
        {
            return .brokenPromise(
                node,
                found: greeting.lastEntry,
                term: greeting.term,
                promised: promisedEntry,
                promisedTerm: promisedTerm
            )
        }
        return nil
    }

    /// Whether a directory in this term has to hold the promised entry, committed or not.
    private func isBound(in term: Term) -> Bool {
        term == promisedTerm && !isPromiseOfEarlierTerm
    }

    /// A member is known to have reached this term, and to keep its log through this entry while the term lasts.
    ///
    /// In a later term a leader that lacks the entry may have it replaced, by entries of older terms at first. What is
    /// committed nobody replaces, so that is kept in mind for good: a directory that was put back to before it, and has
    /// come to a later term since, is found by it. `isCommitted` says whether the entry noted before is.
    mutating func note(term: Term, entry: EntryID, isCommitted: Bool) {
        guard term >= promisedTerm else { return }
        if term > promisedTerm { isPromiseOfEarlierTerm = true }
        promisedTerm = term
        let isOutlived = isPromiseOfEarlierTerm && !isCommitted
        if entry > promisedEntry || entry > .zero && isOutlived {
            promisedEntry = entry
            isPromiseOfEarlierTerm = false
        }
    }
}
