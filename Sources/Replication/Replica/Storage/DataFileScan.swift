import Journal
import Raft
import Store
import Verification

/// Verifies one data file from front to back, and collects what is corrupt in it.
///
/// `Scrubber` makes one for each file and issues its reads. The findings count only at the end:
/// the file's record index says which record a corrupt byte belongs to, and is verified last.
struct DataFileScan {
    struct Fault {
        var part: RunScan.Part
        var reason: String
        /// The read itself failed, and may succeed another time.
        var isIOError = false
    }

    struct Finding {
        var fault: Fault
        var offset: Int
        /// The number of records before it.
        var position: Int
        /// A record's entry in the record index.
        var entry: FooterEntry?
    }

    /// With this many findings, the rest of the file counts as lost.
    private static let maxFindings = 32

    /// The file's handle, pinned in the store.
    let handle: Int
    private let checkpoint: LogIndex
    private(set) var findings: [Finding] = []
    private(set) var isComplete = false
    private var scan: RunScan
    /// The record index, read out of order after a fault to find where each record starts.
    private var index: [FooterEntry] = []
    private var indexScan: FooterScan?
    private var faultAwaitingIndex: Fault?
    /// Consecutive failures at one offset.
    private var failures = (offset: -1, count: 0)
    private var pausedUntil: Instant?
    /// An I/O error does not say where in a chunk it is, so records before this are read singly.
    private var singleReadsEnd = 0

    init(_ file: Run, handle: Int, asOf checkpoint: LogIndex) {
        scan = RunScan(file)
        self.handle = handle
        self.checkpoint = checkpoint
    }

    var file: Run { scan.run }

    /// Whether only the record index is corrupt, which startup can rebuild from the records.
    var hasOnlyCorruptIndex: Bool {
        findings.allSatisfy {
            $0.fault.part == .list && !$0.fault.isIOError && $0.offset >= file.footerOffset
        }
    }

    func isPaused(at now: Instant) -> Bool { now < pausedUntil ?? now }

    mutating func pause(until end: Instant) { pausedUntil = end }

    var nextChunk: (offset: Int, count: Int)? {
        if let indexScan { return indexScan.next }
        guard scan.position < singleReadsEnd else { return scan.wanted() }
        let end = scan.recordBytes(index).map { scan.position + $0 } ?? scan.partEnd
        return scan.wanted(min(RunScan.pieceSize, end - (scan.wanted()?.offset ?? end)))
    }

    /// Takes the result of reading `nextChunk`.
    mutating func take(_ result: Result<[UInt8], DiskError>, of read: DiskRead, at now: Instant) {
        guard indexScan == nil else { return takeIndexChunk(result, at: now) }
        let fault: Fault
        do {
            try scan.take(try result.get())
            // A record index takes several chunks, and fails only at the last.
            if scan.position != failures.offset { failures.count = 0 }
            isComplete = scan.isDone
            return
        } catch let error as JournalError {
            fault = Fault(part: scan.damaged, reason: "\(error)")
        } catch {
            scan.startOver()
            fault = Fault(part: scan.part, reason: "\(error)", isIOError: true)
        }
        guard countFailure(offset: scan.position, at: now) else { return }
        guard fault.isIOError, scan.position >= singleReadsEnd else { return add(fault) }
        singleReadsEnd = read.offset + read.count
        failures.count = 0
        if scan.position < file.footerOffset, index.isEmpty {
            indexScan = FooterScan(file, asOf: checkpoint)
        }
    }

    /// Chooses a finding's remedy; a record that is in memory is marked to be written again.
    ///
    /// `merged` means that a compaction can drop the bytes, and `kept` that they stay corrupt.
    func startRemedy(for finding: Finding, _ store: StateStore, _ machine: inout StateMachine)
        -> RunRemedy
    {
        switch finding.fault.part {
        case .list: return .kept
        case .header, .trailer, .padding: return .merged
        case .record:
            guard let entry = finding.entry else { return .kept }
            let place = store.place(of: entry, in: handle)
            guard
                machine.isNewest(place) || store.isIndexed(entry, at: finding.position, in: handle)
            else { return .merged }
            return machine.writeAgain(place) ? .writtenAgain : .kept
        }
    }

    private mutating func takeIndexChunk(_ result: Result<[UInt8], DiskError>, at now: Instant) {
        // Moved out: with a second reference, each chunk would copy the whole index.
        guard var reader = indexScan.take() else { return }
        do {
            try reader.take(try result.get())
        } catch {
            if countFailure(offset: file.footerOffset, at: now) {
                return add(Fault(part: .list, reason: "\(error)"))
            }
            // Any chunk may have been the bad one.
            indexScan = FooterScan(file, asOf: checkpoint)
            return
        }
        guard reader.next == nil else {
            indexScan = reader
            return
        }
        index = reader.entries
        failures.count = 0
        if let fault = faultAwaitingIndex.take() { add(fault) }
    }

    /// Returns whether the failure is persistent; if not, the read is retried after a pause.
    private mutating func countFailure(offset: Int, at now: Instant) -> Bool {
        failures = (offset, failures.offset == offset ? failures.count + 1 : 1)
        guard failures.count < ReplicaNode.maxLoadFailures else { return true }
        pause(until: now.advanced(by: ReplicaNode.housekeepingInterval))
        return false
    }

    /// Records a persistent fault, and skips the part that has it.
    private mutating func add(_ fault: Fault) {
        var finding = Finding(fault: fault, offset: scan.position, position: scan.progress.records)
        failures.count = 0
        switch fault.part {
        case .header, .trailer: scan.skipPart()
        case .record, .padding:
            guard !index.isEmpty else {
                (indexScan, faultAwaitingIndex) = (FooterScan(file, asOf: checkpoint), fault)
                return
            }
            finding.entry = scan.skipRecord(index)
            if finding.entry == nil { finding.fault.part = .list }
        case .list: break
        }
        // A lost remainder has the same remedy as a corrupt record index (`list`).
        if findings.count + 1 >= Self.maxFindings { finding.fault.part = .list }
        findings.append(finding)
        // Without the record index, the next record cannot be found.
        isComplete = finding.fault.part == .list || scan.isDone
    }
}
