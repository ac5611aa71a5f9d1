package import Telemetry

/// What the senders need from the process that runs them.
package struct SenderHost {
    let log: Log
    /// Monotonic nanoseconds, to bound the work of one loop iteration.
    let stopwatch: () -> UInt64
    let connect: (Service) -> any ServiceClient

    package init(
        log: Log,
        stopwatch: @escaping () -> UInt64,
        connect: @escaping (Service) -> any ServiceClient
    ) {
        self.log = log
        self.stopwatch = stopwatch
        self.connect = connect
    }
}
