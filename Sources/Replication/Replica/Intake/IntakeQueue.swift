import Raft
import Verification

/// The intake's records in the order of their arrival, found by position, by request ID or by idempotency key.
///
/// A full intake has half a million records. So a record keeps its callback encoded, and neither the queue nor its
/// indexes ever move all their elements at once. Positions count up and are never reused.
struct IntakeQueue {
    struct Record {
        /// Names the record in the journal.
        let number: UInt64
        /// The encoded callback, as the journal and the log store it.
        let command: [UInt8]
        let request: RequestID
        fileprivate let keyHash: UInt64
        /// When this process took it in or found it.
        let since: Instant
        /// Received again since.
        var lastRepeatAt = WallTime(milliseconds: 0)
        var repeats: UInt32 = 0
        var stage = Intake.Stage.waiting
        /// The log had the same callback under another request before this one was acknowledged.
        var isRepeat = false
        /// Something of it may be on the disk.
        var isOnDisk = false
        /// An earlier process may have acknowledged it: it is given up for nothing, and need not be durable once
        /// more before it is proposed.
        var isRestored = false
        /// It is proposed or forwarded, and not applied yet.
        var isSubmitted = false
        /// The log has it, and found no attempt by then; whether there is one now is asked.
        var isRefused = false
        /// That question was begun when nobody had been told since that it is taken in.
        var isAsked = false
        /// How often it was.
        var questions: UInt8 = 0

        init(_ callback: Callback, encoded command: [UInt8], number: UInt64, since: Instant) {
            self.number = number
            self.command = command
            self.since = since
            request = callback.origin.request
            keyHash = IntakeQueue.keyHash(of: callback)
        }

        var callback: Callback {
            guard case .callback(let callback)? = try? Command(decoding: command) else {
                fatalError("invariant broken: record \(number) of the intake does not decode")
            }
            return callback
        }

        var mayBeProposed: Bool { !isSubmitted && !isRefused && (stage == .durable || isRestored) }
    }

    private static let chunkSize = 256

    /// Removed records leave gaps, until all records before them are removed too.
    private var chunks: [[Record?]] = []
    /// The position of the first element of the first chunk.
    private var base = 0
    private var byRequest = PositionIndex()
    private var byKey = PositionIndex()
    /// Contains all records, and begins with one unless it is empty.
    private(set) var positions = 0..<0
    private(set) var count = 0
    /// The size of the encoded callbacks.
    private(set) var bytes = 0

    var first: Record? { self[positions.lowerBound] }

    subscript(position: Int) -> Record? {
        guard positions.contains(position) else { return nil }
        return chunks[(position - base) / Self.chunkSize][position % Self.chunkSize]
    }

    /// Does nothing if the record was removed.
    mutating func update(_ position: Int, _ change: (inout Record) -> Void) {
        guard var record = self[position] else { return }
        change(&record)
        store(record, at: position)
    }

    /// - Returns: the record's position.
    mutating func append(_ record: Record) -> Int {
        let position = positions.upperBound
        if position.isMultiple(of: Self.chunkSize) {
            chunks.append([Record?](repeating: nil, count: Self.chunkSize))
        }
        positions = positions.lowerBound..<position + 1
        store(record, at: position)
        byRequest.insert(Self.hash(record.request), at: position)
        byKey.insert(record.keyHash, at: position)
        count += 1
        bytes += record.command.count
        return position
    }

    mutating func remove(at position: Int) {
        guard let record = self[position] else { return }
        store(nil, at: position)
        byRequest.remove(Self.hash(record.request), at: position)
        byKey.remove(record.keyHash, at: position)
        count -= 1
        bytes -= record.command.count
        while !positions.isEmpty, first == nil { positions.removeFirst() }
        let emptied = (positions.lowerBound - base) / Self.chunkSize
        guard emptied > 0 else { return }
        chunks.removeFirst(emptied)
        base += emptied * Self.chunkSize
    }

    func position(of request: RequestID) -> Int? {
        guard count > 0 else { return nil }
        var found: Int?
        byRequest.forEach(Self.hash(request)) {
            if self[$0]?.request == request { found = max(found ?? $0, $0) }
        }
        return found
    }

    /// The newest record with a callback's attempt and key, apart from the one with the request ID `excluded`.
    func match(_ callback: Callback, excluding excluded: RequestID? = nil)
        -> (position: Int, callback: Callback)?
    {
        guard count > 0 else { return nil }
        var found: (position: Int, callback: Callback)?
        // A record that could not be read for a while comes after newer ones, so the journal's number decides.
        var newest: UInt64 = 0
        byKey.forEach(Self.keyHash(of: callback)) { position in
            guard let record = self[position], record.request != excluded, record.number >= newest
            else { return }
            let held = record.callback
            guard held.attempt == callback.attempt, held.key == callback.key else { return }
            (found, newest) = ((position, held), record.number)
        }
        return found
    }

    private mutating func store(_ record: Record?, at position: Int) {
        chunks[(position - base) / Self.chunkSize][position % Self.chunkSize] = record
    }

    /// Hash values differ between processes, but no lookup's result depends on them.
    private static func hash(_ request: RequestID) -> UInt64 {
        UInt64(truncatingIfNeeded: request.hashValue)
    }

    private static func keyHash(of callback: Callback) -> UInt64 {
        var hasher = Hasher()
        hasher.combine(callback.attempt)
        hasher.combine(callback.key)
        return UInt64(truncatingIfNeeded: hasher.finalize())
    }
}
