package import Client
import Glibc
import Reactor

/// Finds ports on loopback for processes that start a moment later.
package enum FreePorts {
    /// Below the ports that the kernel gives to outgoing connections.
    private static let bases = 10_000...30_000

    /// Returns a base port such that the ports at these offsets are unused, and reserves them for a minute.
    ///
    /// Without the reservation, clusters that are created at the same time could choose the same ports.
    package static func reserve(offsets: [Int]) throws(CommandFailure) -> Int {
        for _ in 0..<200 {
            let base = Int.random(in: bases)
            let listeners = offsets.compactMap {
                try? Listener(on: loopback(base + $0), isExclusive: true)
            }
            guard listeners.count == offsets.count else { continue }
            do throws(SystemError) {
                for listener in listeners { try leaveClosedConnection(at: listener) }
            } catch {
                throw CommandFailure(.no, "cannot reserve a port: \(error)")
            }
            return base
        }
        throw CommandFailure(
            .no,
            "no ports are free between \(bases.lowerBound) and \(bases.upperBound)"
        )
    }

    /// A connection in TIME_WAIT keeps exclusive listeners away from its port, and lets ordinary ones in.
    private static func leaveClosedConnection(at listener: Listener) throws(SystemError) {
        let address = try ResolvedAddress.find(loopback(Int(listener.port)))
        let client = try Socket.connect(to: address)
        var ready = pollfd(fd: listener.descriptor.number, events: Int16(POLLIN), revents: 0)
        _ = unsafe poll(&ready, 1, 1000)
        // The side that closes first is the one that waits.
        _ = listener.accept()
        _ = consume client
    }
}
