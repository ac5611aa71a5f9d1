internal import Raft
internal import Replica
internal import Verification

/// Plays the `ClockIncident`s, and judges dates and retention by the true time.
extension World {
    func scheduleClockIncidents() {
        for (number, incident) in plan.clockIncidents.enumerated() {
            queue.schedule(.clockIncident(number), at: incident.begins)
            queue.schedule(.clockIncidentEnds, at: incident.ends)
        }
    }

    func begin(_ incident: ClockIncident) {
        trace.note(now, "FAULT: clocks, \(incident.kind)")
        activeFaults = 1
        let leader = hosts.first { $0.process?.replica.raft.role == .leader } ?? hosts[0]
        lookAtClocks()
        switch incident.kind {
        case .slew(let rate, let losesFollower):
            leader.setClock(at: now, drift: rate)
            leader.process?.clock.change(rate: rate, at: now)
            if losesFollower { kill((leader.number + 1) % hosts.count) }
        case .leap(let error, waitsForReply: true): leader.pendingLeap = error
        case .leap(let error, waitsForReply: false): leap(leader, by: error)
        case .step(let error, let count, let restarts):
            for host in hosts.prefix(count) { host.setClock(at: now, jump: error) }
            for host in hosts where restarts {
                kill(host.number)
                restartLater(host, after: WorldPlan.millisecond)
            }
        }
        lookAtClocks()
    }

    func leapIfPending(_ host: Host, before message: PeerMessage) {
        guard let error = host.pendingLeap, case .raft(let message) = message,
            case .appendEntriesReply = message.body
        else { return }
        trace.note(now, "FAULT: the clocks of n\(host.number + 1) leap")
        host.pendingLeap = nil
        lookAtClocks()
        leap(host, by: error)
        lookAtClocks()
    }

    private func leap(_ host: Host, by error: Int64) {
        host.setClock(at: now, jump: error)
        host.process?.clock.change(leap: UInt64(error) * WorldPlan.millisecond, at: now)
    }

    func endClockIncident() {
        trace.note(now, "all clocks are corrected")
        (activeFaults, calmSince) = (0, now)
        lookAtClocks()
        repairClocks()
        for host in hosts { restart(host.number, run: host.run) }
    }

    func repairClocks() {
        for host in hosts {
            host.repairClock(at: now)
            host.process?.clock.change(at: now)
        }
        lookAtClocks()
    }

    func checkTrueTime(_ host: Host, _ process: Process) {
        guard plan.story == .wrongClocks else { return }
        let (start, name) = (UInt64(Host.epoch), "n\(host.number + 1)")
        let dayLeft = start - 1000 * (ClockIncident.retention.retentionSeconds - 86_400)
        if process.replica.machine.retention.detailsMark.milliseconds > dayLeft {
            checker.fail("retention by true time", "\(name) deletes what had a day left", at: now)
        }
        guard process.replica.isCurrentLeader,
            !plan.clockIncidents.contains(where: { $0.hidesTrueDate(at: now) }),
            let time = process.replica.logTime(at: instant(of: process), wall: host.wall(at: now))
        else { return }
        let date = process.replica.machine.calendar.date(of: time).milliseconds
        let error = Int64(date) - Int64(start + now / WorldPlan.millisecond)
        // A reading is late by its way, and slews until the next one. Log time also pauses during an election.
        if !(-4000...Int64(ClockIncident.mostAhead)).contains(error) {
            checker.fail(
                "proofs by true time",
                "\(name) would date a proof \(error) ms off",
                at: now
            )
        }
    }
}
