import API
import Configuration
import ConfigurationIO
import NodeCore
import Telemetry

private import Digest
private import Glibc
private import Journal
private import Raft
private import Reactor
private import Replica
private import Store
private import Verification

/// Runs a node until it is told to stop; one that `joins` founds no cluster, and waits to be added to one.
///
/// - Returns: the process's exit status: 0 after an orderly stop, 1 if the node could not go on,
///   2 for a bad configuration.
package func serve(configurationAt path: String, joins: Bool = false) -> Int32 {
    // A renewal hook may send it at any time, and by default it ends the process.
    SignalSource.block([SignalSource.hangUp])
    if let problem = CryptoLibrary.problem {
        writeToStandardError("\(problem)\n")
        return 1
    }
    var configuration: NodeConfiguration
    var secrets: Secrets
    let tls: NodeTLS
    do throws(ConfigurationError) {
        configuration = try NodeConfiguration.load(path)
        secrets = try Secrets.load(for: configuration)
        tls = try NodeTLS(configuration)
    } catch {
        writeToStandardError("\(error)\n")
        // The clock may be behind at boot, and systemd does not retry status 2.
        return error.isTemporary ? 1 : 2
    }
    let settings = configuration.log
    let lines: LineThread
    do throws(SystemError) {
        lines = try LineThread(descriptor: 2) { lost in
            var line: [UInt8] = []
            Log(settings) { line = $0 }.warning(
                "log",
                "log lines were lost because the reader is too slow",
                ["lines": .number(Int64(lost))]
            )
            return line
        }
    } catch {
        writeToStandardError("\(error)\n")
        return 1
    }
    defer { lines.finish(within: .seconds(1)) }
    var log = Log(settings) { lines.write($0) }
    log.bulkSink = { lines.write($0, isBulk: true) }
    let warnings = configuration.warnings(with: secrets) + tls.warnings
    for warning in warnings + [configuration.floorWarning].compactMap(\.self) {
        log.warning("node", "check the configuration", ["finding": .text(warning)])
    }
    if !Allocator.avoidPauses() {
        log.warning("node", "cannot tune the allocator; checkpoints may delay responses")
    }
    let history = ProcessHistory()
    history.loadedFiles = FileWatch(configuration.reloadedFiles)
    do {
        while true {
            let ending = try run(&configuration, joins: joins, &secrets, tls, history, log)
            if let status = ending.exitStatus { return status }
        }
    } catch {
        let what = Log.Value.text(describe(error))
        let advice = advice(on: error, configuration)
        log.error(
            "node",
            "the node cannot run",
            advice.map { ["error": what, "advice": .text($0)] } ?? ["error": what]
        )
        return 1
    }
}

/// What an operator can do about an error that does not say so itself.
private func advice(on error: any Error, _ configuration: NodeConfiguration) -> String? {
    switch error as? JournalError {
    case .damaged, .missing:
        """
        run verdict inspect \(configuration.dataDirectory) to list the corruption; then put the \
        right files back, or restore the newest backup (verdict restore)
        """
    default: nil
    }
}

private func run(
    _ configuration: inout NodeConfiguration,
    joins: Bool,
    _ secrets: inout Secrets,
    _ tls: NodeTLS,
    _ history: ProcessHistory,
    _ log: Log
) throws -> Ending {
    // Before any other thread: they inherit the blocked signals.
    let signals = try SignalSource([
        SignalSource.terminate, SignalSource.interrupt, SignalSource.hangUp,
    ])
    let mailbox = try Mailbox<LoopMessage>()
    var directory = try DataDirectory(configuration.dataDirectory)
    if directory.place == 0, !configuration.dataMayMove {
        log.warning(
            "node",
            "statx is not available, so a copied data directory may go unnoticed; allow the system call"
        )
    }
    var disk = try directory.disk()
    guard try isInPlace(directory, &disk, configuration, log),
        try hasKey(of: &disk, secrets, configuration, log)
    else { return .misconfigured }
    var patient = PatientDisk(disk, patience: .seconds(5)) { pause in
        let (seconds, attoseconds) = pause.components
        var left = timespec(tv_sec: Int(seconds), tv_nsec: Int(attoseconds / 1_000_000_000))
        unsafe _ = nanosleep(&left, nil)
    }
    let now = Instant(nanoseconds: Clock.monotonic())
    let replica = try ReplicaNode(
        recovering: &patient,
        configuration: replicaConfiguration(
            configuration,
            secrets,
            joins: joins,
            place: directory.place,
            random: randomNumber
        ),
        at: now,
        report: NoticeLog(log, describe: describe).write
    )
    Allocator.releaseFreeMemory()
    // It has files of the state open, which would keep their room when they are removed.
    _ = consume disk
    _ = consume patient
    directory.hasWriters = true
    let threads = DiskThreads(
        log: try DiskThread(
            disk: try directory.disk(reserve: configuration.journalReserveBytes)
        ) { [stamp = directory.stamp] in
            mailbox.post(.disk($0))
            stamp.renewIfDue()
        },
        state: try DiskThread(
            // Only checkpoints and compactions can free a full disk.
            disk: try directory.disk(
                reserve: configuration.journalReserveBytes,
                exemptBelow: 1 << 20
            ),
            endsAtFailure: false
        ) {
            mailbox.post(.state($0))
        },
        intake: try DiskThread(
            disk: try directory.disk(reserve: configuration.journalReserveBytes)
        ) {
            mailbox.post(.intake($0))
        },
        reading: try DiskThread(disk: try directory.readingDisk()) { mailbox.post(.disk($0)) },
        lookups: try DiskThread(disk: try directory.readingDisk()) { mailbox.post(.disk($0)) }
    )
    let loop = try NodeLoop(
        configuration: configuration,
        secrets: secrets,
        tls: tls,
        log: log,
        history: history,
        signals: signals,
        mailbox: mailbox,
        disk: threads,
        replica: replica,
        at: now
    )
    var ending = try loop.run()
    // A signal may have changed them since the process began.
    (configuration, secrets) = (loop.configuration, loop.secrets)
    // Whatever the disk has is good for a start: a process that ends need not wait for the rest.
    if threads.stop(within: ending == .startsAnew ? .seconds(10) : .seconds(1)) {
        directory.stamp.renew()
        directory.hasWriters = false
    } else {
        log.warning("journal", "the disk has stalled; exiting without waiting for it")
        // What still waits for it could be written beside the next run.
        if ending == .startsAnew { ending = .failed }
    }
    return ending
}

/// Whether the directory can be told from a copy of it, which goes by the file `LOCK`.
///
/// Without it the node would take its own directory for a copy, and forget for good what it has promised. Until that is
/// settled no start may leave a new one.
private func isInPlace(
    _ directory: borrowing DataDirectory,
    _ disk: inout FileDisk,
    _ configuration: NodeConfiguration,
    _ log: Log
) throws -> Bool {
    guard directory.hasNewLock, !configuration.dataMayMove else { return true }
    do {
        guard let identity = try IdentityFile.load(from: &disk).file?.identity, identity.place != 0
        else { return true }
    } catch {
        directory.removeNewLock()
        throw error
    }
    directory.removeNewLock()
    log.error(
        "node",
        """
        LOCK is missing, so the data directory may be a copy; if it is the original, start once \
        with journal.may_move: true; if it is a copy, create an empty file LOCK
        """,
        ["data": .text(configuration.dataDirectory)]
    )
    return false
}

/// Whether `digest_key` is the one of the data directory, which is noted at the first start.
private func hasKey(
    of disk: inout FileDisk,
    _ secrets: Secrets,
    _ configuration: NodeConfiguration,
    _ log: Log
) throws -> Bool {
    let mark = secrets.digestKeyMark
    if let known = try DigestKeyMark.read(from: &disk) {
        guard known != mark else { return true }
        log.error(
            "node",
            """
            digest_key does not match this data directory, so correct codes would be rejected; \
            restore the old key
            """,
            [
                "secrets": .text(configuration.secretsFile),
                "data": .text(configuration.dataDirectory),
                "file": .text(DigestKeyMark.file),
            ]
        )
        return false
    }
    do {
        try DigestKeyMark.write(mark, to: &disk)
    } catch {
        // A node starts on a full disk, too; the next start tries again.
        log.warning(
            "node",
            "cannot record the fingerprint of digest_key; the next start tries again",
            ["error": .text("\(error)")]
        )
    }
    return true
}

private func randomNumber() -> UInt64 {
    SecureRandom.bytes(8).reduce(0) { $0 << 8 | UInt64($1) }
}

extension Log {
    fileprivate init(
        _ settings: NodeConfiguration.Log,
        _ sink: @escaping ([UInt8]) -> Void
    ) {
        self.init(
            level: Level(settings.level),
            format: settings.format == .json ? .json : .logfmt,
            clock: { WallTime(milliseconds: Clock.wallMilliseconds()) },
            sink: sink
        )
    }
}

extension Log.Level {
    fileprivate init(_ level: NodeConfiguration.Log.Level) {
        switch level {
        case .debug: self = .debug
        case .info: self = .info
        case .warning: self = .warning
        case .error: self = .error
        }
    }
}

/// An error in words, with the system's own for its numbers.
func describe(_ error: any Error) -> String {
    switch error {
    case let error as DiskError: SystemError(error.operation, code: error.code).description
    case JournalError.disk(let error): SystemError(error.operation, code: error.code).description
    default: "\(error)"
    }
}

func writeToStandardError(_ text: String) { LineWriter(descriptor: 2).write(Array(text.utf8)) }
