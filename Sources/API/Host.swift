/// What a `FrontEnd` needs from the process that runs it.
package struct Host {
    let connections: any Connections
    let log: Log
    /// Unpredictable bytes, for salts.
    let random: (_ count: Int) -> [UInt8]
    /// Monotonic nanoseconds, to bound the work of one loop iteration.
    let stopwatch: () -> UInt64

    package init(
        connections: any Connections,
        log: Log,
        random: @escaping (Int) -> [UInt8],
        stopwatch: @escaping () -> UInt64
    ) {
        (self.connections, self.log, self.random, self.stopwatch) = (
            connections, log, random, stopwatch
        )
    }
}
