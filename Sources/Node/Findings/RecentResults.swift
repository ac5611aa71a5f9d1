/// The latest successes and failures of one thing, such as a flow or a checker.
///
/// Times are milliseconds on any one clock. `Diagnosis` takes them relative to now, which is 0.
package struct RecentResults: Hashable, Sendable {
    package struct Failure: Hashable, Sendable {
        package var time: Int64
        package var reason: String

        package init(time: Int64, reason: String) {
            self.time = time
            self.reason = reason
        }
    }

    /// So many failures without a success are no accident.
    package static let length = 10
    private static let windowMilliseconds: Int64 = 30 * 60_000
    static let longestSilenceMilliseconds: Int64 = 10 * 60_000

    /// Both oldest first.
    package private(set) var successes: [Int64]
    package private(set) var failures: [Failure]

    package init(successes: [Int64] = [], failures: [Failure] = []) {
        self.successes = successes.sorted().suffix(Self.length)
        self.failures = failures.sorted { $0.time < $1.time }.suffix(Self.length)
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
            failures: failures.map { Failure(time: $0.time - now, reason: $0.reason) }
        )
    }

    func merging(_ other: RecentResults) -> RecentResults {
        RecentResults(successes: successes + other.successes, failures: failures + other.failures)
    }

    /// The latest results have all failed, and successes are overdue.
    ///
    /// One broken client can fail many times between two successes of the others. So the silence must also be as
    /// long as the latest successes took.
    var isFailing: Bool {
        guard failures.count == Self.length, failures[0].time > -Self.windowMilliseconds else {
            return false
        }
        guard let last = successes.last else { return true }
        let usualSpan = min(last - successes[0], Self.longestSilenceMilliseconds)
        return last < failures[0].time && last + usualSpan <= 0
    }

    /// No success has come for the longest silence that can be usual.
    var isSilent: Bool { successes.last.map { $0 <= -Self.longestSilenceMilliseconds } ?? true }

    var commonestReason: String {
        let reasons = failures.map(\.reason)
        return reasons.max { one, other in
            reasons.count { $0 == one } < reasons.count { $0 == other }
        } ?? ""
    }
}
