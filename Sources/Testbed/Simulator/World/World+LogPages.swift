internal import Journal
internal import Replica

/// Pages of a log that cannot be read any more while its node runs.
extension World {
    /// A page of a node's log is lost; never at so many nodes that what is in it could be.
    ///
    /// Nothing stops for it: the node has to find it, by a read that somebody needs, by looking for damage, by a write
    /// beside it, or at its next start.
    func loseLogPage(_ host: Host) {
        let lost = hosts.filter {
            checker.records[$0.number].isRotten || $0.isOut || isMending($0)
        }.count
        guard lost < tolerance, !checker.records[host.number].isRotten, !host.isOut,
            !hosts.contains(where: { $0.isCorrupt || $0.disk.isStateDamaged }),
            let what = host.disk.loseLogPage(&host.directories)
        else { return }
        // What it has promised is on its disk no more, though it does not know yet.
        checker.damaged(host.number)
        host.hasLost = true
        trace.note(now, "n\(host.number + 1): \(what)")
    }

    /// A lost page on which a node's log still counts.
    func neededPage(of host: Host) -> (file: String, offset: Int)? {
        let pages = host.disk.lostLogPages
        guard !pages.isEmpty, let process = host.process else { return pages.first }
        return pages.first { process.replica.journal.hasBatches(in: $0.file, from: $0.offset) }
    }
}
