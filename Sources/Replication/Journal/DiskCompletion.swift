/// What has become of a batch or a read.
package enum DiskCompletion: Sendable {
    /// All steps of a batch are done, or the first that failed has stopped it; with the time
    /// spent in its syncs and in all its steps.
    case batch(
        number: UInt64,
        result: Result<Void, DiskError>,
        syncNanoseconds: UInt64,
        totalNanoseconds: UInt64
    )
    case read(number: UInt64, result: Result<[UInt8], DiskError>)
    /// There was no room for the file that a batch makes first: nothing of it was done
    /// (`DiskBatch.isUntouched`), and the thread goes on.
    case noRoom(number: UInt64, DiskError)
}
