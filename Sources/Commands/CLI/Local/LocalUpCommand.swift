import Client
import Configuration
import Glibc
import Reactor

/// `verdict local up`: claims a directory and its ports, then hands the cluster to a supervisor.
package enum LocalUpCommand {
    static let command = Command(
        name: "local up",
        summary: "run a cluster on this machine until interrupted",
        example: "--nodes 5",
        details: """
            Creates the cluster unless DIR holds one, starts its nodes, and prints their addresses once all
            can commit. Ctrl-C, SIGTERM or SIGHUP stops the nodes gracefully and keeps their files. If a node
            is killed, the others keep running. Node N logs to DIR/node-N/log.
            """,
        options: LocalCommands.creationOptions
    ) { arguments throws(CommandFailure) in
        let layout = try LocalLayout(arguments)
        let cluster = try LocalCluster(resolving: create(LocalCluster(arguments).directory))
        let lock = try lock(cluster.directory)
        defer { close(lock) }

        // Checked first: another cluster on these ports would answer for this one's nodes.
        if ClusterFile.access(cluster.clusterFile) {
            try requireStopped(cluster)
        } else if let base = layout.fixedBasePort {
            for offset in layout.offsets {
                try requireFree(
                    loopback(base + offset),
                    advice: "choose other ports with --base-port, which also takes auto"
                )
            }
        }
        try cluster.createIfMissing(arguments)
        return try LocalSupervisor(cluster, binary: try resolve(ChildProcess.ownProgram)).run()
    }

    private static func create(_ directory: String) throws(CommandFailure) -> String {
        do throws(SystemError) {
            try DataDirectory.make(directory)
        } catch {
            throw CommandFailure(.no, "\(error)")
        }
        return directory
    }

    private static func resolve(_ path: String) throws(CommandFailure) -> String {
        guard let resolved = unsafe realpath(path, nil) else {
            throw failure(errno, "resolve \(path)")
        }
        defer { unsafe free(resolved) }
        return unsafe String(cString: resolved)
    }

    /// Locks the directory itself, so that no file is left behind; returns the descriptor.
    private static func lock(_ directory: String) throws(CommandFailure) -> Int32 {
        let descriptor = unsafe open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard descriptor >= 0 else { throw failure(errno, "open \(directory)") }
        if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return descriptor }
        let code = errno
        close(descriptor)
        guard code == EWOULDBLOCK else { throw failure(code, "lock \(directory)") }
        throw CommandFailure(
            .no,
            "another verdict local up is already running in \(directory); \(orAnotherCluster)"
        )
    }

    private static let orAnotherCluster =
        "stop it, or create another cluster with --dir and --base-port"

    private static func requireStopped(_ cluster: LocalCluster) throws(CommandFailure) {
        if let pid = HelperProcess.relay.pid(in: cluster) {
            throw CommandFailure(
                .no,
                "the relay of \(cluster.directory) is already running (process \(pid)); \(orAnotherCluster)"
            )
        }
        for node in try cluster.load().nodes {
            if let pid = cluster.process(of: node) {
                throw CommandFailure(
                    .no,
                    "node \(node.node) of \(cluster.directory) is already running "
                        + "(process \(pid)); \(orAnotherCluster)"
                )
            }
            for origin in [node.origin, WebOrigin("http://\(node.peer)")] {
                guard let origin, let port = origin.port else { continue }
                try requireFree(HostPort(host: origin.host, port: port), advice: orAnotherCluster)
            }
        }
    }

    static func requireFree(_ address: HostPort, advice: String) throws(CommandFailure) {
        do throws(SystemError) {
            _ = try Listener(on: address)
        } catch {
            // The node reports any other failure itself.
            guard error.code == EADDRINUSE else { return }
            throw CommandFailure(.no, "\(address) is in use by another program; \(advice)")
        }
    }

    private static func failure(_ code: Int32, _ operation: String) -> CommandFailure {
        CommandFailure(.no, "\(SystemError(operation, code: code))")
    }
}
