internal import Journal
internal import Raft
internal import Replica

/// A directory that stays in its place, while its log returns to an older state and `PROMISE` is deleted.
///
/// Its `IDENTITY` and its location are unchanged, so only the missing file shows that it may have lost entries.
extension World {
    /// The node's directory after that fault, or `nil` if the seed puts the whole copy back instead.
    func outdatedInPlace(_ host: Host, by copy: SimulatedDisk) -> SimulatedDisk? {
        var random = SeededRandom(
            seed: options.seed,
            stream: "outdated files",
            host.number << 32 | host.run
        )
        var current = host.disk
        current.clearFaults()
        guard random.chance(percent: 50),
            var file = try? IdentityFile.load(from: &current).file, file.identity.isFormed
        else { return nil }
        var disk = copy
        disk.place = current.place
        var operations = file.write(isThere: disk.list().contains(IdentityFile.name))
        operations += disk.list().filter(LogInspection.isPromise).map { .remove(file: $0) }
        do {
            for operation in operations + [.syncDirectory] { try disk.perform(operation) }
        } catch { return nil }
        return refusesToStart(host, on: disk) ? nil : disk
    }

    /// A log that needs a repair or a reset also needs its vote record, so a node rightly refuses to start without it.
    private func refusesToStart(_ host: Host, on disk: SimulatedDisk) -> Bool {
        var disk = disk
        do throws(JournalError) {
            _ = try ReplicaNode(
                recovering: &disk,
                configuration: configuration(of: host),
                at: startInstant
            )
        } catch {
            if case .promiseLost = error { return true }
        }
        return false
    }
}
