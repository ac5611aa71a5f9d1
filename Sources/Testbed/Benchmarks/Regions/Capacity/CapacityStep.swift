/// The measurements of one offered rate, and whether the cluster sustained it.
package struct CapacityStep: Encodable {
    let offered_per_second: Int
    /// Verified and delivered, however late.
    package let completed_per_second: Int
    let calls, in_time, refused_429, refused_503, asked_again: Int
    /// Among the calls that got so far.
    let ring_p99_ms, delivery_p99_ms: Int?
    /// By stage: the calls that it failed or made late.
    let failed: [String: Int]
    /// By stage: how much longer it took in the last third of the step than in the first.
    let growth_ms: [String: Int]
    let processor: ProcessorUse
    package let sustained: Bool
    /// What kept the cluster from sustaining the rate.
    package let limit: String?
    /// The symptom of that, in words.
    let symptom: String?

    /// Judges the calls that were due in `period`; earlier ones are the warm-up.
    package init(rate: Int, _ all: [TimedCall], period: Range<Int>, processor: ProcessorUse) {
        let judged = all.filter { period.contains($0.dueAt) }
        (offered_per_second, calls, self.processor) = (rate, judged.count, processor)
        completed_per_second = Self.throughput(of: all, in: period)
        refused_429 = judged.count { $0.openStatus == 429 }
        refused_503 = judged.count { $0.openStatus == 503 }
        asked_again = judged.count { $0.entries > 1 }
        ring_p99_ms = Self.p99(judged.compactMap(\.ringTime))
        delivery_p99_ms = Self.p99(judged.compactMap(\.deliveryTime))
        let failures = judged.compactMap(\.failedStage)
        in_time = calls - failures.count
        failed = Dictionary(failures.map { ($0.rawValue, 1) }, uniquingKeysWith: +)
        growth_ms = Self.growth(of: judged)

        var stage: String?
        if in_time * 100 < calls * 99, let worst = Self.largest(failed) {
            stage = worst.key
            symptom =
                "\(failures.count) of \(calls) calls failed or were late, "
                + "\(worst.value) of them at the \(worst.key)"
        } else if let worst = Self.largest(growth_ms), worst.value > Self.maxGrowth(in: period) {
            stage = worst.key
            symptom = "the wait for \(worst.key) grew by \(worst.value) ms"
        } else {
            symptom = nil
        }
        sustained = stage == nil
        limit = stage.map { processor.limit ?? $0 }
    }

    /// The growth that a rate 3 % above capacity causes, but no less than the noise of a short step.
    private static func maxGrowth(in period: Range<Int>) -> Int { max(200, period.count / 50) }

    /// At a constant rate, a queue's length is proportional to the mean wait in it (Little's law).
    private static func growth(of calls: [TimedCall]) -> [String: Int] {
        var growth: [String: Int] = [:]
        for stage in TimedCall.Stage.allCases {
            let times = calls.compactMap { $0.time(in: stage) }
            let third = times.count / 3
            guard third > 0 else { continue }
            let (first, last) = (times.prefix(third).reduce(0, +), times.suffix(third).reduce(0, +))
            growth[stage.rawValue] = (last - first) / third
        }
        // A checked call also waits for its callbacks.
        let shared = max(0, growth[TimedCall.Stage.callbacks.rawValue] ?? 0)
        growth[TimedCall.Stage.checks.rawValue]? -= shared
        return growth
    }

    /// Counts deliveries in the period, shifted by the time that the fastest call took.
    private static func throughput(of calls: [TimedCall], in period: Range<Int>) -> Int {
        let ends = calls.filter(\.isCompleted).map { (due: $0.dueAt, end: $0.deliveredAt ?? 0) }
        let shift = ends.map { $0.end - $0.due }.min() ?? 0
        let count = ends.count { period.contains($0.end - shift) }
        return (count * 1000 + period.count / 2) / period.count
    }

    private static func p99(_ times: [Int]) -> Int? {
        times.isEmpty ? nil : times.sorted()[(times.count * 99 - 1) / 100]
    }

    private static func largest(_ values: [String: Int]) -> (key: String, value: Int)? {
        values.max { ($0.value, $0.key) < ($1.value, $1.key) }
    }

    /// Rounded down, so that a step that misses 99 % never shows it.
    var inTimeText: String {
        let permille = in_time * 1000 / max(1, calls)
        return "\(permille / 10).\(permille % 10) %"
    }

    static func text(milliseconds: Int?) -> String { milliseconds.map { "\($0) ms" } ?? "none" }

    var progressText: String {
        """
        \(offered_per_second)/s offered, \(completed_per_second)/s completed: \
        \(symptom.map { "not sustained, \($0)" } ?? "sustained")
          \(inTimeText) in time; p99 of ring \(Self.text(milliseconds: ring_p99_ms)), \
        of delivery \(Self.text(milliseconds: delivery_p99_ms)); \
        \(refused_429) × 429, \(refused_503) × 503, \(asked_again) asked again
          \(processor.text)
        """
    }
}
