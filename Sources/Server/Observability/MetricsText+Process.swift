extension Metrics {
    /// The metrics that Prometheus client libraries export for every process.
    func writeProcess(_ usage: ProcessUsage, _ text: inout PrometheusText) {
        func gauge(_ name: String, _ value: UInt64?, _ help: String) {
            text.begin(name, .gauge, help: help)
            if let value { text.sample(value) }
        }
        text.begin(
            "process_cpu_seconds_total",
            .counter,
            help: "User and system CPU time.",
            carry: .highest
        )
        if let time = usage.cpuNanoseconds { text.sample([], nanoseconds: time) }
        gauge("process_resident_memory_bytes", usage.residentBytes, "Resident memory.")
        gauge("process_virtual_memory_bytes", usage.virtualBytes, "Virtual memory.")
        gauge("process_open_fds", usage.openDescriptors, "Open file descriptors.")
        gauge("process_max_fds", usage.maxDescriptors, "Limit of open file descriptors.")
        text.begin("process_start_time_seconds", .gauge, help: "Unix time of the process's start.")
        text.sample([], milliseconds: Int64(clamping: history.startMilliseconds))
    }
}
