import Journal
import Raft
import Store

/// What a fetch leaves to the next one.
extension ReplicaNode {
    /// What was fetched in vain is of use to the next try, which comes soon or not at all.
    private static let fetchedPatience = Duration.seconds(120)

    /// What is here already of a run.
    mutating func takeFetched(_ theirs: Run, from source: NodeID) -> FetchedRun? {
        let directory = directory(of: source)
        guard
            let at = pulling.fetched.firstIndex(where: {
                $0.source == source && $0.directory == directory && $0.theirs == theirs
            })
        else { return nil }
        return pulling.fetched.remove(at: at)
    }

    /// What was fetched in vain goes from the disk.
    mutating func forgetFetched() {
        for run in pulling.fetched { store.remove(run.ours.file) }
        pulling.fetched = []
    }

    /// Part of the house-keeping: what the next try would have gone on with goes if none comes.
    mutating func keepFetched(at now: Instant) {
        guard installing == nil else { return }
        if pulling.fetchedUntil <= now { forgetFetched() }
        if pulling.hasFetchFile, pulling.fetched.isEmpty {
            store.remove(FetchFile.name)
            pulling.hasFetchFile = false
        }
    }

    /// Goes on with what a fetch has left that this start has ended.
    mutating func resumeFetch(at now: Instant) {
        guard !store.fetched.isEmpty else { return }
        pulling.fetched = store.fetched
        pulling.fetchedUntil = now.advanced(by: ReplicaNode.fetchedPatience)
        pulling.hasFetchFile = true
        // The list of the next fetch takes the place of this one's before files are made.
        nextFetchedRun = (store.fetched.map(\.ours.sequence).max() ?? 0) + 2
    }

    /// What is here of each run of the checkpoint that is being fetched.
    func parts(of install: Installing) -> [FetchedRun] {
        guard let theirs = install.theirs, let ours = install.ours else { return [] }
        return ours.runs.indices.map { at in
            let rest = install.rest?.at == at ? install.rest?.run : nil
            return FetchedRun(
                source: install.source,
                directory: directory(of: install.source),
                theirs: theirs.runs[at],
                ours: ours.runs[at],
                count: install.here.contains(at) ? ours.runs[at].bytes : rest?.count ?? 0,
                scan: rest?.scan
            )
        }
    }

    mutating func keepRuns(of install: Installing, keepsPart: Bool) {
        guard let theirs = install.theirs, let ours = install.ours else { return }
        var parts: [Int: (count: Int, scan: RunScan?)] = [:]
        for at in install.here where !install.unsound.contains(at) {
            parts[at] = (theirs.runs[at].bytes, nil)
        }
        if let rest = install.rest { parts[rest.at] = (rest.run.count, rest.run.scan) }
        switch install.phase {
        case .manifest, .room: break
        case .run(let at, let offset):
            guard offset > 0 else { break }
            // A piece that waits for the disk is not on it, but was looked through.
            if keepsPart, install.batch == nil, !install.unsound.contains(at) {
                parts[at] = (offset, install.scan)
            }
        case .publishing:
            // Where that failed, the disk may have the new manifest and need them all.
            if !keepsPart { return }
        }
        // All have files, whatever is in them.
        for at in ours.runs.indices where parts[at] == nil { store.remove(ours.runs[at].file) }
        for at in parts.keys.sorted() {
            guard let part = parts[at] else { continue }
            pulling.fetched.append(
                FetchedRun(
                    source: install.source,
                    directory: directory(of: install.source),
                    theirs: theirs.runs[at],
                    ours: ours.runs[at],
                    count: part.count,
                    scan: part.scan
                )
            )
        }
        // What is tried again and again without getting further takes up room that others may need.
        guard install.hasNews else { return }
        pulling.fetchedUntil = lastTurnAt.advanced(by: ReplicaNode.fetchedPatience)
    }
}
