internal import Outbound
import Providers
internal import Raft
internal import Replica
internal import Verification

/// A probe, or the connection of a request that will not get one.
struct Connect {
    enum Purpose {
        case probe
        case dial(DialDispatcher.Order)
        case delivery(UInt64)
    }

    let kind: ServiceReport.Kind
    let service: Int
    let purpose: Purpose
    let succeeds: Bool
}

/// Plays the outages of a `RegionPlan` against the server's `Reachability`.
extension World {
    func isTieBreaker(_ host: Host) -> Bool { host.number == plan.regions?.tieBreaker }

    /// Begins a phase's outage, and returns the nodes that are down in it.
    func beginOutage(_ regions: RegionPlan, phase: Int, leader: Int) -> [Int] {
        switch regions.outage {
        case .region: return phase.isMultiple(of: 2) ? regions.neighbours(of: leader) : []
        case .carriers:
            for host in hosts { host.lostEgress = [.carriers] }
            return []
        case .egress(let diesInPhase):
            for node in regions.neighbours(of: leader) where phase == 0 {
                hosts[node].lostEgress = [.carriers, .receivers]
                trace.note(now, "FAULT: n\(node + 1) cannot call out")
            }
            return phase < diesInPhase ? [] : hosts.filter { !$0.lostEgress.isEmpty }.map(\.number)
        }
    }

    func setUpEgress(_ host: Host, _ process: Process) {
        process.receivers = process.dispatchers.map { _ in Reachability() }
        if isTieBreaker(host) {
            var preference = LeaderPreference()
            preference.isOptedOut = true
            process.replica.setLeaderPreference(preference, at: instant(of: process))
            process.carriers = []
        }
        reportEgress(process)
    }

    func watchEgress(_ host: Host, _ process: Process) {
        // Elsewhere every connection succeeds, and skipping this keeps runs fast.
        guard plan.regions != nil else { return }
        func probe(_ kind: ServiceReport.Kind, _ egress: Egress, _ all: inout [Reachability]) {
            for service in all.indices {
                let asked = egress.asked(
                    about: "\(service)",
                    process.replica,
                    at: instant(of: process)
                )
                for _ in all[service].takeProbes(asked: asked, at: instant(of: process)) {
                    connect(kind, service, for: .probe, host, timeout: Reachability.probeTimeout)
                }
            }
        }
        probe(.carriers, process.carrierEgress, &process.carriers)
        probe(.receivers, process.receiverEgress, &process.receivers)
        reportEgress(process)
    }

    private func reportEgress(_ process: Process) {
        func named(_ all: [Reachability]) -> [Egress.Service] {
            all.enumerated().map { ("\($0)", $1) }
        }
        let time = instant(of: process)
        process.carrierEgress.report(named(process.carriers), to: &process.replica, at: time)
        process.receiverEgress.report(named(process.receivers), to: &process.replica, at: time)
        process.dialer.follow(process.carriers, process.replica)
    }

    func connect(
        _ kind: ServiceReport.Kind,
        _ service: Int,
        for purpose: Connect.Purpose,
        _ host: Host,
        timeout: Duration
    ) {
        let succeeds = !host.lostEgress.contains(kind)
        let time: Duration = !succeeds && plan.regions?.hangs == true ? timeout : .milliseconds(50)
        let connect = Connect(kind: kind, service: service, purpose: purpose, succeeds: succeeds)
        queue.schedule(
            .connectEnded(node: host.number, run: host.run, connect),
            at: now + UInt64(time / .nanoseconds(1))
        )
    }

    func connectEnded(_ connect: Connect, _ host: Host, run: Int) {
        guard let process = host.process, process.run == run else { return }
        let failure: Reachability.Event =
            if case .probe = connect.purpose { .probeFailed(.connection, at: .connection) } else {
                .requestFailed(.connection)
            }
        let event = connect.succeeds ? .probePassed(.connection) : failure
        trace.note(now, "n\(host.number + 1) → \(connect.kind) \(connect.service): \(event)")
        switch connect.kind {
        case .carriers: process.carriers[connect.service].record(event, at: instant(of: process))
        case .receivers: process.receivers[connect.service].record(event, at: instant(of: process))
        case .checkers: fatalError("invariant broken: simulated checkers have no connections")
        }
        reportEgress(process)
        wake(host.number, after: plan.turnDelay)
        switch connect.purpose {
        case .probe: break
        case .delivery(let id):
            let failure = WebhookDispatcher.Outcome.failed(.unavailable, reason: "no connection")
            process.dispatchers[connect.service].finish(id, failure, at: instant(of: process))
        case .dial(let order):
            let result = process.dialer.finish(
                order.id,
                .declined,
                after: .noConnection,
                detail: "",
                process.replica.machine,
                at: instant(of: process)
            )
            guard let result, result != .notSent else { return }
            if let wrong = telephony.oracle.check(order, from: host, .declined, checker.model) {
                checker.fail("dials", "\(order.pending.attempt): \(wrong)", at: now)
            }
        }
    }

    /// While a voter can call out, phones ring and outcomes arrive.
    func checkCalls() {
        guard let regions = plan.regions else { return }
        if case .carriers = regions.outage { return }
        let bound = (regions.hangs ? 45 : 10) * WorldPlan.second
        let wrong =
            calls.checkDials(plan.dials.attempts, checker.model, hosts, bound: bound, at: now)
            ?? calls.checkOutcomes(
                from: checker.model.webhookStarts[plan.outcomes.endpoints[0].name],
                count: checker.model.decisions.count,
                accepted: receivers.accepted[0],
                bound: bound,
                at: now
            )
        if let wrong { checker.fail("calls while faults last", wrong, at: now) }
    }
}
