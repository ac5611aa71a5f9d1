package import Journal

/// A disk for a start: what it does not give back is tried again, with rests between.
///
/// After a blackout, or while a storage network finds another path, reads may fail for a moment. What a start cannot read is
/// damage to it, which others have to mend; where most nodes take their disks for damaged at the same moment, nobody
/// could.
package struct PatientDisk<Base: Disk>: Disk {
    private var base: Base
    /// What all rests may still come to.
    private var patience: Duration
    private let rest: (Duration) -> Void

    /// - Parameters:
    ///   - base: the disk that may fail.
    ///   - patience: of the whole start, so that a disk with many bad places does not keep it.
    ///   - rest: lets so much time pass.
    package init(_ base: Base, patience: Duration, rest: @escaping (Duration) -> Void) {
        self.base = base
        self.patience = patience
        self.rest = rest
    }

    package mutating func list() throws(DiskError) -> [String] { try base.list() }
    package mutating func size(of file: String) throws(DiskError) -> Int { try base.size(of: file) }
    package mutating func perform(_ operation: DiskOperation) throws(DiskError) {
        try base.perform(operation)
    }

    package mutating func read(
        _ file: String,
        at offset: Int,
        count: Int
    ) throws(DiskError) -> [UInt8] {
        var pause = Duration.milliseconds(50)
        while true {
            do {
                return try base.read(file, at: offset, count: count)
            } catch {
                guard error.isUnreadable, patience > .zero else { throw error }
            }
            pause = min(pause, patience)
            rest(pause)
            patience -= pause
            pause = min(pause * 2, .seconds(1))
        }
    }
}
