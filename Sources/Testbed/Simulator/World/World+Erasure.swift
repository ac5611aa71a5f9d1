internal import Raft
internal import Replica
internal import Requests
internal import Verification

/// The operator who erases subjects and attempts.
struct ErasureOperator {
    /// The contexts of requests follow it.
    static let context: UInt64 = 1 << 58

    var random: SeededRandom
    var lastContext = context

    init(seed: UInt64) { random = SeededRandom(seed: seed, stream: "erasures") }
}

/// An erasure that waits in a node.
struct ErasureRequest {
    enum Wait {
        case query(QueryHandler)
        case commit(RequestID)
    }

    let person: UpkeepPlan.Person
    /// What was acknowledged anywhere when it began.
    let acknowledged: UInt64
    var wait: Wait?
    /// `nil` until the subject's attempts are read, and during the last command.
    var batches: SubjectErasure?
    var isOfSubject = true
}

/// Erases in the same steps as the server's routes; requests overlap, are repeated, and break off.
extension World {
    func scheduleErasures() {
        guard let upkeep = plan.upkeep else { return }
        for (number, person) in upkeep.people.enumerated() {
            for attempt in person.attempts.suffix(5) {
                let at = attempt.opensAt + erasures.random.below(40 * WorldPlan.second)
                let single = erasures.random.chance(percent: 50) ? attempt.id : nil
                for _ in 0..<erasures.random.pick([0, 1, 1, 2]) {
                    let delay = erasures.random.below(300 * WorldPlan.millisecond)
                    queue.schedule(.erase(person: number, single), at: at + delay)
                }
            }
            queue.schedule(.erase(person: number, nil), at: plan.chaosEnds + plan.patience)
        }
    }

    func erase(_ person: Int, _ single: AttemptID?) {
        let host = erasures.random.pick(members)
        guard let person = plan.upkeep?.people[person], let process = host.process, !host.isPaused,
            !process.replica.isBelowFloor
        else { return }
        if isHealing { confirmDate(at: process) }
        var request = ErasureRequest(person: person, acknowledged: UInt64(oracle.acknowledgedIndex))
        guard let single else { return run(SubjectErasure.query(person.subject), request, process) }
        request.isOfSubject = false
        commit(Erasure([single], request: origin(at: host).request), request, process)
    }

    /// Does what `verdict clock confirm` does, if the log's removal waits after a leap to the true date.
    ///
    /// The nodes confirm such a date themselves only after hours, which no run lasts.
    private func confirmDate(at process: Process) {
        let (calendar, time) = (process.replica.machine.calendar, process.replica.machine.time)
        guard process.replica.isServing, calendar.retentionDelay(at: time) > 0 else { return }
        let host = host(of: process)
        let date = LogTime(milliseconds: host.wall(at: now).milliseconds)
        let command = Command.clock(.confirm(date, request: origin(at: host).request))
        erasures.lastContext += 1
        let context = erasures.lastContext
        guard
            case .taken(let id) = process.replica.submit(
                command,
                context: context,
                at: instant(of: process)
            )
        else { return }
        checker.submitted(command, as: id)
    }

    /// The replica reports on an erasure that waits.
    func resumeErasure(_ context: UInt64, _ event: RequestHandler.Event, _ process: Process) {
        let host = host(of: process)
        guard var request = process.erasures.removeValue(forKey: context), !host.isCorrupt
        else { return }
        switch (request.wait, event) {
        case (.query(var handler), _):
            let reply = handler.resume(event, &process.replica, at: instant(of: process))
            request.wait = .query(handler)
            advance(request, reply, context, process)
        case (.commit(let id), .completed(.applied(let applied))):
            var sent = Request(attempt: 0, post: 0, tries: 0, node: host.number, secret: 0)
            sent.id = id
            oracle.compare(applied, sent, checker: &checker, at: now)
            guard case .erased(let count) = applied, request.isOfSubject else { return }
            statistics.erased += UInt64(count)
            request.batches?.erased(count)
            guard request.batches != nil else { return checkErased(request) }
            if erasures.random.chance(percent: 90) { nextBatch(request, process) }
        default: break
        }
    }

    private func run(_ query: Query, _ request: ErasureRequest, _ process: Process) {
        erasures.lastContext += 1
        var request = request
        var handler = QueryHandler(
            query,
            context: erasures.lastContext,
            isCurrent: request.batches != nil
        )
        let reply = handler.start(&process.replica, at: instant(of: process))
        request.wait = .query(handler)
        advance(request, reply, erasures.lastContext, process)
    }

    private func advance(
        _ request: ErasureRequest,
        _ reply: QueryReply?,
        _ context: UInt64,
        _ process: Process
    ) {
        var request = request
        switch reply {
        case nil: wait(request, context, process)
        case .attempts(let views, _):
            request.batches = SubjectErasure(views)
            if request.batches != nil { nextBatch(request, process) }
        case .subject(let view):
            let subject = view.newestAttempt.map { _ in request.person.subject }
            guard subject != nil || request.batches?.count == 0 else { return checkErased(request) }
            request.batches = nil
            let id = origin(at: host(of: process)).request
            commit(Erasure([], subject: subject, request: id), request, process)
        default: break
        }
    }

    private func nextBatch(_ request: ErasureRequest, _ process: Process) {
        var request = request
        if let batch = request.batches?.next(
            as: origin(at: host(of: process)).request
        ) {
            return commit(batch, request, process)
        }
        run(.subject(request.person.subject, at: process.replica.machine.time), request, process)
    }

    private func commit(_ erasure: Erasure, _ request: ErasureRequest, _ process: Process) {
        erasures.lastContext += 1
        let (command, context) = (Command.erase(erasure), erasures.lastContext)
        guard process.replica.isServing,
            case .taken(let id) = process.replica.submit(
                command,
                context: context,
                at: instant(of: process)
            )
        else { return }
        checker.submitted(command, as: id)
        var request = request
        request.wait = .commit(id)
        wait(request, context, process)
    }

    private func wait(_ request: ErasureRequest, _ context: UInt64, _ process: Process) {
        process.erasures[context] = request
        wake(host(of: process).number, after: plan.turnDelay)
    }

    /// The operator is told that a subject is erased.
    private func checkErased(_ request: ErasureRequest) {
        let attempts = request.person.attempts.compactMap { checker.model.attempts[$0.id] }
        // Retention breaks the chain, and soon takes what lies behind the break.
        guard
            attempts.allSatisfy({ $0.decidedAt >= checker.model.kept.marks.details }),
            !hosts.contains(where: \.isCorrupt),
            let left = attempts.first(where: {
                $0.openIndex <= request.acknowledged && $0.erasedIndex == .max
            })
        else { return }
        checker.fail("erasure", "\(left.open.attempt) is left of \(left.open.subject)", at: now)
    }

    /// In the end no file holds a subject that was erased long enough ago.
    func checkErasedBytes() {
        guard let upkeep = plan.upkeep, let healedAt, let end = checker.committed.last?.time
        else { return }
        // Log time may be ahead of the clocks, and stands still then.
        let healed = end - min(end, (now - healedAt) / WorldPlan.millisecond)
        guard checker.committed.contains(where: { $0.time + 1000 < end && $0.time > healed })
        else { return }
        let logSeconds = plan.keepsLog ? upkeep.logSeconds : 0
        let seconds =
            max((logSeconds ?? 0) + 2 * upkeep.segmentSeconds, upkeep.erasureSeconds)
            + 3 * UInt64(upkeep.upkeepSeconds)
        let hasPassedRetention = checker.model.kept.marks.details > checker.committed[0].time
        for person in upkeep.people {
            guard let erasedAt = timeOfErasure(of: person) else { continue }
            for host in members {
                guard let left = host.process?.replica.stateFiles else { continue }
                // One data file is rewritten per second. Retention goes first, and rewrites a file
                // twice more: to drop its details, and to forget it.
                let competes = left.oldestUnerased != nil && hasPassedRetention
                let rewrites = max(left.count, host.dataFilesWhenHealed) * (competes ? 3 : 1)
                guard max(erasedAt, healed) + 1000 * (seconds + UInt64(rewrites)) < end else {
                    continue
                }
                statistics.searchedDisks += 1
                let file = host.disk.files(holding: Array(person.subject.utf8)).first {
                    // Files that were set aside stay until an operator removes them.
                    !$0.name.hasPrefix("damaged-") && (logSeconds != nil || !$0.isOfLog)
                }
                guard let file else { continue }
                let what = "n\(host.number + 1) still has \(person.subject) in \(file.name)"
                return checker.fail("erasure", what, at: now)
            }
        }
    }

    /// The log time of the last entry that erases or names a person, if all is erased.
    private func timeOfErasure(of person: UpkeepPlan.Person) -> UInt64? {
        let indexes = person.attempts.compactMap { checker.model.attempts[$0.id]?.erasedIndex }
        guard let last = indexes.max(), last != .max,
            let subject = checker.model.subjects[person.subject]?.last, subject.isErased
        else { return nil }
        let erased = checker.committed[(Int(max(last, subject.index)) - 1)...]
        let name = Array(person.subject.utf8)
        let named = erased.last { checker.book[$0.id]?.entry.payload.holds(name) == true }
        return (named ?? erased.first)?.time
    }
}
