/// Counts the dials that wait for each carrier, and decides whether another one would ring in time.
///
/// It is derived from the open attempts, and never stored.
package struct DialQueue {
    /// The receiving node's settings for the first carrier that serves a dial's number.
    package struct Terms: Hashable, Sendable {
        package let carrier: String
        package let callsPerSecond: UInt16
        package let maxWaitSeconds: UInt8

        package init(carrier: String, callsPerSecond: UInt16, maxWaitSeconds: UInt8) {
            self.carrier = carrier
            (self.callsPerSecond, self.maxWaitSeconds) = (callsPerSecond, maxWaitSeconds)
        }
    }

    private struct Place {
        let terms: Terms
        let flow: String
        let askedAt: LogTime
    }

    /// No dial waits longer than this.
    package static let maxWaitSeconds: UInt8 = 120
    /// A longer wait is reported to operators.
    package static let usualWaitSeconds = 3

    /// Every pending dial by its attempt's position; a claimed one has no place.
    private var pending: [Int: Place?] = [:]
    /// By carrier and flow.
    private var lengths: [String: [String: UInt64]] = [:]

    init() {}

    var positions: some Collection<Int> { pending.keys }

    /// Takes an attempt's newest dial.
    ///
    /// - Returns: false if it neither is nor was pending.
    mutating func update(_ dial: Dial, of flow: String, at position: Int) -> Bool {
        let before = pending.removeValue(forKey: position)
        if case let place?? = before { lengths[place.terms.carrier]?[place.flow]? -= 1 }
        guard dial.status == .pending else { return before != nil }
        var place: Place?
        if dial.claim == nil, let terms = dial.terms.queue {
            place = Place(terms: terms, flow: flow, askedAt: dial.asked.time)
            lengths[terms.carrier, default: [:]][flow, default: 0] += 1
        }
        pending.updateValue(place, forKey: position)
        return true
    }

    func refusal(of terms: DialTerms, in flow: String, expiringAt expiry: LogTime, at time: LogTime)
        -> Refusal?
    {
        guard let queue = terms.queue, let flows = lengths[queue.carrier] else { return nil }
        // Flows take turns, so each other flow gets at most one more turn than this one has dials waiting.
        let own = flows[flow] ?? 0
        let turns = flows.values.reduce(0) { $0 + min($1, own + 1) }
        let wait = turns * 1000 / UInt64(queue.callsPerSecond)
        let allowed = terms.allowedWait(withMillisecondsLeft: expiry.milliseconds(since: time))
        guard turns > 0, wait >= allowed else { return nil }
        return .dialLimit(
            .queue(carrier: queue.carrier, seconds: UInt32(allowed / 1000)),
            until: time.advanced(byMilliseconds: wait - allowed + 1000)
        )
    }

    /// How many dials wait for a carrier, and the longest wait: the oldest dial's so far, or the time that all need.
    package func backlog(of carrier: String, at time: LogTime) -> (dials: Int, seconds: Int) {
        var (dials, needed, oldest) = (0, Duration.zero, time)
        for case let place? in pending.values where place.terms.carrier == carrier {
            dials += 1
            needed += .seconds(1) / Int(place.terms.callsPerSecond)
            oldest = min(oldest, place.askedAt)
        }
        let longest = max(needed, .milliseconds(time.milliseconds(since: oldest)))
        return (dials, Int(longest.components.seconds))
    }
}

extension DialTerms {
    /// How many milliseconds a dial may wait for its turn.
    ///
    /// A person needs 15 s to answer and enter a code, and the request another second. The opener of a shorter
    /// attempt has chosen otherwise, so its dial may still wait a little.
    func allowedWait(withMillisecondsLeft left: UInt64) -> UInt64 {
        let limit = UInt64(queue?.maxWaitSeconds ?? DialQueue.maxWaitSeconds) * 1000
        return min(limit, max(left - min(left, 16_000), min(5000, left / 2)))
    }
}
