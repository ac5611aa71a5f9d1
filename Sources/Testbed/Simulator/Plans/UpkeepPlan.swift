internal import Verification

/// A run's short days, its short log and the subjects that are erased, drawn from a stream of their own.
struct UpkeepPlan: Sendable {
    struct Person: Sendable {
        /// No other text of a run contains it, except the IDs of this person's calls.
        let subject: String
        let attempts: [PINPlan.Attempt]
    }

    let upkeepSeconds: UInt32
    let segmentSeconds: UInt64
    let erasureSeconds: UInt64
    /// `nil` if the log is kept for the retention time.
    let logSeconds: UInt64?
    private(set) var people: [Person] = []

    var attempts: [PINPlan.Attempt] { people.flatMap(\.attempts) }

    /// Most runs have none; `others` is the number of the run's other attempts.
    init?(seed: UInt64, others: Int, until end: UInt64, hasTime: Bool, needsWholeLog: Bool) {
        var random = SeededRandom(seed: seed, stream: "upkeep")
        guard random.chance(percent: 35) else { return nil }
        upkeepSeconds = random.pick([4, 10])
        segmentSeconds = random.pick([4, 10])
        erasureSeconds = random.pick([10, 30])
        let kept: UInt64? = random.pick([nil, 5, 5, 25])
        logSeconds = needsWholeLog ? nil : kept
        var number = others
        for person in 0..<random.between(4, 8) {
            let subject = "person-\(person)."
            // The first may need more than one command.
            let isBusy = person == 0 && random.chance(percent: 30)
            let count = isBusy ? Erasure.maxAttempts + 4 : random.between(1, 5)
            let span = min(end, (isBusy ? 10 : random.pick([4, 40, 200])) * WorldPlan.second)
            let start = random.below(end - span)
            let limit = GuessLimit(failures: isBusy ? 0 : random.pick([0, 3]), lockSeconds: 5)
            let attempts = (number..<number + count).map { number in
                let at = start + random.below(span)
                let idTime = hasTime ? UInt64(Host.epoch) + at / WorldPlan.millisecond : nil
                return PINPlan.Attempt(
                    id: WorkloadPlan.id(number, idTime),
                    idTime: idTime,
                    opensAt: at,
                    subject: subject,
                    limit: limit,
                    isLimitOfFlow: false,
                    maxTries: 2,
                    expiresInSeconds: random.pick([3, 6, 15]),
                    failureRate: 10,
                    caller: isBusy ? "\(subject)\(number)" : random.pick([subject, subject, "any"])
                )
            }
            number += count
            people.append(Person(subject: subject, attempts: attempts))
        }
    }
}
