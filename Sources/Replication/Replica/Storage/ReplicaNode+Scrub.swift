import Journal
import Raft
import Store

/// Decides when `Scrubber` may read.
extension ReplicaNode {
    package var logScrubCounts: ScrubCounts {
        var counts = ScrubCounts()
        counts.bytes = journal.scrub.bytes
        counts.rounds = journal.scrub.rounds
        counts.damages = journal.scrub.damages
        return counts
    }

    package var stateScrubCounts: ScrubCounts { scrubber.counts }

    /// The file `CHECKPOINT` should equal the manifest in memory.
    var isManifestStable: Bool {
        !store.isBatchUnderWay && !store.mayHaveOtherManifest && !installer.isActive && !isRetired
    }

    /// Gives each target a step; a finding in one can stop the node from serving before the next.
    mutating func scrub(at now: Instant) {
        guard scrubber.isEnabled else { return }
        scrubber.tick(&journal, at: now)
        for _ in 0..<3 {
            switch scrubber.nextTarget() {
            case .log where !diskReads.owners.contains(.logScrub): scrubLog(at: now)
            case .checkpoint where isServing && !isRetired: scrubCheckpoint(at: now)
            case .indexFiles where isServing:
                issue(scrubber.nextIndexRead(store, configuration, at: now), for: .indexScrub)
            default: break
            }
        }
    }

    private mutating func scrubLog(at now: Instant) {
        let (read, startsRound) = scrubber.nextLogRead(&journal, at: now)
        issue(read, for: .logScrub)
        guard startsRound else { return }
        // Only startup reads `PROMISE` and `IDENTITY`, so they are rewritten before all copies decay.
        journal.renewsPromise = true
        registry?.renew()
    }

    private mutating func scrubCheckpoint(at now: Instant) {
        if isManifestStable, !diskReads.owners.contains(.manifestScrub),
            let read = scrubber.nextManifestRead(store)
        {
            return issue(read, for: .manifestScrub)
        }
        let corrupt = scrubber.stepDataFiles(&store, areLoadsWaiting: !loader.isIdle, at: now) {
            diskReads.issue($0, for: .stateScrub, into: &output)
        }
        if let corrupt { scrubFoundCorruption(corrupt, at: now) }
    }
}
