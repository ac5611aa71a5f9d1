/// The latest successes and failures of one thing, such as a flow or a checker.
///
/// Times are milliseconds on any one clock. `Diagnosis` takes them relative to now, which is 0.
package struct RecentResults: Hashable, Sendable {
    package struct Failure: Hashable, Sendable {
        package var time: Int64
        package var reason: String
        /// Set if one person may have caused the failure; all of theirs then count as one.
        package var person: String?

        package init(time: Int64, reason: String, person: String? = nil) {
            self.time = time
            self.reason = reason
            self.person = person
        }
    }

    /// So many failures without a success are no accident.
    package static let length = 10
    /// Nor are the failures of so many people.
    static let people = 7
    /// Failures that are further apart belong to different incidents.
    private static let longestGapMilliseconds: Int64 = 60 * 60_000
    private static let longestSilenceMilliseconds: Int64 = 10 * 60_000

    /// Both oldest first; of each person, only the newest failure is kept.
    package private(set) var successes: [Int64]
    package private(set) var failures: [Failure]

    package init(successes: [Int64] = [], failures: [Failure] = []) {
        self.successes = successes.sorted().suffix(Self.length)
        var people: Set<String> = []
        let newest = failures.sorted { $0.time < $1.time }.reversed().filter { failure in
            failure.person.map { people.insert($0).inserted } ?? true
        }
        self.failures = newest.prefix(Self.length).reversed()
    }

    package mutating func succeeded(at time: Int64) {
        if successes.count == Self.length { successes.removeFirst() }
        successes.append(time)
    }

    package mutating func failed(_ reason: String, at time: Int64) {
        if failures.count == Self.length { failures.removeFirst() }
        failures.append(Failure(time: time, reason: reason))
    }

    package func relative(to now: Int64) -> RecentResults {
        RecentResults(
            successes: successes.map { $0 - now },
            failures: failures.map {
                Failure(time: $0.time - now, reason: $0.reason, person: $0.person)
            }
        )
    }

    func merging(_ other: RecentResults) -> RecentResults {
        RecentResults(successes: successes + other.successes, failures: failures + other.failures)
    }

    /// Whether a success is overdue, and ten failures, or those of seven people, have come since the last one.
    ///
    /// One broken client can fail many times between two successes of the others. So the silence must also be as
    /// long as the latest successes took.
    func keepsFailing() -> Bool {
        keepsFailing(failures, count: Self.length)
            || keepsFailing(failures.filter { $0.person != nil }, count: Self.people)
    }

    private func keepsFailing(_ failures: [Failure], count: Int) -> Bool {
        let times = failures.suffix(count).map(\.time)
        let gaps = zip(times, times.dropFirst() + [0]).map { $1 - $0 }
        guard times.count == count, gaps.allSatisfy({ $0 < Self.longestGapMilliseconds }) else {
            return false
        }
        guard let last = successes.last else { return true }
        let usualSpan = min(last - successes[0], Self.longestSilenceMilliseconds)
        return last < times[0] && last + usualSpan <= 0
    }

    func hasSucceeded(within milliseconds: Int64) -> Bool {
        successes.last.map { $0 > -milliseconds } ?? false
    }

    var commonestReason: String {
        let reasons = failures.map(\.reason)
        return reasons.max { one, other in
            reasons.count { $0 == one } < reasons.count { $0 == other }
        } ?? ""
    }
}
