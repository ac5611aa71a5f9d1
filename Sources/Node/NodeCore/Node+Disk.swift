import API
package import Journal
package import Replica
import Telemetry

/// Completions of the disk threads.
extension Node {
    package func diskIsDone(_ completion: DiskCompletion, _ replica: inout ReplicaNode) {
        switch completion {
        case .batch(let number, .success, let sync, _):
            metrics.syncTime.observe(nanoseconds: sync)
            metrics.journalSyncs += 1
            replica.batchCompleted(number, syncTime: sync, at: now)
        case .batch(_, .failure(let error), _, _):
            // What was written since the last good sync may or may not be on the disk, and the
            // system may call it clean: this process's memory is no evidence any more.
            host.log.error(
                "journal",
                "log write failed; the node stops",
                ["error": .text(host.describe(error)), "remedy": .text(error.remedy)]
            )
            end(.failed)
        case .read(let number, let result):
            replica.readCompleted(number, result, at: now)
        case .noRoom(let number, let error):
            replica.batchFoundNoRoom(number, error, at: now)
        }
    }

    /// A batch beside the log's is done, or has failed, which stops nothing.
    package func stateIsWritten(_ completion: DiskCompletion, _ replica: inout ReplicaNode) {
        guard case .batch(let number, let result, _, _) = completion else { return }
        replica.backgroundCompleted(number, result, at: now)
    }

    package func intakeIsDone(_ completion: DiskCompletion, _ replica: inout ReplicaNode) {
        switch completion {
        case .batch(let number, .success, let sync, _):
            metrics.intakeSyncTime.observe(nanoseconds: sync)
            replica.intakeWritten(number, at: now)
        case .batch(_, .failure(let error), _, _):
            host.log.error(
                "intake",
                "intake write failed; the node stops",
                ["error": .text(host.describe(error)), "remedy": .text(error.remedy)]
            )
            end(.failed)
        case .noRoom(let number, let error):
            host.log.error(
                "intake",
                "the disk is full; callbacks cannot be queued; free some space",
                ["error": .text(host.describe(error))]
            )
            replica.intakeFoundNoRoom(number, error, at: now)
        case .read: fatalError("invariant broken: nothing is read of the intake")
        }
    }
}

extension DiskError {
    /// EMFILE and ENFILE; this module has no C library.
    private static let (processFileLimit, systemFileLimit): (Int32, Int32) = (24, 23)

    /// A file can also fail to open on a healthy disk.
    fileprivate var remedy: String {
        let step =
            switch code {
            case Self.processFileLimit:
                "raise the process's limit of file descriptors (ulimit -n, or LimitNOFILE)"
            case Self.systemFileLimit: "raise the system's limit of file descriptors (fs.file-max)"
            default: "check the disk"
            }
        return "\(step), then restart the node"
    }
}
