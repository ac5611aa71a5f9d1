package import Raft

extension LogJournal {
    /// Plans to read old entries, for a follower that lags behind what is kept in memory.
    ///
    /// - Parameters:
    ///   - index: the first entry wanted.
    ///   - maxBytes: how much is wanted; the read takes in at least that entry.
    /// - Returns: nil if the entry is not on disk, or not yet.
    package mutating func planRead(from index: LogIndex, maxBytes: Int) -> DiskRead? {
        guard index > .zero, index <= readable,
            let span = positions.span(of: index, reaching: maxBytes),
            span.segment != EntryPositions.nowhere
        else { return nil }
        return DiskRead(
            number: nextRead(),
            file: SegmentName.file(span.segment),
            offset: span.offset,
            count: span.end - span.offset
        )
    }

    /// Takes entries out of what a planned read has found.
    ///
    /// - Parameters:
    ///   - result: what was read.
    ///   - read: the plan.
    ///   - index: the first entry wanted.
    ///   - maxBytes: cost of the entries, at most, but at least one is returned.
    /// - Returns: entries from `index` on; none if that one is not where it was when the read was planned: the log was
    ///   truncated before it, or its segment was removed, given up for damaged or made again.
    /// - Throws: `JournalError.damaged` if a checksum does not match, the entry is not there or the place could not be read
    ///   (after it was tried again), or the disk's error.
    package func entries(
        in result: Result<[UInt8], DiskError>,
        of read: DiskRead,
        from index: LogIndex,
        maxBytes: Int
    ) throws(JournalError) -> [Entry] {
        do throws(JournalError) {
            switch result {
            case .success(let bytes):
                return try entries(in: bytes, of: read, from: index, maxBytes: maxBytes)
            case .failure(let error): throw JournalError(error, reading: read.file, at: read.offset)
            }
        } catch {
            guard isCurrent(read, of: index) else { return [] }
            throw error
        }
    }

    /// Whether a read that was planned a while ago would have found an entry in the file as it is now.
    private func isCurrent(_ read: DiskRead, of index: LogIndex) -> Bool {
        guard let span = positions.span(of: index) else { return false }
        return SegmentName.file(span.segment) == read.file && span.offset == read.offset
            && span.end <= read.offset + read.count && !isBeingReplaced(span.segment)
    }

    private func entries(
        in bytes: [UInt8],
        of read: DiskRead,
        from index: LogIndex,
        maxBytes: Int
    ) throws(JournalError) -> [Entry] {
        guard let segment = SegmentName.sequence(read.file) else {
            throw .damaged(file: read.file, offset: read.offset, what: "not a segment of the log")
        }
        var entries: [Entry] = []
        var cost = 0
        var next = index
        var at = 0
        // Where something stands that is no record, but may be padding: then the entry behind it follows the one before.
        var fault: JournalError?
        var following = positions.span(of: index)?.first ?? index
        search: while next <= readable, at + Record.prefix <= bytes.count {
            let offset = read.offset + at
            do throws(RecordFault) {
                if offset % Sector.size == 0, bytes.uint64(at: at) == BatchHeader.magic {
                    guard BatchHeader(bytes, at: at) != nil else {
                        throw RecordFault("checksum of a batch header does not match")
                    }
                    at += BatchHeader.size
                    continue
                }
                if bytes.uint32(at: at + 4) == 0 {  // the padding after a batch
                    at = Sector.roundUp(offset + 1) - read.offset
                    continue
                }
                let extent = try Record.extent(in: bytes, at: at)
                at =
                    extent.upperBound + (Record.alignment - extent.upperBound % Record.alignment)
                    % Record.alignment
                let found = Record.entryIndex(in: bytes, extent: extent)
                if let found {
                    if fault != nil, found > following { break search }
                    fault = nil
                    following = found.next
                }
                guard found == next,
                    positions.isCurrent(next, segment: segment, offset: offset),
                    case .entry(let entry) = try Record(in: bytes, extent: extent),
                    entry.term == terms.term(at: next)
                else { continue }
                guard entries.isEmpty || cost + entry.cost <= maxBytes else { return entries }
                entries.append(entry)
                cost += entry.cost
                next = next.next
            } catch {
                let damage = JournalError.damaged(
                    file: read.file,
                    offset: offset,
                    what: error.what
                )
                guard let batch = batchBehindPadding(bytes, at: offset, of: read, segment) else {
                    // The read may end here only because its segment was made again since it was planned. If this is
                    // damage, the next read, which begins here, tells.
                    guard entries.isEmpty else { return entries }
                    throw damage
                }
                fault = fault ?? damage
                at = batch
            }
        }
        guard !entries.isEmpty || index > readable else {
            throw fault
                ?? .damaged(
                    file: read.file,
                    offset: read.offset,
                    what: "entry \(index) is not where it was written"
                )
        }
        return entries
    }

    /// Where the next batch begins, if what is not whole may be the padding before it.
    ///
    /// No checksum covers padding, so neither a start nor the scrub minds what stands there.
    private func batchBehindPadding(
        _ bytes: [UInt8],
        at offset: Int,
        of read: DiskRead,
        _ segment: UInt64
    ) -> Int? {
        let at = Sector.roundUp(offset) - read.offset
        guard offset % Sector.size != 0, let header = BatchHeader(bytes, at: at),
            segments.contains(where: { $0.sequence == segment && $0.salt == header.salt })
        else { return nil }
        return at
    }
}
