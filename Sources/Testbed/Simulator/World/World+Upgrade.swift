internal import Journal
internal import Raft
internal import Replica
internal import Verification

/// An operator upgrades and rolls back nodes, and finishes the upgrade.
extension World {
    func scheduleUpgrade() {
        for step in plan.upgrade.switches {
            queue.schedule(.install(node: step.node, step.release), at: step.at)
        }
        if let at = plan.upgrade.finishAt { queue.schedule(.finishUpgrade, at: at) }
    }

    /// Restarts a node with another release.
    func install(_ release: Release, on host: Host) {
        guard host.release != release else { return }
        // It would start as the founder of a new cluster, which may activate its level without an operator.
        if release == .current, checker.allowedLevel < .newest, host.standing == .member,
            !host.hasLost, checker.records[host.number].durable.log.lastID.index == .zero
        {
            return queue.schedule(.install(node: host.number, release), at: now + WorldPlan.second)
        }
        trace.note(now, "n\(host.number + 1) gets release \(release.version)")
        host.release = release
        guard host.process != nil else { return }
        calmSince = now
        kill(host.number)
        restartLater(host, after: WorldPlan.millisecond + host.random.below(WorldPlan.second / 2))
    }

    /// Asks one node after the other, until the log has the level.
    func finishUpgrade() {
        guard checker.model.level < .newest else { return }
        queue.schedule(.finishUpgrade, at: now + 2 * WorldPlan.second)
        let host = hosts[Int(now / (2 * WorldPlan.second)) % hosts.count]
        guard let process = host.process, !host.isPaused, host.release == .current else { return }
        let number = nextRequest
        nextRequest += 1
        guard process.replica.finishUpgrade(context: number, at: instant(of: process)).isEmpty
        else { return }
        trace.note(now, "n\(host.number + 1) is asked to finish the upgrade")
        process.frontEnd.operations.insert(number)
        wake(host.number, after: 0)
        let isFirst = checker.allowedLevel < .newest
        checker.allowedLevel = .newest
        guard isFirst, !isHealing, let node = plan.upgrade.lateRollback, !hosts[node].hasLost else {
            return
        }
        let soon = now + hosts[node].random.below(20 * WorldPlan.millisecond)
        queue.schedule(.install(node: node, plan.upgrade.first), at: soon)
        queue.schedule(.install(node: node, .current), at: soon + WorldPlan.second)
    }

    /// Whether a start failed because the old release met a directory of the new level; it is tried again.
    func isFencedOut(_ host: Host, by error: JournalError) -> Bool {
        guard case .unsupportedVersion = error, host.release != .current else { return false }
        if checker.allowedLevel < .newest {
            checker.fail("rollback", "n\(host.number + 1) cannot roll back: \(error)", at: now)
        }
        restartLater(host, after: WorldPlan.second)
        return true
    }

    /// Once an activation is durable in a log, the old release refuses that directory.
    func checkFence(_ host: Host, _ process: Process) {
        guard !host.isFenceChecked, !host.hasLost,
            checker.book.activations.contains(where: {
                $0.level == .newest
                    && checker.records[host.number].durable.log.term(at: $0.entry.index)
                        == $0.entry.term
            })
        else { return }
        host.isFenceChecked = true
        var disk = host.disk
        disk.clearFaults()
        var old = process.replica.configuration
        old.release = UpgradePlan.previous
        do throws(JournalError) {
            _ = try ReplicaNode(recovering: &disk, configuration: old, at: startInstant)
        } catch {
            if case .unsupportedVersion(IdentityFile.name, _, _) = error { return }
        }
        checker.fail(
            "fence",
            "n\(host.number + 1) has stored an activation, and the old release would start on it",
            at: now
        )
    }
}
