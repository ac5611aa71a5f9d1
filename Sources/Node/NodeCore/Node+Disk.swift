import Glibc
import Journal
import Reactor
import Replica
import Telemetry

/// Completions of the disk threads.
extension NodeLoop {
    func diskIsDone(_ completion: DiskCompletion) {
        switch completion {
        case .batch(let number, .success, let sync, _):
            metrics.syncTime.observe(nanoseconds: sync)
            metrics.journalSyncs += 1
            replica.batchCompleted(number, syncTime: sync, at: now)
        case .batch(_, .failure(let error), _, _):
            // What was written since the last good sync may or may not be on the disk, and the
            // system may call it clean: this process's memory is no evidence any more.
            log.error(
                "journal",
                "log write failed; the node stops",
                ["error": .text(describe(error)), "remedy": .text(error.remedy)]
            )
            end(.failed)
        case .read(let number, let result):
            replica.readCompleted(number, result, at: now)
        case .noRoom(let number, let error):
            replica.batchFoundNoRoom(number, error, at: now)
        }
    }

    /// A batch beside the log's is done, or has failed, which stops nothing.
    func stateIsWritten(_ completion: DiskCompletion) {
        guard case .batch(let number, let result, _, _) = completion else { return }
        replica.backgroundCompleted(number, result, at: now)
    }

    func intakeIsDone(_ completion: DiskCompletion) {
        switch completion {
        case .batch(let number, .success, let sync, _):
            metrics.intakeSyncTime.observe(nanoseconds: sync)
            replica.intakeWritten(number, at: now)
        case .batch(_, .failure(let error), _, _):
            log.error(
                "intake",
                "intake write failed; the node stops",
                ["error": .text(describe(error)), "remedy": .text(error.remedy)]
            )
            end(.failed)
        case .noRoom(let number, let error):
            log.error(
                "intake",
                "the disk is full; callbacks cannot be queued; free some space",
                ["error": .text(describe(error))]
            )
            replica.intakeFoundNoRoom(number, error, at: now)
        case .read: fatalError("invariant broken: nothing is read of the intake")
        }
    }
}

extension DiskError {
    /// A file can also fail to open on a healthy disk.
    fileprivate var remedy: String {
        let step =
            switch code {
            case EMFILE: "raise the process's limit of file descriptors (ulimit -n, or LimitNOFILE)"
            case ENFILE: "raise the system's limit of file descriptors (fs.file-max)"
            default: "check the disk"
            }
        return "\(step), then restart the node"
    }
}
