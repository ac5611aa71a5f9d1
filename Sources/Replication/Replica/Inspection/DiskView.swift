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

    /// What lookups would find in the index file: for an attempt, or with nil for every key.
    func lookUp(_ id: AttemptID?, in store: StateStore, _ machine: borrowing StateMachine)
        -> [RecordPlace]
    {
        let hash = id.map { machine.hash($0) }
        guard hash == nil || machine.wants(.lookup(hash ?? 0)) else {
            return []
        }
        var lookup = store.lookup(of: hash)
        do {
            while let pages = lookup.wanted { try lookup.take(read(pages)) }
            return store.places(of: lookup).map(\.place).filter {
                machine.wants(.lookup($0.hash)) && !machine.isNewest($0)
            }
        } catch {
            fatalError("invariant broken: a checker cannot read the index file: \(error)")
        }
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
