internal import Journal
internal import Raft
internal import Replica
internal import Store

/// What somebody finds who looks into the data directories when all is over.
extension World {
    /// Nothing is damaged where nothing was, however the log came to be as it is; and the state of a replica that
    /// differed is still there.
    func checkDirectories() {
        for host in hosts where host[.log].batch == nil {
            var disk = host.disk
            disk.clearFaults()
            do throws(JournalError) {
                if host.hasKeptState { try checkEvidence(host, disk) }
                // Damage may lie where nobody has looked yet.
                if host.hasLost || host.leftWithDamage { continue }
                // A removed node that lost power has not restarted to repair its torn write.
                if host.process == nil, host.standing == .removed { continue }
                let checkpoint = host.process?.replica.checkpoint?.index ?? .zero
                if let damage = try LogInspection(&disk, after: checkpoint).damage.first {
                    checker.fail(
                        "inspection",
                        "n\(host.number + 1)'s log is sound, but \(damage.file) at byte \(damage.offset): \(damage.what)",
                        at: now
                    )
                }
            } catch {
                checker.fail("inspection", "n\(host.number + 1): \(error)", at: now)
            }
        }
    }

    private func checkEvidence(_ host: Host, _ disk: SimulatedDisk) throws(JournalError) {
        guard var kept = try KeptStateView(of: disk) else {
            checker.fail(
                "evidence",
                "n\(host.number + 1) has lost the state that differed",
                at: now
            )
            return
        }
        // Its list of attempts may be wrong in itself; its files are what was written.
        let state = try StateInspection(&kept)
        let files = kept.list()
        let missing = state.manifest?.runs.first { !files.contains($0.file) }
        guard state.manifest == nil || missing != nil else { return }
        checker.fail(
            "evidence",
            "n\(host.number + 1) lacks \(missing?.file ?? "the checkpoint") of the state that differed",
            at: now
        )
    }
}
