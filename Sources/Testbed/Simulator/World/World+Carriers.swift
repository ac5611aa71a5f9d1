internal import Outbound
import Providers
internal import Raft
internal import Replica
internal import Verification

/// The carriers of a run, and the clients that ask for calls.
struct Telephony {
    /// Under which dispatchers commit; the contexts of posts follow it.
    static let context: UInt64 = 1 << 60

    var random: SeededRandom
    var oracle = DialOracle()
    var lastContext = context

    init(seed: UInt64) { random = SeededRandom(seed: seed, stream: "carriers") }
}

/// Runs the server's `DialDispatcher` against carriers that accept, refuse, hang and answer late.
extension World {
    private static let carrierTimeout = 10 * WorldPlan.second

    private func mayDial(_ host: Host, _ process: Process) -> Bool {
        // A diverged replica may have lost a claim, and nobody could tell before it is quarantined.
        !plan.dials.attempts.isEmpty && !host.isCorrupt && process.replica.isServing
            && !process.replica.isBelowFloor && !isTieBreaker(host)
    }

    func areDialsDue(_ host: Host, _ process: Process) -> Bool {
        mayDial(host, process) && process.dialer.isDue(process.replica, at: instant(of: process))
    }

    /// Gives a process's dispatcher a turn if one is due, and wakes the process for the next.
    func dispatchDials(_ host: Host, _ process: Process) {
        if areDialsDue(host, process) {
            let orders = process.dialer.turn(
                &process.replica,
                origin: origin(at: host),
                at: instant(of: process)
            ) {
                DialPlan.routes[Int($0.destination.digest[0])]
            }
            for order in orders { receive(order, from: host) }
        }
        guard mayDial(host, process), process.dialer.deadline != .distantFuture else { return }
        wake(host.number, after: process.dialer.deadline.nanoseconds(since: instant(of: process)))
    }

    private func receive(_ order: DialDispatcher.Order, from host: Host) {
        let (id, dial) = (order.pending.attempt, order.pending.dial.number)
        guard !host.lostEgress.contains(.carriers) else {
            return connect(
                .carriers,
                order.carrier,
                for: .dial(order),
                host,
                timeout: DialDispatcher.requestTimeout
            )
        }
        calls.rang(id)
        let call = "CD-\(id)-\(dial)"
        let outcome: CarrierResult.Kind =
            switch telephony.random.below(plan.regions == nil ? 100 : 40) {
            case ..<30: .placed(call: call)
            case ..<40: .placed(call: nil)
            case ..<65: .declined
            case ..<70: .blocked
            default: .unknown
            }
        let slowest: UInt64 = telephony.random.pick([50, 2000, 9900])
        var delay = telephony.random.between(1, slowest) * WorldPlan.millisecond
        if outcome == .unknown, telephony.random.chance(percent: 60) {
            delay = World.carrierTimeout
        }
        statistics.dialRequests += 1
        trace.fold(order.id)
        trace.note(now, "n\(host.number + 1) → carrier \(order.carrier)  \(call): \(outcome)")
        if let wrong = telephony.oracle.check(order, from: host, outcome, checker.model) {
            checker.fail("dials", "\(id), dial \(dial) of n\(host.number + 1): \(wrong)", at: now)
        }
        queue.schedule(
            .dialEnded(node: host.number, run: host.run, id: order.id, outcome),
            at: now + delay
        )
        let ringsPercent: UInt64 =
            switch outcome {
            case .placed: 85
            case .unknown: 50
            case .declined, .blocked: 0
            }
        if telephony.random.chance(percent: ringsPercent) { ring(call, of: id, dial: dial) }
    }

    func dialEnded(_ node: Int, run: Int, id: UInt64, _ outcome: CarrierResult.Kind) {
        guard let process = hosts[node].process, process.run == run else { return }
        process.dialer.finish(
            id,
            outcome,
            detail: "",
            process.replica.machine,
            at: instant(of: process)
        )
        wake(node, after: plan.turnDelay)
    }

    /// Schedules a call's callbacks, which may overtake the carrier's response or come after another dial.
    func ring(_ call: String, of id: AttemptID, dial: UInt8?, after delay: UInt64 = 0) {
        let latest: UInt64 = telephony.random.pick([20, 3000, 40_000])
        var at = now + delay + telephony.random.below(latest * WorldPlan.millisecond)
        let isAnswered = telephony.random.chance(percent: 75)
        let entries = isAnswered ? telephony.random.below(3) : 0
        let events: [EventKind] =
            (isAnswered ? [.answered] : []) + repeatElement(.digits, count: entries) + [.ended]
        for (step, event) in events.enumerated() {
            // Carriers do not repeat a status callback that is lost.
            if event == .ended, telephony.random.chance(percent: 20) { break }
            let sequence = event == .digits ? UInt64(step) : nil
            let key = CallbackKey(provider: "twilio", call: call, event: event, sequence: sequence)
            var callback = Callback(key, event, of: id, from: "twilio", origin(at: hosts[0]))
            (callback.call, callback.sequence, callback.dial) = (call, sequence, dial)
            if event == .ended { callback.status = isAnswered ? .completed : .busy }
            if event == .digits {
                callback.digits = telephony.random.pick([DialPlan.code, [UInt8(step)]])
                callback.shape = Flows.codeShape
            }
            schedule(.callback(callback), of: id, at: at)
            at += telephony.random.below(3 * WorldPlan.second)
        }
    }

    /// Once healed, no dial stays pending; `overdue()` checks that the attempts end.
    func checkDialProgress() {
        guard healedAt != nil else { return telephony.oracle.restartProgressChecks() }
        for planned in plan.dials.attempts {
            guard let attempt = checker.model.attempts[planned.id],
                let wrong = telephony.oracle.checkProgress(of: attempt, at: now)
            else { continue }
            checker.fail("dials", "\(planned.id): \(wrong)", at: now)
        }
    }
}
