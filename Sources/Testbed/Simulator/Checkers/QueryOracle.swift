internal import Requests
internal import Verification

/// Compares the replies of queries with the model; each check returns what is wrong, if anything.
///
/// A node goes on applying entries while a query waits for records, so a reply may be of any state between two entries.
struct QueryOracle {
    let model: DomainModel
    /// The reply must show this entry.
    let first: UInt64
    /// What the node had applied when it replied.
    let last: UInt64
    var stream = FeedStream.outcomes

    // MARK: The feed

    private var expected: [DomainModel.Decided] { model.items(of: stream) }
    /// The length of the stream after the entry `first`.
    private var owedCount: Int { (expected.lastIndex { $0.index <= first } ?? -1) + 1 }

    func check(_ item: FeedItem) -> String? {
        let shown = DomainModel.Decided(
            attempt: item.attempt,
            state: item.state,
            index: item.index.number,
            time: item.decidedAt.milliseconds,
            isFraud: item.isFraud,
            dialFailure: item.dialFailure,
            alert: item.alert
        )
        let expected = expected.dropFirst(Int(item.sequence)).first
        guard shown != expected else { return nil }
        return "item \(item.sequence) is \(shown), should be \(expected, default: "none")"
    }

    func isForgotten(_ sequence: Int) -> Bool { isForgotten(sequence, at: last) }

    private func isForgotten(_ sequence: Int, at index: UInt64) -> Bool {
        expected.indices.contains(sequence)
            && expected[sequence].time < model.kept.marks(at: index).forget
    }

    func check(_ items: [FeedItem], next: UInt64, for range: FeedRange) -> String? {
        if let wrong = items.lazy.compactMap(check).first { return wrong }
        let sequences = items.map { Int($0.sequence) }
        let step = range.isDescending ? -1 : 1
        guard zip(sequences, sequences.dropFirst()).allSatisfy({ $0 + step == $1 }),
            items.count <= range.limit
        else { return "\(sequences) is no page" }
        let lower = range.after.map { Int($0) + 1 } ?? 0
        // A correction during the read gives its date another meaning.
        let corrections = model.dates.corrections
        if range.since != nil, corrections.last?.index ?? 0 > first { return nil }
        let since = model.dates.time(of: range.since?.milliseconds ?? 0)
        func isExcluded(_ sequence: Int) -> Bool {
            sequence < lower || range.before.map { UInt64(sequence) >= $0 } == true
                || expected[sequence].time < since
        }
        if let extra = sequences.first(where: { isExcluded($0) || isForgotten($0, at: first) }) {
            return "item \(extra) should not be there"
        }
        // What comes before the page's first item, or would fit behind its last one.
        let owed = (0..<owedCount).first { sequence in
            guard !isExcluded(sequence), !isForgotten(sequence), !sequences.contains(sequence)
            else { return false }
            guard let start = sequences.first, let end = sequences.last else { return true }
            return (start - sequence) * step > 0
                || items.count < range.limit && !isForgotten(end + step)
        }
        if let owed { return "item \(owed) is missing from \(sequences)" }
        guard !range.isDescending else { return nil }
        if range.after != nil, range.since == nil, sequences.first ?? Int(next) != lower {
            return "it skips item \(lower) without saying so"
        }
        guard let end = sequences.last, UInt64(end + 1) != next else { return nil }
        return "it goes on at \(next) after item \(end)"
    }

    func checkForgotten(oldest: UInt64, for range: FeedRange) -> String? {
        let isRight =
            range.after.map { $0 + 1 < oldest } == true && isForgotten(Int(oldest) - 1)
            && !isForgotten(Int(oldest), at: first)
        return isRight ? nil : "item \(oldest) is not the oldest"
    }

    func checkBeyondEnd(count: UInt64, for range: FeedRange) -> String? {
        let isRight =
            count >= owedCount
            && (range.after.map { $0 >= count } == true || range.before.map { $0 > count } == true)
        return isRight ? nil : "the feed is said to end at \(count)"
    }

    // MARK: Searches

    /// The attempts that a search can find, newest first, each with the entry from which on it can.
    private func candidates(_ filter: AttemptFilter) -> [(
        attempt: DomainModel.Attempt, since: UInt64
    )] {
        model.attempts.values.compactMap { attempt in
            let since: UInt64? =
                switch filter {
                case .open: attempt.openIndex
                case .subject(let subject), .chain(let subject):
                    attempt.open.subject == subject ? attempt.openIndex : nil
                case .call(let call): attempt.index(naming: call)
                }
            return since.flatMap { $0 <= last ? (attempt: attempt, since: $0) : nil }
        }
        .sorted { $0.attempt.openIndex > $1.attempt.openIndex }
    }

    /// Its details and the index records that lead to it are still kept.
    private func isKept(_ attempt: DomainModel.Attempt) -> Bool {
        min(attempt.decidedAt, attempt.expiresAt) >= model.kept.marks(at: last).details
    }

    /// `found` is all pages of a search.
    func check(_ found: [AttemptID], for filter: AttemptFilter) -> String? {
        let all = candidates(filter)
        let possible = all.map(\.attempt).filter { attempt in
            guard case .open = filter else {
                return model.standing(of: attempt.open.attempt, at: first) == .whole
                    || attempt.openIndex > first
            }
            return attempt.state == .open || attempt.decidedIndex > first
        }
        guard possible.map(\.open.attempt).filter(found.contains) == found else {
            return "\(found) has a wrong attempt, or the wrong order"
        }
        let owed: [(attempt: DomainModel.Attempt, since: UInt64)] =
            switch filter {
            // The node may have passed some deadlines of the next entry.
            case .open:
                all.filter { $0.attempt.state == .open || $0.attempt.decidedIndex > last + 1 }
            case .subject, .chain: Array(all.prefix { isKept($0.attempt) })
            case .call: all.filter { isKept($0.attempt) }
            }
        return owed.first { $0.since <= first && !found.contains($0.attempt.open.attempt) }
            .map { "\($0.attempt.open.attempt) is missing from \(found)" }
    }

    func check(_ found: AttemptID?, ofCall call: String) -> String? {
        let all = candidates(.call(call))
        guard let oldest = all.min(by: { $0.since < $1.since }) else {
            return found.map { "\($0) has never named it" }
        }
        // An open takes the call over.
        let owners = all.filter { $0.attempt.open.call == call }
        let possible =
            owners.filter { $0.since > first } + [owners.first { $0.since <= first } ?? oldest]
        let isRight =
            possible.contains { $0.attempt.open.attempt == found }
            || found == nil && oldest.since > first || !isKept(oldest.attempt)
        return isRight ? nil : "it leads to \(found, default: "nothing")"
    }

    /// `time` is that of the entry `last`.
    func check(_ view: SubjectView, of name: String, at time: UInt64) -> String? {
        let expected = model.subject(name, at: last)?.status(at: time) ?? (0, false)
        return (view.failures, view.isLocked) == expected ? nil : "\(view), should be \(expected)"
    }
}

extension DomainModel.Attempt {
    /// The entry at which it first named a call.
    fileprivate func index(naming call: String) -> UInt64? {
        guard open.call != call else { return openIndex }
        guard let line = lines.firstIndex(where: { $0.callback.call == call }) else { return nil }
        return history.first { $0.lines > line }?.index
    }
}
