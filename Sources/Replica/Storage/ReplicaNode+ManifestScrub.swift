import Journal
import Raft
import Store

/// Looking at the file `CHECKPOINT`, which nothing else reads between two starts.
///
/// On a quiet node it stays as it is for weeks. Each of its copies makes up for the other, but only for as long as one is
/// whole; what is in memory makes up for both.
struct ManifestScrub {
    /// It has not been looked at in this round.
    var isDue = false
    /// Times in a row that it was not what it should be.
    var failures = 0
}

extension ReplicaNode {
    /// - Returns: whether the file is being read now.
    mutating func scrubManifest() -> Bool {
        guard scrubbing.manifest.isDue, !diskReads.owners.contains(.manifestScrub),
            isManifestAtRest,
            let manifest = store.manifest
        else { return false }
        let read = DiskRead(RunName.manifest, at: 0, count: manifest.fileContent.count)
        scrubbing.budget -= read.count
        diskReads.issue(read, for: .manifestScrub, into: &output)
        return true
    }

    /// Has the file written again where it is not what was written: nothing but memory may have it whole.
    mutating func manifestScrubbed(_ result: Result<[UInt8], DiskError>) {
        // It is about to be another one; or it was replaced since, and is looked at again.
        guard isManifestAtRest, let manifest = store.manifest else { return }
        // Earlier versions wrote it once.
        if case .success(let bytes) = result,
            bytes == manifest.fileContent || bytes == manifest.encoded()
        {
            scrubbing.manifest = ManifestScrub()
            return
        }
        scrubbing.manifest.failures += 1
        guard scrubbing.manifest.failures >= ReplicaNode.maxLoadFailures else { return }
        scrubbing.manifest = ManifestScrub()
        scrubbing.state.counts.damages += 1
        store.isManifestDamaged = true
        output.notices.append(
            .runDamaged("\(RunName.manifest) is not what was written", .writtenAgain)
        )
    }

    /// The file is what is in memory, unless it is damaged.
    private var isManifestAtRest: Bool {
        !store.isBatchUnderWay && !store.mayHaveOtherManifest && !installer.isActive && !isRetired
    }
}
