import Journal

/// Measures how long one sync of the log takes.
struct SyncMeter {
    private var syncsInFlight: UInt64 = 0
    private var samples: (UInt64, UInt64) = (0, 0)

    /// In nanoseconds; the lesser of two batches, since every disk has a slow moment.
    var syncTime: UInt64 { min(samples.0, samples.1) }

    mutating func began(_ batch: DiskBatch) {
        syncsInFlight = 0
        for operation in batch.operations {
            switch operation {
            case .sync, .syncDirectory: syncsInFlight += 1
            default: break
            }
        }
    }

    mutating func completed(after nanoseconds: UInt64) {
        if syncsInFlight > 0 { samples = (samples.1, nanoseconds / syncsInFlight) }
    }
}
