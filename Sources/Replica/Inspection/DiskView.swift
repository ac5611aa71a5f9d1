package import Journal
import Store
import Verification

/// What is on a disk, for checkers: without faults and at once.
package struct DiskView {
    package let read: (DiskRead) -> [UInt8]
    /// Another number from each change of a file on.
    package let version: (_ file: String) -> UInt64

    package init(
        read: @escaping (DiskRead) -> [UInt8],
        version: @escaping (_ file: String) -> UInt64
    ) {
        self.read = read
        self.version = version
    }

    /// The version of a record's run, asked for once in a walk through all records.
    func version(
        of place: RecordPlace,
        in store: StateStore,
        _ versions: inout [Int: UInt64]
    ) -> UInt64 {
        let run = place.location.run
        if let version = versions[run] { return version }
        let version = version(store.file(of: place.location))
        versions[run] = version
        return version
    }
}
