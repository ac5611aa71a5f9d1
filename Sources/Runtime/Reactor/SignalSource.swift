import CLinux
import Glibc

/// Signals as something to read from a descriptor, `signalfd`.
///
/// They are blocked in this thread and in those it starts later: make it before any other thread.
package struct SignalSource: ~Copyable {
    package let descriptor: FileDescriptor

    package static let terminate = SIGTERM
    package static let interrupt = SIGINT
    package static let hangUp = SIGHUP

    /// Takes over these signals, and ignores SIGPIPE, which writing to a closed socket raises.
    package init(_ signals: [Int32]) throws(SystemError) {
        SignalSource.block(signals)
        var set = SignalSource.set(of: signals)
        _ = signal(SIGPIPE, SIG_IGN)
        let number = unsafe signalfd(-1, &set, Int32(SFD_NONBLOCK) | Int32(SFD_CLOEXEC))
        guard number >= 0 else { throw SystemError("signalfd", code: errno) }
        descriptor = FileDescriptor(owning: number)
    }

    /// Keeps these signals pending until a source reads them.
    package static func block(_ signals: [Int32]) {
        var set = Self.set(of: signals)
        // It fails only for an invalid first argument.
        _ = unsafe pthread_sigmask(SIG_BLOCK, &set, nil)
    }

    private static func set(of signals: [Int32]) -> sigset_t {
        var set = sigset_t()
        unsafe sigemptyset(&set)
        for number in signals { unsafe sigaddset(&set, number) }
        return set
    }

    /// The next signal that came, if any.
    package func next() -> Int32? {
        var info = signalfd_siginfo()
        let size = MemoryLayout<signalfd_siginfo>.size
        guard unsafe read(descriptor.number, &info, size) == size else { return nil }
        return Int32(info.ssi_signo)
    }
}
