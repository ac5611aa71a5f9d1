/// Why a subject cannot be verified, and for how long.
package struct SubjectLock: Hashable, Sendable {
    package enum Cause: Hashable, Sendable {
        /// Wrong codes in the flows that have no limit of their own.
        case sharedFailures
        case failures(flow: String)
        case fraud
    }

    package var cause: Cause
    /// `nil` if only an operator ends it.
    package var endsAt: LogTime?

    package init(_ cause: Cause, endsAt: LogTime?) { (self.cause, self.endsAt) = (cause, endsAt) }
}

package struct SubjectView: Hashable, Sendable {
    /// Wrong codes since the last verification in their flow, or the last unlock.
    package var failures: UInt32 = 0
    /// Those of them whose flow is known, in the order in which the flows were first counted.
    package var flowFailures: [(flow: String, count: UInt32)] {
        counts.filter { $0.failures > 0 }.map { ($0.flow, $0.failures) }
    }
    package var locks: [SubjectLock] = []
    /// The start of the chain of its attempts.
    package var newestAttempt: AttemptID?
    /// Set while the number of its newest dial has used up its calls, if the reader has asked for that.
    package var dialLimitUntil: LogTime?
    /// Another unlock with one of these keys changes nothing.
    package fileprivate(set) var unlockKeys: [UnlockKey] = []
    fileprivate var counts: [SubjectRecord.FlowCount] = []

    init() {}

    package var isLocked: Bool { !locks.isEmpty }
    /// Set if all locks end by themselves.
    package var lockedUntil: LogTime? { locks.longest?.endsAt }

    /// Until when a flow with this `max_attempts` refuses the subject; `nil` if it has room.
    package func refusedUntil(in flow: String, by window: FlowLimits.Window, at time: LogTime)
        -> LogTime?
    {
        window.fullUntil(
            window.recent(counts.first { $0.flow == flow }?.opens ?? [], at: time),
            at: time
        )
    }
}

extension [SubjectLock] {
    fileprivate var longest: SubjectLock? {
        self.max { $0.endsAt?.milliseconds ?? .max < $1.endsAt?.milliseconds ?? .max }
    }
}

/// A subject's wrong codes, locks and recent attempts.
struct SubjectRecord: Equatable {
    /// Needs level 3.
    fileprivate struct FlowCount: Hashable {
        let flow: String
        /// That of the flow's newest open; without one, the failures count towards the shared limit.
        var ownLimit: GuessLimit?
        var failures: UInt32 = 0
        var lastFailureAt = LogTime(milliseconds: 0)
        /// When the attempts within the flow's window were opened, oldest first.
        var opens: [LogTime] = []
        /// When each open check ends; until then it holds one of the guesses that are left.
        var checks: [LogTime] = []
        /// Requests to the checker that have had no verdict, open ones included; needs level 4.
        var unjudged: UInt32 = 0
        /// The locks that have run out since its last verification; counted only under a ceiling.
        var endedLocks: UInt32 = 0

        var tally: Tally {
            Tally(
                failures: Int(failures),
                unjudged: Int(unjudged),
                openChecks: checks.count,
                endedLocks: endedLocks
            )
        }
        var isInUse: Bool {
            failures > 0 || unjudged > 0 || endedLocks > 0 || !opens.isEmpty || !checks.isEmpty
        }
        var lock: SubjectLock? {
            ownLimit?.lock(.failures(flow: flow), after: tally, lastAt: lastFailureAt)
        }

        mutating func reset() {
            failures = 0
            unjudged = 0
            endedLocks = 0
        }

        /// Each flow with a part in a shared lock remembers it, so that no other flow's verification clears it.
        mutating func endLock(of limit: GuessLimit, after earlierLocks: UInt32) {
            if limit.maxLocks > 0, failures > 0 || unjudged > 0 { endedLocks = earlierLocks + 1 }
            failures = 0
            unjudged = 0
        }
    }

    var newestAttempt: AttemptID
    /// An unlock that is proposed twice must not erase the failures in between.
    private var lastUnlock: RequestID?
    /// Those of the newest unlocks, oldest first; needs level 11.
    private var unlockKeys: [UnlockKey] = []
    /// That of the newest open.
    private var sharedLimit: GuessLimit
    /// Counted before level 3, so their flow is not known.
    private var oldFailures: UInt32 = 0
    /// Of those that count towards the shared limit.
    private var lastFailureAt = LogTime(milliseconds: 0)
    private var fraudLockEnds: LogTime?
    /// Needs level 6.
    private var fraudLockBegan: LogTime?
    private var flows: [FlowCount] = []
    /// How many of the calendar's corrections its times allow for.
    private var corrections = 0

    init(newestAttempt: AttemptID, limit: GuessLimit, _ calendar: ClusterCalendar) {
        corrections = calendar.correctionCount
        self.newestAttempt = newestAttempt
        sharedLimit = limit
    }

    // MARK: Locks

    private var sharedTally: Tally {
        flows.reduce(into: Tally(failures: Int(oldFailures))) {
            if $1.ownLimit == nil { $0.add($1.tally) }
        }
    }

    private func limit(of flow: String) -> (GuessLimit, Tally) {
        if let own = flows.first(where: { $0.flow == flow }), let limit = own.ownLimit {
            return (limit, own.tally)
        }
        return (sharedLimit, sharedTally)
    }

    private var sharedLock: SubjectLock? {
        sharedLimit.lock(.sharedFailures, after: sharedTally, lastAt: lastFailureAt)
    }

    private var fraudLock: SubjectLock? { fraudLockEnds.map { SubjectLock(.fraud, endsAt: $0) } }

    func hasOwnLimit(in flow: String) -> Bool {
        flows.contains { $0.flow == flow && $0.ownLimit != nil }
    }

    var isFraudLocked: Bool { fraudLockEnds != nil }
    var hasCountsOrLocks: Bool {
        isFraudLocked || oldFailures > 0 || flows.contains(where: \.isInUse)
    }

    /// The lock that keeps a flow's attempts from being verified for longest.
    func lock(of flow: String) -> SubjectLock? {
        let count = flows.first { $0.flow == flow && $0.ownLimit != nil }
        guard fraudLockEnds != nil else { return count.map(\.lock) ?? sharedLock }
        return [fraudLock, count.map(\.lock) ?? sharedLock].compactMap(\.self).longest
    }

    /// Whether the limit allows another guess even if all open checks turn out wrong.
    func hasRoomForCheck(in flow: String) -> Bool {
        let (limit, tally) = limit(of: flow)
        return limit.failures == 0 || tally.failures + tally.openChecks < limit.failures
    }

    /// How many more entries the checker may see before the subject is locked.
    func entriesLeft(in flow: String) -> Int {
        let (limit, tally) = limit(of: flow)
        return limit.entriesLeft(after: tally)
    }

    /// Gives the locks back the time that a wrong clock has taken from them.
    mutating func follow(_ calendar: ClusterCalendar) {
        let known = exchange(&corrections, with: calendar.correctionCount)
        guard known < corrections else { return }
        func moved(_ start: LogTime) -> LogTime {
            calendar.skippingLeaps(after: start, known: known)
        }
        lastFailureAt = moved(lastFailureAt)
        for at in flows.indices { flows[at].lastFailureAt = moved(flows[at].lastFailureAt) }
        guard let start = fraudLockBegan, let end = fraudLockEnds else { return }
        fraudLockBegan = moved(start)
        fraudLockEnds = moved(start).advanced(byMilliseconds: end.milliseconds(since: start))
    }

    /// Removes the locks that have ended, with their counts; call it before anything else.
    mutating func advance(to time: LogTime) {
        func hasEnded(_ lock: SubjectLock?) -> Bool { lock?.endsAt.map { $0 <= time } ?? false }
        for at in flows.indices where !flows[at].checks.isEmpty {
            flows[at].checks.removeAll { $0 <= time }
        }
        let isSharedOver = hasEnded(sharedLock)
        if isSharedOver { oldFailures = 0 }
        if hasEnded(fraudLock) { fraudLockEnds = nil }
        let sharedLocks = isSharedOver ? sharedTally.endedLocks : 0
        for at in flows.indices {
            if let own = flows[at].ownLimit {
                if hasEnded(flows[at].lock) {
                    flows[at].endLock(of: own, after: flows[at].endedLocks)
                }
            } else if isSharedOver {
                flows[at].endLock(of: sharedLimit, after: sharedLocks)
            }
        }
    }

    var view: SubjectView {
        var view = SubjectView()
        view.failures = flows.reduce(oldFailures) { $0 &+ $1.failures }
        view.counts = flows.filter(\.isInUse)
        view.locks = ([fraudLock, sharedLock] + flows.map(\.lock)).compactMap(\.self)
        view.newestAttempt = newestAttempt
        view.unlockKeys = unlockKeys
        return view
    }

    // MARK: Changes

    private mutating func update(_ flow: String, _ change: (inout FlowCount) -> Void) {
        let known = flows.firstIndex { $0.flow == flow }
        var count = known.map { flows[$0] } ?? FlowCount(flow: flow)
        change(&count)
        let isKept = count.ownLimit != nil || count.isInUse
        if let known {
            if isKept { flows[known] = count } else { flows.remove(at: known) }
        } else if isKept {
            flows.append(count)
        }
    }

    /// Takes over the limits that an open carries.
    ///
    /// The open's node may have an older configuration. So a running lock keeps its limit, and guesses that were counted
    /// under a flow's own, stricter limit stay there.
    mutating func adoptLimits(of open: OpenAttempt, flow: String, at time: LogTime, _ rules: Rules)
    {
        let (new, isSharedLocked) = (
            open.flowLimits.guessLimit, rules.keepsProtections && sharedLock != nil
        )
        if !isSharedLocked { sharedLimit = open.guessLimit }
        if open.rules.limitsPerFlow {
            update(flow) { [shared = sharedLimit] in
                let hasGuesses = rules.keepsProtections && ($0.failures > 0 || $0.unjudged > 0)
                let isStricter = $0.ownLimit?.isStricter(than: shared) == true
                let isKept =
                    hasGuesses
                    && ($0.ownLimit == nil
                        ? isSharedLocked : new == nil && isStricter || $0.lock != nil)
                if !isKept { $0.ownLimit = new }
            }
        }
        advance(to: time)
    }

    /// Counts a new attempt, unless the window is full.
    ///
    /// - Returns: when the window has room again; `nil` if the attempt was counted.
    mutating func countOpen(of flow: String, within window: FlowLimits.Window?, at time: LogTime)
        -> LogTime?
    {
        guard let window else {
            update(flow) { $0.opens = [] }
            return nil
        }
        let recent = window.recent(flows.first { $0.flow == flow }?.opens ?? [], at: time)
        if let end = window.fullUntil(recent, at: time) { return end }
        update(flow) { $0.opens = recent + [time] }
        return nil
    }

    /// Ends an open check, starts one, or both; each is named by the time at which it ends.
    mutating func updateChecks(in flow: String, ending: LogTime?, starting: LogTime?) {
        update(flow) { count in
            if let at = count.checks.firstIndex(where: { $0 == ending }) {
                count.checks.remove(at: at)
            }
            if let starting { count.checks.append(starting) }
        }
    }

    /// Counts a request to the checker as a guess, until `uncountRequest` takes it back.
    mutating func countRequest(in flow: String, at time: LogTime) {
        var isShared = true
        update(flow) {
            ($0.unjudged, $0.lastFailureAt) = (min($0.unjudged, .max - 1) + 1, time)
            isShared = $0.ownLimit == nil
        }
        if isShared { lastFailureAt = time }
    }

    mutating func uncountRequest(in flow: String) {
        update(flow) { $0.unjudged -= min($0.unjudged, 1) }
    }

    /// `flow` is `nil` below level 3.
    mutating func countFailure(in flow: String?, at time: LogTime) {
        var isShared = true
        if let flow {
            update(flow) {
                ($0.failures, $0.lastFailureAt) = (min($0.failures, .max - 1) + 1, time)
                isShared = $0.ownLimit == nil
            }
        } else {
            oldFailures = min(oldFailures, .max - 1) + 1
        }
        if isShared { lastFailureAt = time }
    }

    /// A success says nothing about the secrets of other flows (NIST SP 800-63B-4, 3.2.2).
    mutating func countSuccess(in flow: String) {
        if !hasOwnLimit(in: flow) { oldFailures = 0 }
        resetCounts(of: flow)
    }

    mutating func resetCounts(of flow: String) { update(flow) { $0.reset() } }

    mutating func lockForFraud(from start: LogTime?, until end: LogTime) {
        if end >= fraudLockEnds ?? end { (fraudLockBegan, fraudLockEnds) = (start, end) }
    }

    func hasApplied(_ unlock: Unlock) -> Bool {
        lastUnlock == unlock.request || unlock.key.map(unlockKeys.contains) == true
    }

    mutating func apply(_ unlock: Unlock) {
        (oldFailures, fraudLockEnds, lastUnlock) = (0, nil, unlock.request)
        for flow in flows.map(\.flow) { resetCounts(of: flow) }
        if let key = unlock.key { unlockKeys = (unlockKeys + [key]).suffix(UnlockKey.remembered) }
    }

    // MARK: Coding

    func encode(into bytes: inout [UInt8]) {
        bytes.append(text: newestAttempt.text)
        sharedLimit.encode(into: &bytes)
        bytes.append(varint: UInt64(oldFailures))
        bytes.append(varint: lastFailureAt.milliseconds)
        bytes.append(optional: lastUnlock) { $0.append($1) }
        // Without these, the record is one of level 2.
        guard fraudLockEnds != nil || !flows.isEmpty || corrections > 0 || !unlockKeys.isEmpty
        else {
            return
        }
        // Bits 1 and 2 are set only from level 6 on, and bit 3 from level 11 on.
        let times = fraudLockEnds.map { [$0, fraudLockBegan].compactMap(\.self) } ?? []
        let laterFlags: UInt8 = (corrections > 0 ? 4 : 0) | (unlockKeys.isEmpty ? 0 : 8)
        bytes.append((1 << times.count - 1) | laterFlags)
        for time in times { bytes.append(varint: time.milliseconds) }
        if corrections > 0 { bytes.append(varint: UInt64(corrections)) }
        if !unlockKeys.isEmpty { bytes.append(varint: UInt64(unlockKeys.count)) }
        for key in unlockKeys { bytes.append(fixed: key.digest) }
        for count in flows {
            bytes.append(text: count.flow)
            // Bit 1 is set only from level 4 on, and bit 2 from level 9 on.
            let countFlags: UInt8 = (count.unjudged == 0 ? 0 : 2) | (count.endedLocks == 0 ? 0 : 4)
            bytes.append((count.ownLimit == nil ? 0 : 1) | countFlags)
            count.ownLimit?.encode(into: &bytes)
            if count.unjudged > 0 { bytes.append(varint: UInt64(count.unjudged)) }
            if count.endedLocks > 0 { bytes.append(varint: UInt64(count.endedLocks)) }
            bytes.append(varint: UInt64(count.failures))
            bytes.append(varint: count.lastFailureAt.milliseconds)
            for times in [count.opens, count.checks] {
                bytes.append(varint: UInt64(times.count))
                for time in times { bytes.append(varint: time.milliseconds) }
            }
        }
    }

    init(from reader: inout ByteReader) throws(CommandDecodeError) {
        newestAttempt = try reader.attempt()
        sharedLimit = try GuessLimit(from: &reader)
        oldFailures = try reader.number("failures")
        lastFailureAt = LogTime(milliseconds: try reader.varint())
        lastUnlock = try reader.flag("unlock") ? try reader.request() : nil
        guard reader.remaining > 0 else { return }
        let flags = try reader.byte()
        guard flags < 16, flags & 3 != 2 else { throw .invalid(field: "fraud lock") }
        if flags & 1 != 0 { fraudLockEnds = LogTime(milliseconds: try reader.varint()) }
        if flags & 2 != 0 { fraudLockBegan = LogTime(milliseconds: try reader.varint()) }
        if flags & 4 != 0 { corrections = try reader.number("corrections") }
        for _ in 0..<(flags & 8 == 0 ? 0 : try reader.count(ofAtLeast: 8)) {
            unlockKeys.append(UnlockKey(digest: try reader.fixed()))
        }
        while reader.remaining > 0 {
            var count = FlowCount(flow: try reader.text("flow"))
            let present = try reader.byte()
            guard present < 8 else { throw .invalid(field: "guess limit") }
            if present & 1 != 0 { count.ownLimit = try GuessLimit(from: &reader) }
            if present & 2 != 0 { count.unjudged = try reader.number("unjudged entries") }
            if present & 4 != 0 { count.endedLocks = try reader.number("ended locks") }
            count.failures = try reader.number("failures")
            count.lastFailureAt = LogTime(milliseconds: try reader.varint())
            for _ in 0..<(try reader.count(ofAtLeast: 1)) {
                count.opens.append(LogTime(milliseconds: try reader.varint()))
            }
            for _ in 0..<(try reader.count(ofAtLeast: 1)) {
                count.checks.append(LogTime(milliseconds: try reader.varint()))
            }
            flows.append(count)
        }
    }
}

/// The guesses that count towards one limit.
private struct Tally {
    var failures = 0
    var unjudged = 0
    var openChecks = 0
    var endedLocks: UInt32 = 0

    mutating func add(_ other: Tally) {
        failures += other.failures
        unjudged += other.unjudged
        openChecks += other.openChecks
        endedLocks = max(endedLocks, other.endedLocks)
    }
}

extension GuessLimit {
    /// A checker that delays wrong PINs reveals them without a verdict, so those entries need a limit too.
    private static let entriesPerFailure = 4

    fileprivate func isStricter(than other: GuessLimit) -> Bool {
        failures > 0 && (other.failures == 0 || failures < other.failures)
    }

    fileprivate func entriesLeft(after tally: Tally) -> Int {
        failures == 0
            ? .max : Self.entriesPerFailure * Int(failures) - tally.failures - tally.unjudged
    }

    fileprivate func lock(_ cause: SubjectLock.Cause, after tally: Tally, lastAt: LogTime)
        -> SubjectLock?
    {
        guard failures > 0,
            tally.failures >= failures || entriesLeft(after: tally) + tally.openChecks <= 0
        else { return nil }
        let isLast = maxLocks > 0 && tally.endedLocks >= maxLocks - 1
        return SubjectLock(
            cause,
            endsAt: lockSeconds > 0 && !isLast ? lastAt.advanced(bySeconds: lockSeconds) : nil
        )
    }
}
