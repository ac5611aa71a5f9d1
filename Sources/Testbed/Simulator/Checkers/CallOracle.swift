internal import Verification

/// Bounds the time from an open to its ring, and from an outcome to its webhook.
///
/// Call the checks regularly; each returns what is wrong, if anything.
struct CallOracle {
    /// Both are looked up only.
    private var rung: Set<AttemptID> = []
    private var openedAt: [AttemptID: UInt64] = [:]
    /// By sequence.
    private var decidedAt: [UInt64] = []

    mutating func rang(_ attempt: AttemptID) { rung.insert(attempt) }

    mutating func checkDials(
        _ planned: [DialPlan.Attempt],
        _ model: DomainModel,
        _ hosts: [Host],
        bound: UInt64,
        at now: UInt64
    ) -> String? {
        for id in planned.prefix(while: { $0.opensAt <= now }).map(\.id) where !rung.contains(id) {
            guard let attempt = model.attempts[id] else { continue }
            // Nobody may repeat a dial whose sender has died.
            if let sender = attempt.dials.last?.claim?.request,
                hosts[Int(sender.node) - 1].process?.run != Int(sender.incarnation)
            {
                continue
            }
            let since = openedAt[id] ?? now
            openedAt[id] = since
            if now > since + bound { return "\(id) has not rung for \(bound / WorldPlan.second) s" }
        }
        return nil
    }

    /// `start` is the first sequence that the receiver is owed.
    mutating func checkOutcomes(
        from start: UInt64?,
        count: Int,
        accepted: Set<UInt64>,
        bound: UInt64,
        at now: UInt64
    ) -> String? {
        decidedAt += repeatElement(now, count: count - decidedAt.count)
        let late = decidedAt.indices.dropFirst(Int(start ?? 0)).first {
            now > decidedAt[$0] + bound && !accepted.contains(UInt64($0))
        }
        return late.map { "outcome \($0) has not arrived for \(bound / WorldPlan.second) s" }
    }
}
