extension Metrics {
    /// What was acknowledged before it stood in the log.
    func writeIntake(_ gauges: Gauges, _ text: inout PrometheusText) {
        text.gauge(
            "verdict_intake_records",
            gauges.intakeRecords,
            "Acknowledged callbacks in the intake that are not in the log yet."
        )
        text.gauge(
            "verdict_intake_bytes",
            gauges.intakeBytes,
            "Bytes of the callbacks in the intake."
        )
        text.begin(
            "verdict_intake_oldest_seconds",
            .gauge,
            help: "Age of the oldest callback in the intake."
        )
        text.sample([], nanoseconds: gauges.intakeOldestMilliseconds * 1_000_000)
        text.counter("verdict_intake_taken_total", takenIn, "Callbacks queued in the intake.")
        text.counter(
            "verdict_intake_replicated_total",
            intakeReplicated,
            "Intake callbacks committed to the log."
        )
        text.counter(
            "verdict_intake_not_recorded_total",
            intakeNotRecorded,
            "Committed intake callbacks not recorded because the attempt was full or unknown."
        )
        text.counter(
            "verdict_intake_refused_total",
            intakeRefused,
            "Callbacks the intake refused for lack of space."
        )
        text.counter(
            "verdict_intake_damages_total",
            intakeDamages,
            "Corrupt regions found in the intake."
        )
        text.begin(
            "verdict_intake_sync_duration_seconds",
            .histogram,
            help: "Time of one sync of the intake."
        )
        text.histogram([], intakeSyncTime)
    }
}
