package import TLS

/// One short exchange with another host, on a thread of its own.
package enum Probe {
    package enum Result: Hashable, Sendable {
        /// The first bytes of the response; none if the host refused the connection or its process was silent.
        case reached([UInt8])
        /// Nothing came back from the host.
        case unreachable
    }

    /// Connects, sends `request` and reads once, within `timeout`.
    ///
    /// `completion` is called on the probe's thread.
    package static func start(
        _ address: HostPort,
        tls: TLSContext? = nil,
        request: [UInt8],
        timeout: Duration,
        completion: @escaping @Sendable (Result) -> Void
    ) throws(SystemError) {
        let thread = try WorkerThread("a probe thread") {
            do throws(BlockingConnection.Failure) {
                let connection = try BlockingConnection(to: address, tls: tls, timeout: timeout)
                connection.send(request)
                completion(.reached(try connection.receive()))
            } catch {
                completion(error.hasReachedHost ? .reached([]) : .unreachable)
            }
        }
        thread.detach()
    }
}
