import CLI
import Client
import Configuration
import FoundationEssentials
import Glibc
import HTTP
import Harness
import Reactor
import Relays

/// The processes and the directory of one measurement.
final class CompareProcesses {
    let directory: String
    private let signals: PollLoop
    private var running: [(process: SupervisedProcess, name: String, stop: Int32)] = []
    private var servers: Set<pid_t> = []

    static let interrupted = CommandFailure(.no, "interrupted; the comparison has no result")

    init(_ directory: String, _ signals: PollLoop) {
        self.directory = directory
        self.signals = signals
    }

    /// Starts a program that runs until `stop()` sends it the given signal.
    @discardableResult
    func start(_ name: String, _ words: [String], isServer: Bool = true, stop: Int32 = SIGKILL)
        throws -> SupervisedProcess
    {
        let process = try SupervisedProcess(words, output: "\(directory)/\(name).log")
        running.append((process, name, stop))
        if isServer { servers.insert(process.pid) }
        return process
    }

    /// Runs a program to its end, and returns the last lines of its output.
    @discardableResult
    func run(_ words: [String]) throws -> String {
        unsafe unlink("\(directory)/tool.log")
        let process = try SupervisedProcess(words, output: "\(directory)/tool.log")
        defer { CompareProcesses.stop(process, with: SIGTERM) }
        try wait(for: "the end of \(words.joined(separator: " "))") { !process.isRunning }
        guard process.status == 0 else {
            throw CommandFailure(.no, "\(words.joined(separator: " ")) failed: \(tail("tool"))")
        }
        return tail("tool")
    }

    func wait(for subject: String, _ condition: () throws -> Bool) throws {
        let deadline = Clock.monotonic() + 60_000_000_000
        while try !condition() {
            try check()
            guard Clock.monotonic() < deadline else {
                throw failure("timed out after 60 s waiting for \(subject)")
            }
            usleep(10_000)
        }
    }

    /// Waits until an HTTP path responds with 200 on every port.
    func wait(for path: String, onPorts ports: [Int]) throws {
        for port in ports {
            guard let origin = WebOrigin("http://127.0.0.1:\(port)") else { continue }
            try wait(for: "\(path) on port \(port)") {
                (try? HTTPClient.send(
                    Request(method: .get, target: path),
                    to: origin,
                    trust: nil,
                    within: .seconds(1)
                ))?.status
                    == 200
            }
        }
    }

    /// Throws after Ctrl-C, or if a process has exited with an error or a server has exited at all.
    func check() throws {
        if signals.nextSignal() != nil { throw CompareProcesses.interrupted }
        for (process, name, _) in running where !process.isRunning {
            if process.status != 0 || servers.contains(process.pid) {
                throw failure("\(name) exited: \(tail(name))")
            }
        }
    }

    func failure(_ problem: String) -> CommandFailure {
        CommandFailure(.no, "\(problem)\nRun with --keep to read the logs in \(directory)")
    }

    private func tail(_ name: String) -> String {
        let data = FileManager.default.contents(atPath: "\(directory)/\(name).log") ?? Data()
        return String(decoding: data.suffix(4000), as: UTF8.self).split(separator: "\n").suffix(5)
            .joined(separator: "\n")
    }

    /// The processor time of the servers and their children.
    var serverTime: ProcessTime {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        var sum = ProcessTime(stat: "")
        for pid in names.compactMap({ pid_t($0) }) {
            let time = ProcessTime(pid)
            guard servers.contains(pid) || servers.contains(time.parent) else { continue }
            sum.user += time.user
            sum.system += time.system
        }
        return sum
    }

    func stop() {
        for (process, _, signal) in running.reversed() {
            CompareProcesses.stop(process, with: signal)
        }
    }

    /// Signals the whole process group, so that no child keeps writing to the directory.
    private static func stop(_ process: SupervisedProcess, with signal: Int32) {
        if process.isRunning { kill(-process.pid, signal) }
        for _ in 0..<1000 where process.isRunning { usleep(10_000) }
        process.end()
    }
}

/// Seconds of processor time that a process and its exited children have used.
package struct ProcessTime {
    package var parent: Int32 = 0
    package var user = 0.0
    package var system = 0.0
    var total: Double { user + system }

    /// Parses `/proc/PID/stat`; the times are zero if the process has gone.
    package init(stat: String) {
        // The program's name, in parentheses, may itself contain spaces and parentheses.
        let fields = (stat.split(separator: ")").last ?? "").split(separator: " ")
        guard fields.count > 14 else { return }
        let seconds = fields[11...14].map {
            (Double($0) ?? 0) / Double(sysconf(Int32(_SC_CLK_TCK)))
        }
        parent = pid_t(fields[1]) ?? 0
        user = seconds[0] + seconds[2]
        system = seconds[1] + seconds[3]
    }

    init(_ pid: pid_t) {
        var bytes = [UInt8](repeating: 0, count: 1024)
        let descriptor = unsafe open("/proc/\(pid)/stat", O_RDONLY | O_CLOEXEC)
        let count = unsafe read(descriptor, &bytes, 1024)
        if descriptor >= 0 { close(descriptor) }
        self.init(stat: String(decoding: bytes.prefix(max(0, count)), as: UTF8.self))
    }
}
