import Client
import Glibc
import Reactor

/// Keeps other backups out of a directory until this object goes.
///
/// It locks the directory itself, because a lock file would become part of the backup.
final class BackupLock {
    private let descriptor: Int32

    /// Makes the directory if it is missing.
    init(_ directory: String) throws(CommandFailure) {
        do { try DataDirectory.make(directory) } catch {
            throw CommandFailure(wrapping: error, prefix: "\(directory): ")
        }
        descriptor = unsafe open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        // Some file systems have no locks. There, the backup that creates the first file wins.
        if flock(descriptor, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK {
            throw Self.inUse(directory)
        }
    }

    deinit { if descriptor >= 0 { close(descriptor) } }

    static func inUse(_ directory: String) -> CommandFailure {
        CommandFailure(
            .no,
            "\(directory) is in use by another process; nothing was written, so choose another directory"
        )
    }
}
