internal import Verification

/// A period in which clocks are wrong; times are in nanoseconds, and errors in milliseconds.
struct ClockIncident: Sendable {
    enum Kind {
        /// Both of the leader's clocks run at another rate, while a follower may be down.
        case slew(partsPerMillion: Int64, losesFollower: Bool)
        /// Both of the leader's clocks leap. It usually steps down then, unless a follower's reply comes first.
        case leap(Int64, waitsForReply: Bool)
        /// So many wall clocks are wrong; all nodes may start with that date.
        case step(Int64, nodes: Int, restarts: Bool)
    }

    /// Nothing in a run is old enough for this.
    static let retention = RetentionSettings(
        retentionSeconds: 2 * 86_400,
        forgetAfterSeconds: 3 * 86_400
    )
    /// Dates are right again this long after most clocks were ahead.
    static let recovery = 15 * WorldPlan.second

    /// How far a leader may stamp ahead of most clocks: its tolerance, and the error of its readings.
    ///
    /// A fast monotonic clock carries a reading ahead by up to the ping's way, and by its slew until the next pong.
    static let mostAhead: UInt64 = 1000 + 250

    let kind: Kind
    let begins: UInt64
    let ends: UInt64

    static func draw(seed: UInt64, nodes: Int, until end: UInt64) -> [ClockIncident] {
        var random = SeededRandom(seed: seed, stream: "clock incidents")
        let (hour, day): (Int64, Int64) = (3_600_000, 86_400_000)
        var incidents: [ClockIncident] = []
        var at = 10 * WorldPlan.second
        while at < end {
            let most = random.pick([nodes, nodes, nodes / 2 + 1])
            var kinds: [Kind] = [
                .step(
                    random.pick([10_000, hour, 100 * day, 1000 * day]),
                    nodes: most,
                    restarts: false
                ),
                .step(random.pick([hour, 1000 * day]), nodes: nodes, restarts: true),
                .step(-random.pick([hour, 400 * day]), nodes: most, restarts: false),
            ]
            if nodes > 2 {
                kinds += [
                    .slew(partsPerMillion: 83_333, losesFollower: true),
                    .slew(partsPerMillion: random.pick([83_333, -83_333]), losesFollower: false),
                    .leap(
                        random.pick([800, 3000, 500 * day]),
                        waitsForReply: incidents.count.isMultiple(of: 2)
                    ),
                ]
            }
            let ends = min(end, at + random.pick([3, 20, 45]) * WorldPlan.second)
            incidents.append(ClockIncident(kind: random.pick(kinds), begins: at, ends: ends))
            at = ends + recovery + 5 * WorldPlan.second
        }
        return incidents
    }

    /// Whether nobody can know the true date at a time.
    func hidesTrueDate(at now: UInt64) -> Bool {
        guard case .step(let error, _, _) = kind, error > 0 else { return false }
        return (begins..<ends + Self.recovery).contains(now)
    }
}
