import Configuration
import Raft
import Reactor
import Telemetry

/// A listening socket in the poller, which pauses while the process has no descriptor left.
final class Acceptor {
    private let listener: Listener
    private let poller: Poller
    private let token: UInt64
    private let log: Log
    private let component: StaticString
    private var resumesAt: Instant?

    init(
        _ address: SocketAddress,
        _ kind: PollToken.Kind,
        poller: Poller,
        log: Log,
        component: StaticString
    ) throws(SystemError) {
        listener = try Listener(on: HostPort(address), isWideArea: kind == .peerListener)
        token = PollToken.make(kind)
        self.poller = poller
        self.log = log
        self.component = component
        try poller.add(listener.descriptor, token: token, interest: .read)
    }

    var port: UInt16 { listener.port }

    func accept(at now: Instant) -> FileDescriptor? {
        switch listener.accept() {
        case .connection(let descriptor): return descriptor
        case .none: return nil
        case .exhausted:
            log.error(component, "out of file descriptors; pausing accepts; raise ulimit -n")
            resumesAt = now.advanced(by: .milliseconds(500))
            poller.remove(listener.descriptor)
            return nil
        }
    }

    /// Ends a pause that is over.
    ///
    /// - Returns: false if connections can no longer be accepted.
    func tick(at now: Instant) -> Bool {
        guard let due = resumesAt, due <= now else { return true }
        resumesAt = nil
        do {
            try poller.add(listener.descriptor, token: token, interest: .read)
            return true
        } catch {
            log.error(
                component,
                "cannot poll the listening socket; the node stops",
                ["error": .text("\(error)")]
            )
            return false
        }
    }
}
