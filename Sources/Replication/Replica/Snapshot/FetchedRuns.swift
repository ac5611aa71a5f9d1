import Journal
import Raft
import Store

/// Data files of abandoned downloads, kept for the next attempt.
struct FetchedRuns {
    /// The next attempt comes soon or not at all.
    private static let lifetime = Duration.seconds(120)

    private var runs: [FetchedRun]
    private var keptUntil: Instant
    /// The disk has a `FetchFile` that lists them.
    private var hasList: Bool

    /// Begins with the files that the previous process left.
    init(_ found: [FetchedRun], at now: Instant) {
        runs = found
        hasList = !found.isEmpty
        keptUntil = hasList ? now.advanced(by: FetchedRuns.lifetime) : Instant(nanoseconds: 0)
    }

    mutating func listed() { hasList = true }

    mutating func take(_ theirs: Run, from source: NodeID, _ directory: DirectoryID?) -> FetchedRun?
    {
        runs.firstIndex { $0.source == source && $0.directory == directory && $0.theirs == theirs }
            .map { runs.remove(at: $0) }
    }

    /// Only progress extends the lifetime: futile retries would hold space that others may need.
    mutating func keep(_ more: [FetchedRun], hasProgressed: Bool, at now: Instant) {
        runs += more
        if hasProgressed { keptUntil = now.advanced(by: FetchedRuns.lifetime) }
    }

    mutating func removeAll(from store: inout StateStore) {
        for run in runs { store.remove(run.ours.file) }
        runs = []
    }

    mutating func expire(at now: Instant, from store: inout StateStore) {
        if keptUntil <= now { removeAll(from: &store) }
        guard hasList, runs.isEmpty else { return }
        store.remove(FetchFile.name)
        hasList = false
    }
}
