package import Journal
package import Raft
import Store

extension ReplicaNode {
    /// A read of `output.diskReads` or `output.loads` is done.
    ///
    /// An owner that can cancel its read ignores a stale result.
    package mutating func readCompleted(
        _ number: UInt64,
        _ result: Result<[UInt8], DiskError>,
        at now: Instant
    ) {
        guard let (read, owner) = diskReads.complete(number, result, at: now) else { return }
        switch owner {
        case .replication(let wanted):
            // After a failure the core asks again within an election timeout.
            do {
                let entries = try entries(wanted, in: result, of: read)
                raft.entriesRead(
                    for: wanted.peer,
                    from: wanted.from,
                    entries: entries,
                    at: now,
                    into: &actions
                )
                settle(at: now)
            } catch { readFailed(error) }
        case .pull(let wanted):
            do {
                answer(wanted.peer, wanted.from, try entries(wanted, in: result, of: read))
            } catch {
                answer(wanted.peer, wanted.from, [])
                readFailed(error)
            }
        case .snapshotChunk(let peer, _):
            // An unreadable file is reported as missing; the peer starts over.
            answerFile(read.file, UInt64(read.offset), try? result.get(), to: peer)
        case .backup(let chunk):
            do {
                let next = try Backups.answer(
                    chunk,
                    with: result,
                    of: read,
                    &journal,
                    into: &output
                )
                issue(next, for: owner)
            } catch { readFailed(error) }
        case .intake: issue(intake.readCompleted(result, at: now, into: &output), for: .intake)
        case .logScrub: do { try journal.scrubbed(result, of: read) } catch { readFailed(error) }
        case .manifestScrub:
            // If the file is being replaced, it is read again later.
            guard isManifestStable else { return }
            output.notify(scrubber.takeManifest(try? result.get(), &store))
        case .stateScrub: scrubber.takeDataChunk(result, of: read, &store, at: now)
        case .indexScrub: output.notify(scrubber.takeIndexPages(result, of: read, store, at: now))
        case .request(let context):
            output.loaded.append(
                LoadCompletion(context: context, isReady: true, chunk: (try? result.get()) ?? [])
            )
        case .load: loadCompleted(result, of: read, at: now)
        case .merge:
            do {
                try compactor.take(result, of: read, &store, &machine)
            } catch { compactionFailed(error, at: now) }
        case .indexRewrite: rewriteReadCompleted(result, of: read, at: now)
        case .repair:
            let intact = repairs.take(result, of: read, peers, &diskReads, at: now, into: &output)
            if let intact { scrubber.clear(intact, wasRepaired: false, &store) }
        case .recordCopy:
            issue(copies.take(result, of: read, &store, machine, into: &output), for: .recordCopy)
        }
    }

    /// Starts the read that a component wants, if any.
    mutating func issue(_ read: DiskRead?, for owner: DiskReads.Owner) {
        if let read { diskReads.issue(read, for: owner, into: &output) }
    }

    private mutating func entries(
        _ wanted: LogRead,
        in result: Result<[UInt8], DiskError>,
        of read: DiskRead
    ) throws(JournalError) -> [Entry] {
        try journal.entries(in: result, of: read, from: wanted.from, maxBytes: wanted.maxBytes)
    }
}
