internal import Verification

/// Compares what the user's checker is asked and says with what callers are told; each check returns what is wrong, if anything.
struct PINOracle {
    private struct Entry: Hashable {
        let attempt: AttemptID
        let key: CallbackKey

        init(_ callback: Callback) { (attempt, key) = (callback.attempt, callback.key) }
    }

    /// Stands for the digest in the key of a platform's digits that name no step.
    static let digestLabel = "digest"

    /// All are looked up only.
    private var requests: [AttemptID: [RequestID]] = [:]
    private var saidRight: Set<Entry> = []
    private var answers: [Entry: Answer] = [:]
    private var disclosed: [String: Int] = [:]
    private var guesses: [String: Int] = [:]

    /// The checker gets a request, whose result the node will take as `result`.
    mutating func check(request callback: Callback, result: DigitsEntry, _ model: DomainModel)
        -> String?
    {
        let id = callback.origin.request
        guard let attempt = model.attempts[callback.attempt],
            let reserved = attempt.reservations.first(where: { $0.request == id })
        else { return "the checker is asked without a committed reservation" }
        let earlier = requests[callback.attempt] ?? []
        requests[callback.attempt] = earlier + [id]
        if result == .right { saidRight.insert(Entry(callback)) }
        if earlier.contains(id) { return "the checker is asked twice for one reservation" }
        if earlier.count >= Int(attempt.open.maxTries) + 3 {
            return "the checker is asked \(earlier.count + 1) times"
        }
        let subject = model.subject(attempt.open.subject, at: reserved.index)
        return attempt.snapshot(at: reserved.index)?.state != .open
            || subject?.status(at: reserved.time).isLocked == true
            ? "the checker is asked though the attempt was decided or its subject locked" : nil
    }

    /// The checker sees only so many guesses of a subject, even if it judges none.
    mutating func checkGuesses(
        after result: DigitsEntry,
        siblings: [PINPlan.Attempt],
        _ model: DomainModel
    ) -> String? {
        guard result != .right, let allowed = allowedFailures(siblings, model)
        else { return nil }
        let count = guesses[siblings[0].subject, default: 0] + 1
        guesses[siblings[0].subject] = count
        return count > 4 * allowed
            ? "the checker sees \(count) guesses, \(4 * allowed) allowed" : nil
    }

    /// A callback goes to the log or to the intake.
    func check(stored callback: Callback, isQueued: Bool, _ model: DomainModel) -> String? {
        guard callback.event == .digits else { return nil }
        guard callback.digits == nil, callback.shape == nil,
            !callback.key.text.contains(Self.digestLabel)
        else { return "a PIN's digest or length is \(isQueued ? "queued" : "submitted")" }
        // It would reserve a try for digits that nobody has any more.
        return isQueued && model.attempts[callback.attempt]?.state ?? .open == .open
            ? "an entry is queued while its attempt is open" : nil
    }

    /// No other channel verifies these attempts.
    func checkOutcome(of attempt: DomainModel.Attempt) -> String? {
        guard attempt.state == .verified else { return nil }
        let line = attempt.lines.first { $0.answer.state == .verified }
        return line.map { saidRight.contains(Entry($0.callback)) } == true
            ? nil : "it is verified by an entry that the checker has not called right"
    }

    /// A node answers a callback; `siblings` are all attempts of its subject.
    mutating func check(
        _ answer: Answer,
        to callback: Callback,
        siblings: [PINPlan.Attempt],
        _ model: DomainModel
    ) -> String? {
        guard let attempt = model.attempts[callback.attempt],
            answer.state == .open || answer.state == attempt.state
        else { return "\(answer) is not what the log has" }
        if let wrong = checkOutcome(of: attempt) { return wrong }
        guard model.standing(of: callback.attempt) == .whole else { return nil }
        if let first = answers.updateValue(answer, forKey: Entry(callback)) {
            return first == answer ? nil : "\(callback.key) is answered \(answer), first \(first)"
        }
        guard answer.prompt == .retry || attempt.first(callback.key)?.callback.entry == .wrong
        else { return nil }
        let count = disclosed[attempt.open.subject, default: 0] + 1
        disclosed[attempt.open.subject] = count
        guard let allowed = allowedFailures(siblings, model), count > allowed else { return nil }
        return "\(count) wrong PINs are disclosed, \(allowed) allowed"
    }

    /// A success resets the count.
    ///
    /// - Returns: `nil` if the end of a lock or of the retention time may have too, which only the model follows.
    private func allowedFailures(_ siblings: [PINPlan.Attempt], _ model: DomainModel) -> Int? {
        let opened = siblings.compactMap { model.attempts[$0.id] }
        guard let limit = siblings.first?.limit, limit.failures > 0, limit.lockSeconds == 0,
            opened.allSatisfy({ $0.expiresAt >= model.kept.marks.details })
        else { return nil }
        return Int(limit.failures) * (1 + opened.count { $0.state == .verified })
    }
}
