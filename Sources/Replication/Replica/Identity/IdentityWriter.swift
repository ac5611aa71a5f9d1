internal import Journal

/// Writes the file `IDENTITY` one change at a time, and knows which version of it is durable.
struct IdentityWriter {
    /// What is on the disk, and so may be said to others.
    private(set) var durable: DirectoryIdentity
    private var inFlight: DirectoryIdentity?
    private(set) var isWriting = false
    private var isDue = false
    /// Something has changed that may wait for `flush` or for the next write.
    private var hasLazyChanges = false

    init(durable: DirectoryIdentity) { self.durable = durable }

    /// No change waits for the disk, apart from lazy ones.
    var isIdle: Bool { !isDue && !isWriting }

    mutating func schedule() { isDue = true }
    mutating func scheduleLazily() { hasLazyChanges = true }
    mutating func flush() { if hasLazyChanges { isDue = true } }

    /// Returns the operations of the next write, if one is due; none may be in flight.
    mutating func begin(_ file: inout IdentityFile) -> [DiskOperation]? {
        guard isDue else { return nil }
        isDue = false
        hasLazyChanges = false
        inFlight = file.identity
        isWriting = true
        return file.write()
    }

    mutating func complete() {
        guard let written = inFlight else { return }
        inFlight = nil
        isWriting = false
        durable = written
    }
}
