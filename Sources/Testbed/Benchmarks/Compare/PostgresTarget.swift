import CLI
import Client
import FoundationEssentials
import Glibc
import Harness
import Reactor

/// A PostgreSQL primary with two streaming standbys, under the load of `pgbench`.
final class PostgresTarget: CompareTarget {
    private(set) var version = ""
    var client: pid_t { pgbench?.pid ?? 0 }
    private let processes: CompareProcesses
    private let job: PostgresJob
    private let base: Int
    private var pgbench: SupervisedProcess?
    /// The measured interval in microseconds since 1970, as in pgbench's log.
    private var (start, end) = (0, 0)

    private var log: String { "\(processes.directory)/latency.\(client)" }
    private var primary: String { "host=127.0.0.1 port=\(base + 1) user=compare sslmode=disable" }

    init(_ processes: CompareProcesses, _ workload: CompareSettings.Workload, connections: Int)
        throws
    {
        self.processes = processes
        job = PostgresJob(workload, connections: connections)
        base = try RelayedCluster.freeBasePort(nodes: 3)
        version = try processes.run(["postgres", "--version"])
        try startServers(connections: connections)
        try query(job.schema)
        let path = "\(processes.directory)/script.sql"
        try save(job.script, to: path)
        pgbench = try processes.start(
            "pgbench",
            [
                "pgbench", "-n", "-M", "prepared", "-c", "\(connections)", "-T", "3600", "-D",
                "n=0",
                "-f", path, "-l", "--log-prefix=\(processes.directory)/latency",
                "\(primary) dbname=postgres",
            ],
            isServer: false
        )
        // Connecting is not part of the measurement.
        try processes.wait(for: "pgbench's first transactions") {
            FileManager.default.contents(atPath: log)?.isEmpty == false
        }
    }

    private func startServers(connections: Int) throws {
        let directory = "\(processes.directory)/data"
        try makeDirectory(directory)
        // Without a password, any local user could run programs through this server.
        let password = randomHex(bytes: 16)
        unsafe setenv("PGPASSWORD", password, 1)
        try write(password, to: "\(directory)/password", mode: 0o644)
        // PostgreSQL refuses to run as root. Changing the user clears the parent-death signal.
        var launcher = ["setpriv", "--pdeathsig", "QUIT"]
        if geteuid() == 0 {
            launcher += ["--reuid=65534", "--regid=65534", "--clear-groups"]
            unsafe chmod(processes.directory, 0o711)
            unsafe chown(directory, 65534, 65534)
        }
        launcher += ["env", "--chdir=\(directory)"]
        try processes.run(
            launcher + [
                "initdb", "-D", "1", "-U", "compare", "--auth=scram-sha-256", "--pwfile=password",
                "--no-locale", "--no-sync",
            ]
        )
        let settings = [
            "listen_addresses=127.0.0.1", "unix_socket_directories=", "fsync=on",
            "synchronous_commit=on", "synchronous_standby_names=ANY 1 (*)", "shared_buffers=512MB",
            "max_wal_size=4GB", "max_connections=\(connections + 10)",
        ].flatMap { ["-c", $0] }
        for node in 1...3 {
            if node > 1 {
                try processes.run(
                    launcher + ["pg_basebackup", "-d", primary, "-D", "\(node)", "-RN", "-cfast"]
                )
            }
            let server = ["postgres", "-D", "\(node)", "-p", "\(base + node)"] + settings
            // Unlike SIGKILL, SIGQUIT lets the server release its shared memory.
            try processes.start("postgres-\(node)", launcher + server, stop: SIGQUIT)
            try processes.wait(for: "PostgreSQL server \(node)") {
                let sql = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
                return try query(sql, mayFail: true) == "\(node - 1)"
            }
        }
        // Otherwise the kernel would write the new data directories during the measurement.
        try processes.run(["sync", "--file-system", directory])
    }

    @discardableResult
    private func query(_ sql: String, mayFail: Bool = false) throws -> String {
        do {
            return try processes.run(["psql", "-XAtwc", sql, "\(primary) dbname=postgres"])
        } catch let error as CommandFailure
            where mayFail && error.message != CompareProcesses.interrupted.message
        {
            return ""
        }
    }

    func load(until end: UInt64) throws {
        while case let now = Clock.monotonic(), now < end {
            usleep(UInt32(min(end - now, 100_000_000) / 1000))
            try processes.check()
        }
    }

    func startMeasuring() { start = Int(Date().timeIntervalSince1970 * 1e6) }
    func stopMeasuring() { end = Int(Date().timeIntervalSince1970 * 1e6) }

    func finish() throws -> LatencyHistogram {
        // pgbench's own timer uses this signal; pgbench then completes its log and exits.
        pgbench?.send(SIGALRM)
        try processes.wait(for: "the end of pgbench") { pgbench?.isRunning != true }
        try processes.check()
        var (latency, transactions) = (LatencyHistogram(), 0)
        for line in [UInt8](try Data(contentsOf: URL(filePath: log))).split(separator: 10) {
            // Client, transaction, latency in µs, script, and the completion time in s and µs.
            let fields = line.split(separator: 32).compactMap {
                Int(String(decoding: $0, as: UTF8.self))
            }
            guard fields.count == 6 else { throw processes.failure("a pgbench transaction failed") }
            transactions += 1
            if (start..<max(start, end)).contains(fields[4] * 1_000_000 + fields[5]) {
                latency.add(nanoseconds: UInt64(max(0, fields[2])) * 1000)
            }
        }
        guard try query(job.check(transactions)) == "t" else {
            throw processes.failure("PostgreSQL's tables do not fit \(transactions) transactions")
        }
        return latency
    }
}
