internal import Outbound
import Providers
internal import Raft
internal import Verification

/// Counts what the carriers are asked; each check returns what is wrong, if anything.
struct DialOracle {
    private struct Received {
        let dial: UInt8
        let carrier: String
        let outcome: CarrierResult.Kind
    }

    /// For a sender that has died, with retries of the commands.
    private static let maxPending = 35 * WorldPlan.second

    /// Both are looked up only.
    private var received: [AttemptID: [Received]] = [:]
    private var pending: [AttemptID: (dial: Int, since: UInt64)] = [:]

    /// A carrier gets a request from a host's process, and will end it with `outcome`.
    mutating func check(
        _ order: DialDispatcher.Order,
        from host: Host,
        _ outcome: CarrierResult.Kind,
        _ model: DomainModel
    ) -> String? {
        let (id, number) = (order.pending.attempt, order.pending.dial.number)
        let carrier = DialPlan.carriers[order.carrier].name
        let earlier = received[id] ?? []
        received[id] = earlier + [Received(dial: number, carrier: carrier, outcome: outcome)]
        if earlier.contains(where: { $0.dial == number }) { return "it is sent again" }
        // The model has only the dials that the limits allow.
        guard let attempt = model.attempts[id], number <= attempt.dials.count else {
            return "it is not in the log, or exceeds a limit"
        }
        let (dials, dial) = (attempt.dials, attempt.dials[Int(number) - 1])
        guard let claim = dial.claim, claim.carrier == carrier,
            claim.request.node == host.id.number, claim.request.incarnation == host.run
        else { return "its sender has no committed claim" }
        if dial.terms.feedOrigin == DialPlan.formerFeedOrigin {
            return "it was asked for before a restore"
        }
        if dial.isFailover {
            guard earlier.first(where: { $0.dial == number - 1 })?.outcome == .declined else {
                return "it goes to a further carrier, though the last one has not declined"
            }
            let first = dials[..<Int(number)].lastIndex { !$0.isFailover } ?? 0
            if dials[first..<Int(number) - 1].contains(where: { $0.claim?.carrier == carrier }) {
                return "it goes to a carrier that has declined the call"
            }
        }
        if returnsToSilentCarrier(order, of: attempt) {
            return "it goes to a carrier whose call never reported, though another is untried"
        }
        let rings = received[id]?.count { $0.outcome != .declined && $0.outcome != .blocked } ?? 0
        let asked = dials.count { !$0.isFailover }
        return rings > asked ? "the phone may ring \(rings) times, asked for \(asked)" : nil
    }

    private func returnsToSilentCarrier(
        _ order: DialDispatcher.Order,
        of attempt: DomainModel.Attempt
    ) -> Bool {
        func earlier(at carrier: Int) -> [DomainModel.PlacedDial] {
            attempt.dials.prefix(Int(order.pending.dial.number) - 1).filter {
                $0.claim?.carrier == DialPlan.carriers[carrier].name
            }
        }
        let route = DialPlan.routes[Int(order.pending.destination.digest[0])]
        return route.contains { earlier(at: $0).isEmpty }
            && earlier(at: order.carrier).contains {
                $0.status != .refused && attempt.reports(of: $0.call).isEmpty
            }
    }

    /// Only the call of the dial that was the newest at the time is prompted or verified.
    ///
    /// Dials that are refused or unknown do not count.
    func check(_ answer: Answer, to callback: Callback, _ model: DomainModel) -> String? {
        guard let call = callback.call, let attempt = model.attempts[callback.attempt] else {
            return nil
        }
        if answer.next == .hangup || answer.next == .none, answer.isCallVerified != true {
            return nil
        }
        // A call that was picked up after the last request for a ring stays served.
        let asked = attempt.dials.last { $0.askedIndex <= answer.index.number }?.askedIndex ?? 0
        let pickUp = attempt.pickUp(of: call).flatMap {
            $0 > asked ? $0 : nil
        }
        let moments = [answer.index.number, pickUp].compactMap(\.self)
        let newest = moments.map { index in
            (attempt.snapshot(at: index)?.dials ?? []).reversed().drop {
                $0 == .refused || $0 == .unknown
            }.count
        }
        return newest.contains { callback.dial == UInt8($0) }
            ? nil : "\(call) is not the call of dial \(newest), and is told \(answer)"
    }

    /// Call it regularly once the cluster has healed.
    mutating func checkProgress(of attempt: DomainModel.Attempt, at now: UInt64) -> String? {
        guard attempt.dials.last?.status == .pending else { return nil }
        let (id, dial) = (attempt.open.attempt, attempt.dials.count)
        guard let seen = pending[id], seen.dial == dial else {
            pending[id] = (dial, now)
            return nil
        }
        return now > seen.since + Self.maxPending ? "dial \(dial) stays pending" : nil
    }

    mutating func restartProgressChecks() { pending = [:] }
}
