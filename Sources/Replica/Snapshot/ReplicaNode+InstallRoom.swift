import Journal
import Raft
import Store

/// Room on the disk for a checkpoint that is fetched.
extension ReplicaNode {
    /// After a checkpoint for which there was no room, until it is fetched again.
    private static let roomPause = Duration.seconds(10)

    /// Makes the files of the runs that are not here with all of their room, before anything of them is fetched.
    ///
    /// This node's own state stays until the other is in its place, so that both have to fit. Where they do not it shows
    /// here, and at once: a disk that fills piece by piece has no room for the log for as long as that takes. The start that
    /// follows begins a segment of the log, for which there has to be room as well.
    mutating func makeRoom(_ install: inout Installing) {
        guard let ours = install.ours else { return }
        install.phase = .room
        var operations: [DiskOperation] = []
        if ours.runs.indices.contains(where: { !install.here.contains($0) }) {
            // First, so that no list of before can speak for files that are made now.
            operations += FetchFile.replacement(parts(of: install), temporary: temporaryManifest)
            pulling.hasFetchFile = true
            install.isListed = true
        }
        operations += lacking(install).map {
            .create(file: ours.runs[$0].file, size: ours.runs[$0].bytes)
        }
        let size = configuration.roomForStart ?? configuration.journal.segmentSize
        operations += [
            .create(file: temporaryManifest, size: size), .remove(file: temporaryManifest),
        ]
        install.batch = DiskBatch(number: ReplicaNode.installBatch, operations: operations)
    }

    /// Positions of runs that have no file yet.
    private func lacking(_ install: Installing) -> [Int] {
        (install.ours?.runs.indices ?? 0..<0).filter {
            !install.here.contains($0) && install.rest?.at != $0
        }
    }

    /// The disk does not hold another state beside the own one: nothing of it stays, since the log needs what room there
    /// is, and it is tried again when somebody may have made more.
    mutating func foundNoRoom(_ install: Installing, _ error: DiskError, at now: Instant) {
        nextFetchAt = now.advanced(by: ReplicaNode.roomPause)
        if case .room = install.phase, lacking(install).isEmpty {
            // All files are here: what is in them serves the next try, and goes if none comes soon.
            store.remove(temporaryManifest)
            return abandonInstall("there is no room for the start that follows: \(error)")
        }
        let runs = install.ours?.runs ?? []
        for run in runs { store.remove(run.file) }
        store.remove(temporaryManifest)
        installing = nil
        let bytes = runs.reduce(0) { $0 + $1.bytes }
        output.notices.append(
            .installAbandoned(
                "there is no room for its \(bytes) bytes beside the state that is here: \(error)"
            )
        )
    }
}
