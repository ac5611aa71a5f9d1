/// One short exchange with another host, on a thread of its own.
package enum Probe {
    package enum Result: Hashable, Sendable {
        /// The first bytes of the response; none if the host refused the connection or its process was silent.
        case reached([UInt8])
        /// Nothing came back from the host.
        case unreachable
    }

    /// Connects, sends `request` and reads once; each step takes `timeout` at most.
    ///
    /// `completion` is called on the probe's thread.
    package static func start(
        _ address: HostPort,
        request: [UInt8],
        timeout: Duration,
        completion: @escaping @Sendable (Result) -> Void
    ) throws(SystemError) {
        let nanoseconds = UInt64(timeout / .nanoseconds(1))
        let thread = try WorkerThread("a probe thread") {
            var result = Result.unreachable
            for resolved in (try? ResolvedAddress.lookUp(address)) ?? [] {
                guard let bytes = exchange(with: resolved, request, nanoseconds) else { continue }
                result = .reached(bytes)
                if !bytes.isEmpty { break }
            }
            completion(result)
        }
        thread.detach()
    }

    private static func exchange(
        with address: ResolvedAddress,
        _ request: [UInt8],
        _ nanoseconds: UInt64
    ) -> [UInt8]? {
        do throws(SystemError) {
            let poller = try Poller()
            var events: [Poller.Event] = []
            let socket = try Socket.connect(to: address)
            try poller.add(socket, token: 0, interest: .write)
            try poller.wait(nanoseconds: nanoseconds, into: &events)
            guard !events.isEmpty else { return nil }
            let code = Socket.connectionError(socket)
            guard code == 0 else { throw SystemError("connect", code: code) }
            _ = Socket.write(socket, request, from: 0)
            try poller.modify(socket, token: 0, interest: .read)
            try poller.wait(nanoseconds: nanoseconds, into: &events)
            var buffer = [UInt8](repeating: 0, count: 4096)
            guard case .bytes(let count) = Socket.read(socket, into: &buffer) else { return [] }
            return Array(buffer[..<count])
        } catch {
            return SystemError.meansReset(error.code) ? [] : nil
        }
    }
}
