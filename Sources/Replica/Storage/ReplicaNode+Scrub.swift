import Journal
import Raft

/// The slow reading of what lies on the disk, to find damage before it is needed or has company.
struct Scrubbing {
    /// Bytes that may be looked at now.
    var budget = 0
    /// What is read next: the log, the data files or the index files.
    var turn = 0
    /// When the round of the log began that is under way, or was the last one.
    var logBegan: Instant?
    /// Since when the log has had batches that the promise does not name.
    var unpromisedSince: Instant?
    var state = StateScrub()
    var manifest = ManifestScrub()
    var index = IndexScrub()
}

/// What was looked through since the start, for metrics.
package struct ScrubCounts: Hashable, Sendable {
    package var bytes: UInt64 = 0
    /// Whole rounds.
    package var rounds: UInt64 = 0
    /// Damaged places that were found.
    package var damages: UInt64 = 0
    package init() {}
}

extension ReplicaNode {
    /// What was looked through of the log.
    package var logScrubCounts: ScrubCounts {
        var counts = ScrubCounts()
        counts.bytes = journal.scrub.bytes
        counts.rounds = journal.scrub.rounds
        counts.damages = journal.scrub.damages
        return counts
    }

    /// What was looked through of the runs of the state.
    package var stateScrubCounts: ScrubCounts { scrubbing.state.counts }

    /// Part of the house-keeping: reads a little of the log, the runs and the index files.
    ///
    /// They share one rate. Where it is not enough for all, they take turns.
    mutating func scrub(at now: Instant) {
        let rate = configuration.scrubBytesPerSecond
        guard rate > 0 else { return }
        promiseEnd(at: now)
        scrubbing.budget = min(scrubbing.budget + rate / 10, rate)
        for _ in 0..<3 where scrubbing.budget > 0 {
            switch scrubbing.turn {
            case 0: scrubLog(at: now)
            case 1: scrubState(at: now)
            default:
                guard isServing, let read = scrubbing.index.nextRead(store, configuration, at: now)
                else { break }
                scrubbing.budget -= diskReads.issue(read, for: .indexScrub, into: &output).count
            }
            scrubbing.turn = (scrubbing.turn + 1) % 3
        }
    }

    // MARK: The log

    /// Has the promise name the end of the log, a second late: to have each commit wait for that would double what it takes.
    private mutating func promiseEnd(at now: Instant) {
        scrubbing.unpromisedSince = journal.isEndPromised ? nil : scrubbing.unpromisedSince ?? now
        guard let since = scrubbing.unpromisedSince, since.advanced(by: .seconds(1)) <= now else {
            return
        }
        scrubbing.unpromisedSince = nil
        journal.renewsPromise = true
    }

    private mutating func scrubLog(at now: Instant) {
        guard !diskReads.owners.contains(.logScrub) else { return }
        if journal.beginsScrubRound {
            if let began = scrubbing.logBegan,
                began.advanced(by: configuration.scrubInterval) > now
            {
                return
            }
            scrubbing.logBegan = now
            // They are small, and read at starts only: written again, their copies cannot all rot meanwhile.
            journal.renewsPromise = true
            registry?.renew()
        }
        guard let read = journal.planScrub() else { return }
        scrubbing.budget -= read.count
        diskReads.issue(read, for: .logScrub, into: &output)
    }
}
