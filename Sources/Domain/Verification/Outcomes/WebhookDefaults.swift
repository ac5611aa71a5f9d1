/// An endpoint's settings, unless it has its own.
package enum WebhookDefaults {
    /// Seconds before each retry; about three days in all.
    package static let schedule: [UInt32] = [
        5, 300, 1800, 7200, 18_000, 36_000, 50_400, 72_000, 86_400,
    ]
    package static let maxInFlight = 32
}
