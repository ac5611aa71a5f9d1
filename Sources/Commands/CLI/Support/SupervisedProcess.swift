import CLinux
package import Client
import Glibc
import Reactor

/// A process that a run has started; nothing of it is left when this value goes or this process dies.
package final class SupervisedProcess {
    package let pid: Int32
    /// How it ended: its exit status, or 128 and the signal; `nil` while it runs.
    package private(set) var status: Int32?

    /// Starts a program, named by its path or found in PATH, with its arguments.
    ///
    /// Both its outputs are appended to a file; `more` is added to this process's environment.
    /// In a process group of its own, it does not receive the Ctrl-C that is meant for this process.
    package init(
        _ words: [String],
        environment more: [String] = [],
        output: String
    ) throws(CommandFailure) {
        pid = try Self.spawn(words, environment: more, output: output, detaches: false)
    }

    /// Starts a program like the initializer, but in a session of its own, so that it outlives this process.
    static func startDetached(_ words: [String], environment more: [String], output: String)
        throws(CommandFailure) -> Int32
    {
        try spawn(words, environment: more, output: output, detaches: true)
    }

    private static func spawn(
        _ words: [String],
        environment more: [String],
        output: String,
        detaches: Bool
    ) throws(CommandFailure) -> Int32 {
        var variables: [UnsafeMutablePointer<CChar>?] = unsafe []
        var place = unsafe environ
        while let variable = unsafe place.pointee {
            unsafe variables.append(strdup(variable))
            unsafe place += 1
        }
        for text in more { unsafe variables.append(strdup(text)) }
        unsafe variables.append(nil)
        let arguments = unsafe words.map { unsafe strdup($0) } + [nil]
        defer {
            unsafe variables.forEach { unsafe free($0) }
            unsafe arguments.forEach { unsafe free($0) }
        }
        let number = unsafe clinux_spawn(arguments, variables, output, detaches ? 1 : 0)
        guard number > 0 else {
            let code = errno
            throw CommandFailure(
                .no,
                "\(SystemError("start \(words[0]) with its output in \(output)", code: code))"
            )
        }
        return number
    }

    deinit { end() }

    package var isRunning: Bool {
        collect(WNOHANG)
        return status == nil
    }

    package func send(_ signal: Int32) {
        if status == nil { kill(pid, signal) }
    }

    /// Kills it, frozen or not, and waits until it is gone.
    package func end() {
        guard isRunning else { return }
        kill(pid, SIGKILL)
        collect(0)
    }

    /// Waits for its end, which must come by itself.
    package func wait() -> Int32 {
        collect(0)
        return status ?? 127
    }

    private func collect(_ options: Int32) {
        guard status == nil else { return }
        var raw: Int32 = 0
        while true {
            let number = unsafe waitpid(pid, &raw, options)
            if number == pid {
                status = raw & 0x7f == 0 ? raw >> 8 & 0xff : 128 + raw & 0x7f
            }
            if number >= 0 || errno != EINTR { return }
        }
    }
}
