package import Journal
package import Verification

/// Reads every record of the data files that may have a period's attempts, in chunks and without loading any.
///
/// It pins no file. If a compaction replaces one meanwhile, it reads the new file too, so it can see a record twice.
package struct PeriodScan: Sendable {
    private static let chunkBytes = 256 * 1024

    private var finished: Set<UInt64> = []
    private var run: Run?
    private var offset = 0
    private var count = 0

    package init() {}

    /// What to read next, newest file first; `nil` once all current files are read.
    package mutating func nextRead(of runs: [Run], from earliest: LogTime, through latest: LogTime)
        -> DiskRead?
    {
        if let run, offset >= run.footerOffset || !runs.contains(run) {
            finished.insert(run.sequence)
            self.run = nil
        }
        if run == nil {
            run = runs.last {
                $0.hasDetails && $0.newestDecision >= earliest && $0.oldestDecision <= latest
                    && !finished.contains($0.sequence)
            }
            offset = RunHeader.size
            count = Self.chunkBytes
        }
        return run.map {
            DiskRead(
                number: 0,
                file: $0.file,
                offset: offset,
                count: min(count, $0.footerOffset - offset)
            )
        }
    }

    /// The whole records of a chunk, which is empty after a failed read; `nil` if a current file is unreadable.
    package mutating func records(in chunk: [UInt8], of runs: [Run]) -> [ArraySlice<UInt8>]? {
        var records: [ArraySlice<UInt8>] = []
        var end = 0
        while let record = RunRecord.payload(in: chunk, at: end) {
            records.append(record)
            end =
                (record.endIndex + RunRecord.alignment - 1) / RunRecord.alignment
                * RunRecord.alignment
        }
        offset += end
        if records.isEmpty, count == RunRecord.maxSize, run.map(runs.contains) == true {
            return nil
        }
        // A record can be longer than a usual chunk.
        count = records.isEmpty ? RunRecord.maxSize : Self.chunkBytes
        return records
    }
}
