import Journal
import Store
package import Verification

/// Lets a request read through a replica's data files.
package struct PeriodReader {
    private var scan = PeriodScan()

    package init() {}

    /// Starts a read, whose `LoadCompletion` has the chunk; returns false if nothing is left to read.
    package mutating func readNext(
        from earliest: LogTime,
        through latest: LogTime,
        context: UInt64,
        _ replica: inout ReplicaNode
    ) -> Bool {
        let read = scan.nextRead(
            of: replica.store.manifest?.runs ?? [],
            from: earliest,
            through: latest
        )
        replica.issue(read, for: .request(context: context))
        return read != nil
    }

    /// `nil` if the file is unreadable.
    package mutating func records(in chunk: [UInt8], _ replica: borrowing ReplicaNode)
        -> [ArraySlice<UInt8>]?
    {
        scan.records(in: chunk, of: replica.store.manifest?.runs ?? [])
    }
}
