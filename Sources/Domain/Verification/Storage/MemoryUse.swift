/// Estimates the memory of the attempts that the cache's limit does not cover.
///
/// It is no part of the replicated state. A node uses it to refuse requests before they reach the log, and to schedule
/// its checkpoints.
package struct MemoryUse: Hashable, Sendable {
    /// What one open attempt is counted with; zero for any other.
    struct Share: Sendable {
        var bytes: UInt32 = 0
        var extraEvents: UInt16 = 0
    }

    /// An open attempt is counted with at least this many events, so that a usual call needs no further room.
    package static let reservedEvents = 8
    fileprivate static let usualEventBytes = 512

    /// The memory of all open attempts, with what is reserved for them.
    package private(set) var openBytes = 0
    /// The memory of stored, decided attempts that have changed again since the newest checkpoint began.
    package private(set) var rewrittenBytes = 0
    /// The callbacks, checks and dials of all open attempts beyond the reserved ones.
    private var extraEvents = 0
    /// The value of `rewrittenBytes` when the newest checkpoint began.
    private var rewrittenBeforeCheckpoint = 0

    /// The part of `openBytes` that no open has reserved.
    package var extraBytes: Int { Self.usualEventBytes * extraEvents }

    mutating func replace(_ old: Share, with new: Share) {
        openBytes += Int(new.bytes) - Int(old.bytes)
        extraEvents += Int(new.extraEvents) - Int(old.extraEvents)
    }

    mutating func addRewritten(bytes: Int) { rewrittenBytes += bytes }

    mutating func beginCheckpoint() {
        (rewrittenBeforeCheckpoint, rewrittenBytes) = (rewrittenBytes, 0)
    }

    mutating func abandonCheckpoint() { rewrittenBytes += rewrittenBeforeCheckpoint }
}

extension AttemptRecord {
    /// Roughly what the record takes in memory, in bytes.
    var memoryCost: Int { 640 + 2 * bytes + 320 * eventCount }

    var hasReservedRoom: Bool { eventCount < MemoryUse.reservedEvents }

    private var eventCount: Int {
        callbacks.count + checks.requests.count + (dialing?.dials.count ?? 0)
    }

    /// An open attempt also has a deadline, its calls, and entries in several indexes.
    fileprivate var openShare: MemoryUse.Share {
        guard state == .open else { return MemoryUse.Share() }
        let reserved = MemoryUse.usualEventBytes * max(MemoryUse.reservedEvents - eventCount, 0)
        let bytes = memoryCost + reserved + 512 + 64 * (targets.count + variables.count)
        return MemoryUse.Share(
            bytes: UInt32(clamping: bytes),
            extraEvents: UInt16(clamping: eventCount - MemoryUse.reservedEvents)
        )
    }
}

extension StateMachine {
    package var memoryUse: MemoryUse { paging.memoryUse }

    /// Call it after an attempt was opened, was loaded, has grown or was decided.
    mutating func measure(_ position: Int) {
        let share = attempts.read(position) { $0.openShare }
        paging.memoryUse.replace(attempts.residences[position].share, with: share)
        attempts.residences[position].share = share
    }

    /// Whether other nodes may have to read an attempt from their disks before they can change it.
    ///
    /// They need not if it is open, or if it has changed since the newest checkpoint.
    package func mayBeEvicted(_ id: AttemptID) -> Bool { mayBeEvicted(at: position(of: id)) }

    /// The same for the attempt of an encoded command.
    package func mayBeEvicted(attemptOf command: [UInt8]) -> Bool {
        guard let id = Command.attemptID(in: command) else { return false }
        return mayBeEvicted(at: positions.position(of: id, hash(id), in: attempts))
    }

    private func mayBeEvicted(at position: Int?) -> Bool {
        position.map { attempts.residences[$0].isCached } ?? true
    }
}
