internal import Verification

/// The rules for erasing attempts and subjects.
extension DomainModel {
    mutating func apply(_ erasure: Erasure, _ index: UInt64, _ time: UInt64) -> Expectation {
        for id in erasure.attempts {
            guard standing(of: id) != .absent else { return .refused(.unknownAttempt) }
            guard attempts[id]?.state != .open else { return .refused(.attemptOpen) }
        }
        if let name = erasure.subject, let subject = current(name) {
            guard !isInChain(subject.newest) else { return .refused(.attemptOpen) }
            eraseSubject(name, index)
        }
        var count: UInt32 = 0
        for id in erasure.attempts {
            guard var attempt = attempts[id] else { continue }
            if !isInChain(id) || !isInChain(attempt.previous) { attempt.previous = nil }
            let name = attempt.open.subject
            if standing(of: id) == .whole, attempt.previous == nil, current(name)?.newest == id,
                erasure.liftsProtections || !isProtected(name, at: time)
            {
                eraseSubject(name, index)
            }
            if attempt.erasedIndex == .max { count += 1 }
            attempt.erasedIndex = min(attempt.erasedIndex, index)
            (attempt.passedCall, attempt.open.targets) = (nil, [])
            attempts[id] = attempt
        }
        return .erased(count: count)
    }

    private func isProtected(_ name: String, at time: UInt64) -> Bool {
        guard let subject = current(name)?.settled(at: time) else { return false }
        return subject.fraudEnds > 0 || !subject.counts.values.allSatisfy(\.isEmpty)
    }

    /// Whether a search by subject finds this attempt, or passes through it.
    private func isInChain(_ id: AttemptID?) -> Bool {
        guard let id, let attempt = attempts[id] else { return false }
        return switch standing(of: id) {
        case .absent: false
        case .whole: true
        case .compact: attempt.erasedIndex != .max && attempt.previous != nil
        }
    }

    private mutating func eraseSubject(_ name: String, _ index: UInt64) {
        subjects[name]?.append(Subject(index: index, limit: .unlimited, isErased: true))
    }
}
