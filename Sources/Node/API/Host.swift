package import Telemetry

/// What a `Node` needs from the process that runs it.
package struct Host {
    let connections: any Connections
    let log: Log
    /// Unpredictable bytes, for salts.
    let random: (_ count: Int) -> [UInt8]
    /// Monotonic nanoseconds, to bound the work of one loop iteration.
    let stopwatch: () -> UInt64
    let connect: (Service) -> any ServiceClient
    /// The text of a disk error, for the log.
    package var describe: (any Error) -> String = { "\($0)" }

    package init(
        connections: any Connections,
        log: Log,
        random: @escaping (Int) -> [UInt8],
        stopwatch: @escaping () -> UInt64,
        connect: @escaping (Service) -> any ServiceClient
    ) {
        (self.connections, self.log, self.random, self.stopwatch, self.connect) = (
            connections, log, random, stopwatch, connect
        )
    }
}
