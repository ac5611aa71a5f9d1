package import Client
import Glibc

/// A process of a local cluster that is no node.
///
/// It holds a lock on a file while it runs, so no process ID has to be saved or can be outdated.
package enum HelperProcess: String, CaseIterable {
    /// Carries the traffic between the nodes of a cluster with regions.
    case relay
    /// `verdict chaos --local`, which restarts the nodes that it has killed.
    case chaos

    private func lockFile(in cluster: LocalCluster) -> String {
        "\(cluster.directory)/\(rawValue).lock"
    }

    private static var wholeFile: flock {
        var lock = flock()
        lock.l_type = Int16(F_WRLCK)
        return lock
    }

    /// Makes this process the cluster's helper until it exits.
    package func claim(in cluster: LocalCluster) throws(CommandFailure) {
        let path = lockFile(in: cluster)
        let descriptor = unsafe open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw .system("\(path): cannot be opened") }
        var lock = Self.wholeFile
        guard unsafe fcntl(descriptor, F_SETLK, &lock) != 0 else { return }
        throw CommandFailure(
            .no,
            "another \(rawValue) process is running for \(cluster.directory); stop it first"
        )
    }

    /// The running process, if there is one.
    ///
    /// The helper itself must not ask: closing the file would release its lock.
    package func pid(in cluster: LocalCluster) -> Int32? {
        let descriptor = unsafe open(lockFile(in: cluster), O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var lock = Self.wholeFile
        guard unsafe fcntl(descriptor, F_GETLK, &lock) == 0, lock.l_type != F_UNLCK else {
            return nil
        }
        // The kernel gives 0 for a process in another PID namespace, and that must never be signalled.
        return lock.l_pid > 0 ? lock.l_pid : nil
    }
}
