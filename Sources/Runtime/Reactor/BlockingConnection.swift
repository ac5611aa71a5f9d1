import Glibc
package import TLS

/// A client's connection that blocks its thread until a deadline; not for the event loop.
package final class BlockingConnection {
    package struct Failure: Error, CustomStringConvertible {
        package var description: String
        /// Whether anything came back from the host, even a refusal.
        package var hasReachedHost: Bool
        package var isTimeout = false
    }

    private let stream: ByteStream
    private let poller: Poller
    private let timeout: UInt64
    private var deadline: UInt64
    private var buffer = [UInt8](repeating: 0, count: 128 * 1024)

    /// Tries the host's addresses in turn; `timeout` covers the connection's whole life after the lookup.
    package init(to address: HostPort, tls: TLSContext?, timeout: Duration) throws(Failure) {
        let found = (try? ResolvedAddress.lookUp(address)) ?? []
        self.timeout = UInt64(timeout / .nanoseconds(1))
        deadline = Clock.monotonic() + self.timeout
        do { poller = try Poller() } catch {
            throw Failure(description: "\(error)", hasReachedHost: false)
        }
        stream = try BlockingConnection.connect(to: address, at: found, poller, by: deadline)
        if let tls { stream.startTLS(TLSSession(tls, as: .client(host: address.host))) }
    }

    package func restartTimeout() { deadline = Clock.monotonic() + timeout }

    /// Queues bytes; `receive` sends them.
    package func send(_ bytes: [UInt8]) { stream.output.bytes += bytes }

    /// Some bytes; none at the end of the stream.
    package func receive() throws(Failure) -> [UInt8] {
        while true {
            // A failed write shows in the read, behind any response that came before it.
            _ = stream.flush()
            switch stream.read(into: &buffer) {
            case .bytes(let count): return Array(buffer[..<count])
            case .closed: return []
            case .failed(let code):
                let reason = stream.tls?.failure?.description ?? BlockingConnection.reason(code)
                throw Failure(description: reason, hasReachedHost: true)
            case .wouldBlock:
                guard BlockingConnection.wait(poller, until: deadline) else {
                    throw Failure(
                        description: "no answer in time",
                        hasReachedHost: true,
                        isTimeout: true
                    )
                }
            }
        }
    }

    private static func connect(
        to address: HostPort,
        at found: [ResolvedAddress],
        _ poller: Poller,
        by deadline: UInt64
    )
        throws(Failure) -> ByteStream
    {
        var failure = Failure(
            description: "\(address.host) cannot be resolved",
            hasReachedHost: false
        )
        var left = found[...]
        while let next = left.popFirst() {
            // A silent address must leave time for the others.
            let now = min(Clock.monotonic(), deadline)
            let limit = now + (deadline - now) / UInt64(left.count + 1)
            var code: Int32
            do throws(SystemError) {
                let socket = try Socket.connect(to: next)
                let stream = try ByteStream(
                    socket,
                    poller: poller,
                    token: 0,
                    interest: [.read, .write]
                )
                code = wait(poller, until: limit) ? stream.connectionError : ETIMEDOUT
                if code == 0 { return stream }
            } catch {
                code = error.code
            }
            guard !failure.hasReachedHost else { continue }
            failure = Failure(
                description: reason(code) + ResolvedAddress.advice(after: code, at: found),
                hasReachedHost: SystemError.meansReset(code),
                isTimeout: code == ETIMEDOUT
            )
        }
        throw failure
    }

    private static func wait(_ poller: Poller, until deadline: UInt64) -> Bool {
        var events: [Poller.Event] = []
        while events.isEmpty {
            let now = Clock.monotonic()
            guard now < deadline,
                (try? poller.wait(nanoseconds: deadline - now, into: &events)) != nil
            else { return false }
        }
        return true
    }

    private static func reason(_ code: Int32) -> String {
        switch code {
        case ECONNREFUSED: "connection refused"
        case ECONNRESET, EPIPE: "connection reset"
        case EHOSTUNREACH, ENETUNREACH: "no route"
        case ETIMEDOUT: "no connection in time"
        default: SystemError("connection", code: code).description
        }
    }
}
