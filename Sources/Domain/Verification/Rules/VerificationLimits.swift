/// Bounds of the state machine.
///
/// They are part of the log's meaning: all nodes of a cluster must run with the same ones, so they
/// are constants of a format version, not configuration.
package struct VerificationLimits: Hashable, Sendable {
    /// Attempts that are open at a time; decided ones are not counted.
    package var attempts = 4_000_000
    package var flows = 10_000
    package var callsPerAttempt = 32
    package var callbacksPerAttempt = 256
    package var bytesPerAttempt = 64 * 1024
    /// Items in a page of the feed; the state keeps the value that it was activated with.
    package var feedPage: UInt64 = 256
    package var upkeepSeconds: UInt32 = 86_400
    package init() {}
}
