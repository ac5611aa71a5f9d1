import Journal
import Reactor

/// Reads a directory's files from the device, because the page cache would hide their corruption.
struct UncachedDisk: Disk {
    private var base: FileDisk
    /// The files whose cached pages were dropped; once is enough, since later pages come from the device.
    private var dropped: Set<String> = []

    /// It keeps no file open, since a running node may remove files meanwhile.
    init(directory: String) throws(SystemError) {
        base = try FileDisk(directory: directory, opensAnew: true)
    }

    mutating func list() throws(DiskError) -> [String] { try base.list() }
    mutating func size(of file: String) throws(DiskError) -> Int { try base.size(of: file) }
    mutating func perform(_ operation: DiskOperation) throws(DiskError) {
        try base.perform(operation)
    }

    mutating func read(_ file: String, at offset: Int, count: Int) throws(DiskError) -> [UInt8] {
        if dropped.insert(file).inserted { try base.dropCachedPages(of: file) }
        return try base.read(file, at: offset, count: count)
    }
}
