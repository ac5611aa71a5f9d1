package import Telemetry

/// What the API needs from the process that runs it.
package struct Host {
    package let connections: any Connections
    package let log: Log
    /// Unpredictable bytes, for salts.
    let random: (_ count: Int) -> [UInt8]
    /// Monotonic nanoseconds, to bound the work of one loop iteration.
    package let stopwatch: () -> UInt64
    /// The text of a disk error, for the log.
    package var describe: (any Error) -> String = { "\($0)" }

    package init(
        connections: any Connections,
        log: Log,
        random: @escaping (Int) -> [UInt8],
        stopwatch: @escaping () -> UInt64
    ) {
        self.connections = connections
        self.log = log
        self.random = random
        self.stopwatch = stopwatch
    }
}
