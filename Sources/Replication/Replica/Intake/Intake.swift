internal import Journal
internal import Raft
internal import Verification

/// Callbacks that this node has acknowledged before they stand in the log.
///
/// A record is taken in, made durable, proposed under the request ID that it was taken in with, however often that
/// takes, and called done when an entry with that ID is applied. Whether a callback is counted once is the
/// state machine's to say, which knows the ID; that none is lost is this one's.
struct Intake {
    typealias Record = IntakeQueue.Record

    enum Stage: Hashable {
        case waiting
        /// In the batch under way.
        case writing
        case durable
    }
    struct Waiter {
        var context: UInt64
        var since: Instant
        var deadline: Instant
        /// Set when it is told.
        var isRepeat = false
    }
    /// A record that is proposed or forwarded, and not applied yet.
    private struct Submission {
        /// Its place in the request table.
        let sequence: UInt64
        let mayBeEvicted: Bool
    }

    private(set) var journal: IntakeJournal
    var queue = IntakeQueue()
    /// Who waits for a record to become durable, by its position.
    private var waiters: [Int: [Waiter]] = [:]
    private var submissions: [Int: Submission] = [:]
    /// The positions of the records that the next batches write.
    private var toWrite: ArraySlice<Int> = []
    /// What was found on the disk, until it is written again; after what is new, and not before `retryFullDiskAt`
    /// where there was no room for it.
    private var toRewrite: ArraySlice<Int> = []
    private var waitsForRoom = false
    /// By when somebody waits for which record, in the order of time; some have been told.
    private var deadlines: [(at: Instant, position: Int)] = []
    /// Records that are not needed any more once a restart applies the entry that they came to.
    var done: [(number: UInt64, at: LogIndex)] = []
    /// What the batch under way writes.
    private var underWay: (records: [Int], done: [UInt64]) = ([], [])
    private var batchNumber: UInt64 = 0
    /// What the submitted records cost.
    private var submittedBytes = 0
    /// The submitted records whose attempts other nodes may have to read from disk.
    private var submittedEvicted = 0
    /// Those that may be proposed.
    var readyCount = 0
    /// All records before this position are submitted or refused.
    var unsubmittedFrom = 0
    /// The positions of the refused records; some may be done.
    var refusedPositions: [Int] = []
    var refusedCount = 0
    private(set) var isWriting = false
    private var wantsNewFile = false
    /// Finished records are noted on disk even if nothing else is to be written.
    private var isFlushDue = false
    private var retryFullDiskAt: Instant
    private var rereader: IntakeRereader
    private let startedAt: Instant
    /// Reused for encoding.
    private var scratch: [UInt8] = []
    /// A linearizable read is in flight, to confirm that refused records have no attempt.
    private(set) var isConfirming = false

    init(_ journal: IntakeJournal, at now: Instant) {
        self.journal = journal
        startedAt = now
        retryFullDiskAt = now
        rereader = IntakeRereader(journal.unread, at: now)
    }

    var count: Int { queue.count }
    var bytes: Int { queue.bytes }
    var isDrained: Bool { count == 0 && rereader.isDone }
    var diskBytes: Int { journal.diskBytes }

    /// When the oldest record was received.
    var oldest: WallTime? { queue.first?.callback.origin.receivedAt }

    /// Since when it has been here, by the clock of this process.
    var oldestSince: Instant? { queue.first?.since }

    /// Queues records that were found on the disk; returns notices for the operator.
    mutating func restore(_ records: [IntakeJournal.IntakeRecord]) -> [Notice] {
        var notices: [Notice] = []
        for record in records {
            guard case .callback(let callback)? = try? Command(decoding: record.payload) else {
                notices.append(.intakeUndecodable(number: record.number))
                continue
            }
            restore(record.number, callback, payload: record.payload)
        }
        let count = records.count - notices.count
        return count > 0 ? notices + [.intakeRecovered(records: count)] : notices
    }

    /// A record that was found on the disk.
    ///
    /// It is written again: what a process reads may be what an earlier one wrote and could not make
    /// durable.
    private mutating func restore(_ number: UInt64, _ callback: Callback, payload: [UInt8]) {
        var record = Record(callback, encoded: payload, number: number, since: startedAt)
        record.isOnDisk = true
        record.isRestored = true
        readyCount += 1
        toRewrite.append(queue.append(record))
    }

    /// The record that holds a key.
    func record(of callback: Callback) -> (position: Int, callback: Callback, isDurable: Bool)? {
        queue.match(callback).map {
            ($0.position, $0.callback, queue[$0.position]?.stage == .durable)
        }
    }

    func callbacks(of attempts: Set<AttemptID>) -> [Callback] {
        // Decoding every record of a full intake would stall the node.
        let ids = Set(attempts.map { ArraySlice($0.text.utf8) })
        return queue.positions.compactMap { position in
            guard let record = queue[position], let id = Command.attemptID(in: record.command),
                ids.contains(id)
            else { return nil }
            return record.callback
        }
    }

    /// Takes a callback in, which becomes durable with one of the next batches.
    mutating func take(_ callback: Callback, waiter: Waiter) {
        scratch.removeAll(keepingCapacity: true)
        Command.callback(callback).encode(into: &scratch)
        // An array that grew to its size would waste up to half of its memory.
        var command: [UInt8] = []
        command.reserveCapacity(scratch.count)
        command += scratch
        let number = journal.takeNumber()
        let record = Record(callback, encoded: command, number: number, since: waiter.since)
        let position = queue.append(record)
        wait(waiter, for: position)
        toWrite.append(position)
    }

    /// The same callback was received again.
    mutating func repeated(_ position: Int, at time: WallTime, waiter: Waiter?) {
        queue.update(position) {
            $0.repeats += 1
            $0.lastRepeatAt = time
        }
        wait(waiter, for: position)
    }

    /// Someone else is told that a record is taken in, at once or when it is durable.
    mutating func wait(_ waiter: Waiter?, for position: Int) {
        queue.update(position) { $0.isAsked = false }
        guard let waiter else { return }
        waiters[position, default: []].append(waiter)
        deadlines.append((waiter.deadline, position))
    }

    // MARK: Disk

    /// Runs with the periodic tasks; returns a read of what startup could not read.
    mutating func tick(at now: Instant, into output: inout ReplicaOutput) -> DiskRead? {
        if retryFullDiskAt <= now { waitsForRoom = false }
        isFlushDue = true
        guard !rereader.isDone else { return nil }
        return restore(rereader.tick(&journal, isWriting: isWriting, at: now), into: &output)
    }

    /// Takes the result of that read; returns the next one.
    mutating func readCompleted(
        _ result: Result<[UInt8], DiskError>,
        at now: Instant,
        into output: inout ReplicaOutput
    ) -> DiskRead? {
        restore(rereader.take(result, &journal, isWriting: isWriting, at: now), into: &output)
    }

    private mutating func restore(
        _ found: IntakeRereader.Progress,
        into output: inout ReplicaOutput
    )
        -> DiskRead?
    {
        output.notices += restore(found.records) + found.lost.map { .intakeDamaged($0) }
        return found.nextRead
    }

    /// The next batch, if there is something to write and none is under way.
    ///
    /// What only says that records are done waits for company, or until the next `tick`; and in any case until a
    /// restart would apply their entries, which are those through `known`: a node that had neither the
    /// record nor the entry would take the same callback for a new one.
    mutating func nextBatch(known: LogIndex) -> DiskBatch? {
        // Nor is the disk asked for room again and again for what only says that records are done.
        let isDue = isFlushDue && !waitsForRoom && (done.first.map { $0.at <= known } ?? false)
        let rewrites = toWrite.isEmpty && !waitsForRoom && !toRewrite.isEmpty
        guard !isWriting, !toWrite.isEmpty || rewrites || isDue else { return nil }
        var items: [IntakeItem] = []
        var size = 0
        let limit = journal.maxBatchBytes
        underWay = ([], [])
        while let position = rewrites ? toRewrite.first : toWrite.first {
            // What is applied already needs no record.
            if let record = queue[position] {
                guard size + record.command.count + 16 <= limit else { break }
                size += record.command.count + 16
                queue.update(position) { ($0.stage, $0.isOnDisk) = (.writing, true) }
                items.append(.taken(number: record.number, payload: record.command))
                underWay.records.append(position)
            }
            if rewrites { toRewrite.removeFirst() } else { toWrite.removeFirst() }
        }
        // An empty slice would keep its whole array.
        if toWrite.isEmpty { toWrite = [] }
        if toRewrite.isEmpty { toRewrite = [] }
        for (number, index) in done {
            guard index <= known, size + 16 <= limit else { break }
            size += 16
            items.append(.done(number: number))
            underWay.done.append(number)
        }
        done.removeFirst(underWay.done.count)
        guard !items.isEmpty else { return nil }
        if wantsNewFile { journal.closeFile() }
        wantsNewFile = false
        isFlushDue = false
        isWriting = true
        batchNumber += 1
        return DiskBatch(number: batchNumber, operations: journal.append(items))
    }

    /// Has the next batch begin a new file, so that the old ones go with the callbacks that they hold.
    mutating func replaceFile() {
        guard journal.diskBytes > 0 else { return }
        wantsNewFile = true
        // No record has this number; a batch needs an item.
        done.insert((0, .zero), at: 0)
    }

    /// The batch under way is durable.
    ///
    /// - Returns: who waited for it.
    mutating func written(_ number: UInt64) -> [Waiter] {
        invariant(isWriting && number == batchNumber, "intake batch \(number) is not under way")
        isWriting = false
        var told: [Waiter] = []
        for position in underWay.records {
            guard let record = queue[position] else { continue }
            if !record.isRestored, !record.isRefused { readyCount += 1 }
            let waiting = takeWaiters(position)
            queue.update(position) {
                $0.stage = .durable
                if !waiting.isEmpty { $0.isAsked = false }
            }
            told += waiting
        }
        return told
    }

    /// The batch under way found no room: its records are not taken in, but for those that were found on the disk,
    /// which are there still and are tried again.
    ///
    /// - Returns: who waited for them.
    mutating func foundNoRoom(_ number: UInt64, retryAt: Instant) -> [Waiter] {
        invariant(isWriting && number == batchNumber, "intake batch \(number) is not under way")
        isWriting = false
        journal.foundNoRoom()
        var told: [Waiter] = []
        var kept: [Int] = []
        // What is new is told at once; the rest waits where it is.
        for position in underWay.records + toWrite {
            told += takeWaiters(position)
            if queue[position]?.isRestored == true {
                queue.update(position) { $0.stage = .waiting }
                kept.append(position)
            } else {
                forget(position)
            }
        }
        done.insert(contentsOf: underWay.done.map { ($0, .zero) }, at: 0)
        toWrite = []
        toRewrite = ArraySlice(kept + toRewrite)
        waitsForRoom = true
        retryFullDiskAt = retryAt
        return told
    }

    mutating func takeWaiters(_ position: Int) -> [Waiter] {
        guard var waiting = waiters.removeValue(forKey: position) else { return [] }
        for at in waiting.indices { waiting[at].isRepeat = queue[position]?.isRepeat == true }
        return waiting
    }

    /// A callback was applied: if its key is held here under another request, one of the two is a repeat.
    ///
    /// It was received twice before the log had it.
    ///
    /// - Returns: whether that is the one in the log, since what is held here was acknowledged before.
    mutating func meets(_ callback: Callback) -> Bool {
        guard let (position, held) = queue.match(callback, excluding: callback.origin.request),
            held.hasMeaning(of: callback), let record = queue[position]
        else { return false }
        if record.stage == .durable || record.isRestored { return true }
        queue.update(position) { $0.isRepeat = true }
        return false
    }

    /// Takes out those who have waited too long.
    mutating func expire(at now: Instant) -> [Waiter] {
        let due = deadlines.firstIndex { $0.at > now } ?? deadlines.count
        guard due > 0 else { return [] }
        var expired: [Waiter] = []
        for (_, position) in deadlines[..<due] {
            guard let waiting = waiters[position] else { continue }
            expired += waiting.filter { $0.deadline <= now }
            waiters[position] = waiting.filter { $0.deadline > now }
        }
        deadlines.removeFirst(due)
        return expired
    }

    // MARK: Into the log

    struct Ready {
        let position: Int
        let command: [UInt8]
        let mayBeEvicted: Bool
    }

    /// Records that may be proposed, oldest first: so many that those under way come to no
    /// more than `bytes`, but at least one.
    ///
    /// A small callback can make every node load a large attempt, so only `maxEvicted` such records are under way.
    mutating func ready(
        bytes limit: Int,
        maxEvicted: Int,
        mayBeEvicted: (_ command: [UInt8]) -> Bool
    ) -> [Ready] {
        var (bytes, evicted) = (submittedBytes, submittedEvicted)
        guard readyCount > 0, bytes < limit else { return [] }
        var ready: [Ready] = []
        unsubmittedFrom = max(unsubmittedFrom, queue.positions.lowerBound)
        for position in unsubmittedFrom..<queue.positions.upperBound {
            guard ready.count < readyCount else { break }
            guard let record = queue[position], !record.isSubmitted, !record.isRefused else {
                if position == unsubmittedFrom { unsubmittedFrom += 1 }
                continue
            }
            guard record.mayBeProposed else { continue }
            bytes += Intake.cost(of: record)
            guard bytes <= limit || (ready.isEmpty && submittedBytes == 0) else { break }
            let isEvicted = mayBeEvicted(record.command)
            if isEvicted {
                guard evicted < maxEvicted else { break }
                evicted += 1
            }
            ready.append(
                Ready(position: position, command: record.command, mayBeEvicted: isEvicted)
            )
        }
        return ready
    }

    /// As a leader counts it among what its peers forward.
    private static func cost(of record: Record) -> Int { record.command.count + Entry.headerCost }

    mutating func submitted(_ ready: Ready, as sequence: UInt64) {
        guard let record = queue[ready.position] else { return }
        queue.update(ready.position) { $0.isSubmitted = true }
        submissions[ready.position] = Submission(
            sequence: sequence,
            mayBeEvicted: ready.mayBeEvicted
        )
        readyCount -= 1
        submittedBytes += Intake.cost(of: record)
        if ready.mayBeEvicted { submittedEvicted += 1 }
    }

    /// Stops counting a record as ready or as submitted, because the log has it.
    ///
    /// - Returns: its place in the request table, if it was submitted.
    mutating func endSubmission(of record: Record, at position: Int) -> UInt64? {
        if record.mayBeProposed { readyCount -= 1 }
        guard let submission = submissions.removeValue(forKey: position) else { return nil }
        submittedBytes -= Intake.cost(of: record)
        if submission.mayBeEvicted { submittedEvicted -= 1 }
        return submission.sequence
    }

    mutating func startConfirming() {
        isConfirming = true
        ask()
    }

    mutating func endConfirming() { isConfirming = false }

    /// What became of the record that an applied entry is of.
    struct Applied {
        /// Its place in the request table, if it was submitted.
        var sequence: UInt64?
        var waiting: [Waiter]
        var repeats: UInt32
        var lastRepeatAt: WallTime
    }

    /// The entry at `index`, which has this request ID, was applied: its record is done.
    ///
    /// - Returns: what is to be done about it; nil if the intake does not hold it.
    mutating func applied(_ request: RequestID, at index: LogIndex) -> Applied? {
        guard let position = queue.position(of: request), let record = queue[position] else {
            return nil
        }
        if record.isOnDisk { done.append((record.number, index)) }
        defer { forget(position) }
        return Applied(
            sequence: endSubmission(of: record, at: position),
            waiting: takeWaiters(position),
            repeats: record.repeats,
            lastRepeatAt: record.lastRepeatAt
        )
    }

    /// Removes a record whose waiters have been taken.
    mutating func forget(_ position: Int) {
        if queue[position]?.isRefused == true { refusedCount -= 1 }
        queue.remove(at: position)
        if refusedCount == 0 { refusedPositions.removeAll() }
    }
}
