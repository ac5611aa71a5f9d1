internal import Journal
internal import Raft
internal import Replica

/// A lost disk in a cluster that is too small to readmit its node: the operator has to put the directory back.
extension World {
    /// Starts a member on an empty directory a few times.
    ///
    /// Once a peer has greeted it, it must never lead again. It gets no requests, so it runs outside the event queue.
    func startOnEmptyDirectory(_ host: Host, for duration: UInt64) {
        let witness = members.first { other in
            guard other !== host, !other.isPaused, !other.isOut,
                let known = other.process?.replica.greeting
            else { return false }
            return known.isFormed && known.members.contains { $0.node == host.id }
        }
        guard let witness, let peer = witness.process, host.standing == .member, !host.isOut,
            host.process != nil, host.release == .current
        else { return }
        kill(host.number)
        restartLater(host, after: duration)
        statistics.replacedDirectories += 1
        trace.note(now, "n\(host.number + 1) runs on an empty directory, until its own is put back")
        var disk = SimulatedDisk()
        for start in 1...3 {
            var configuration = self.configuration(of: host)
            configuration.identity?.place = 0
            do throws(JournalError) {
                var node = try ReplicaNode(
                    recovering: &disk,
                    configuration: configuration,
                    at: startInstant
                )
                var time = startInstant
                if start == 1 {
                    // Before the greeting, a lone founder cannot know better.
                    if host.directories.chance(percent: 50) { idle(&node, &disk, from: &time) }
                    _ = node.refusal(
                        of: peer.replica.greeting,
                        from: witness.id,
                        run: peer.replica.configuration.incarnation,
                        isRunning: false,
                        at: time
                    )
                }
                idle(&node, &disk, from: &time)
                if node.raft.participation == .barred, !node.isServing || node.appliedIndex == .zero
                {
                    continue
                }
                let message =
                    "n\(host.number + 1) serves from an emptied directory in start \(start)"
                return checker.fail("a lost directory takes no part", message, at: now)
            } catch {
                return checker.fail(
                    "directories",
                    "an excluded node does not start: \(error)",
                    at: now
                )
            }
        }
    }

    /// Runs a node without peers for several election timeouts.
    private func idle(
        _ node: inout ReplicaNode,
        _ disk: inout SimulatedDisk,
        from time: inout Instant
    ) {
        for _ in 0..<40 {
            time = time.advanced(by: .milliseconds(250))
            node.turn(at: time, wall: hosts[0].wall(at: now))
            guard let batch = node.takeOutput().batch else { continue }
            for operation in batch.operations { try? disk.perform(operation) }
            node.batchCompleted(batch.number, at: time)
        }
    }
}
