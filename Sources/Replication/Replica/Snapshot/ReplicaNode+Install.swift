import Journal
package import Raft
import Store
import Verification

/// Feeds `SnapshotInstaller` and carries out its actions.
extension ReplicaNode {
    /// A checkpoint is being fetched: what was committed since is not known here before it is in place.
    package var isFetchingCheckpoint: Bool { installer.isActive }

    package func snapshotProgress(at now: Instant) -> SnapshotProgress? {
        installer.progress(at: now)
    }

    /// A leader has not got the entries that this node needs, but a checkpoint.
    mutating func receiveOffer(_ entry: EntryID, from peer: NodeID, at now: Instant) {
        guard !isRetired, raft.leader == peer, entry.index > raft.commitIndex else { return }
        perform(installer.fetch(from: peer, at: now), at: now)
    }

    mutating func keepInstalling(at now: Instant) {
        if store.isMarkRefused, !checkpointer.isBackingOff(at: now) { store.isMarkRefused = false }
        // A state that is to be built anew comes from the leader.
        if isRebuilding, !isRetired, let leader = raft.leader, leader != node {
            perform(installer.fetch(from: leader, at: now), at: now)
        }
        perform(installer.tick(&store, at: now), at: now)
    }

    private func installFacts(at now: Instant) -> SnapshotInstaller.Facts {
        SnapshotInstaller.Facts(
            reachable: peers.voters(at: now),
            voterCount: raft.membership.voters.count,
            isRebuilding: isRebuilding,
            hasState: store.runCount > 0 || appliedIndex > .zero
        )
    }

    mutating func perform(_ steps: [SnapshotInstaller.Action], at now: Instant) {
        for step in steps {
            switch step {
            case .requestChunk(let source):
                let bytes = min(
                    peers.chunkSize(from: source, at: now),
                    configuration.maxSnapshotRequestBytes
                )
                let facts = installFacts(at: now)
                perform(
                    installer.request(bytes: bytes, leader: raft.leader, facts, at: now),
                    at: now
                )
            case .send(let message, let peer): output.send(.pull(message), to: peer)
            case .manifestReceived(let manifest, let source):
                let next = installer.begin(
                    manifest,
                    directory(of: source),
                    raft,
                    journal,
                    &store,
                    isRebuilding: isRebuilding,
                    at: now
                )
                perform(next, at: now)
            case .reportUnsupported(let level): _ = supports(level)
            case .require(let level): registry?.require(level)
            case .write(let batch): output.background = batch
            case .progress: health.chunkWritten(at: now)
            case .notify(let notice): output.notices.append(notice)
            case .abandon(let reason, let keepsPart):
                let directory = installer.source.flatMap { self.directory(of: $0) }
                installer.abandon(keepsPart: keepsPart, directory, &store, at: lastTurnAt)
                output.notices.append(.installAbandoned(reason))
            case .installed(let entry): perform(health.restart(.installed(entry)), at: now)
            }
        }
    }
}
