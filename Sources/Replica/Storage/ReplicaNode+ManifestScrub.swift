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
    var read: DiskRead?
    /// Times in a row that it was not what it should be.
    var failures = 0
}

extension ReplicaNode {
    /// - Returns: whether the file is being read now.
    mutating func scrubManifest() -> Bool {
        guard scrubbing.manifest.isDue, scrubbing.manifest.read == nil, isManifestAtRest,
            let manifest = store.manifest
        else { return false }
        let read = DiskRead(
            number: nextDiskReadNumber,
            file: RunName.manifest,
            offset: 0,
            count: manifest.fileContent.count
        )
        nextDiskReadNumber += 1
        scrubbing.budget -= read.count
        scrubbing.manifest.read = read
        output.loads.append(read)
        return true
    }

    /// Has the file written again where it is not what was written: nothing but memory may have it whole.
    ///
    /// - Returns: whether the read was of that file.
    mutating func manifestScrubbed(
        _ number: UInt64,
        _ result: Result<[UInt8], DiskError>
    ) -> Bool {
        guard let read = scrubbing.manifest.read, read.number == number else { return false }
        scrubbing.manifest.read = nil
        // It is about to be another one; or it was replaced since, and is looked at again.
        guard isManifestAtRest, let manifest = store.manifest else { return true }
        // Earlier versions wrote it once.
        if case .success(let bytes) = result,
            bytes == manifest.fileContent || bytes == manifest.encoded()
        {
            scrubbing.manifest = ManifestScrub()
            return true
        }
        scrubbing.manifest.failures += 1
        guard scrubbing.manifest.failures >= ReplicaNode.maxLoadFailures else { return true }
        scrubbing.manifest = ManifestScrub()
        scrubbing.state.counts.damages += 1
        store.isManifestDamaged = true
        output.notices.append(
            .runDamaged("\(RunName.manifest) is not what was written", .writtenAgain)
        )
        return true
    }

    /// The file is what is in memory, unless it is damaged.
    private var isManifestAtRest: Bool {
        !store.isBatchUnderWay && !store.mayHaveOtherManifest && installing == nil && !isRetired
    }
}
