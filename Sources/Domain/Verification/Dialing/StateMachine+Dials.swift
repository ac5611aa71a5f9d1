/// Applies dial commands, and keeps the limits on calls.
extension StateMachine {
    package var hasPendingDials: Bool { !dialQueue.positions.isEmpty }

    package var pendingDialCount: Int { dialQueue.positions.count }

    package func pendingDial(of attempt: AttemptID) -> PendingDial? {
        position(of: attempt).flatMap { attempts.read($0) { $0.pendingDial } }
    }

    /// In the order in which they were asked for.
    package var pendingDials: [PendingDial] {
        dialQueue.positions.compactMap { attempts[$0].pendingDial }.sorted {
            $0.askedAt < $1.askedAt
        }
    }

    /// The dial that a client has asked for under a key.
    package func dial(of attempt: AttemptID, key: String) -> UInt8? {
        look(attempt) { $0.dialing?.dials.first { $0.key == key }?.number } ?? nil
    }

    /// Far cheaper than a look at the record.
    package func hasLoadedDials(_ attempt: AttemptID) -> Bool {
        position(of: attempt).map { attempts.read($0) { $0.dialing != nil } } ?? false
    }

    package func isFromOtherAccount(_ callback: Callback) -> Bool {
        look(callback.attempt) { $0.isFromOtherAccount(callback) } ?? false
    }

    /// `nil` unless the attempt's details are in memory.
    package func result(ofDial number: UInt8, of attempt: AttemptID) -> CallResult? {
        guard let position = position(of: attempt) else { return nil }
        return attempts.read(position) { record in
            record.dialing?.dials.first { $0.number == number }.map {
                DialledCall($0, in: record.callbacks).result(in: record.flow.definition, at: time)
            }
        }
    }

    /// Call it after any change of an attempt that may have dials.
    mutating func trackDial(of position: Int) {
        guard let dial = attempts[position].dialing?.newest,
            dialQueue.update(dial, of: attempts[position].flow.definition.name, at: position)
        else { return }
        dialChanges.note(attempts[position].id)
    }

    /// A callback may have shown the newest dial to be placed before its carrier did.
    mutating func noteCallback(at position: Int, afterDial status: Dial.Status?) {
        guard attempts[position].dialing?.newest.status != status,
            let dial = attempts[position].dialing?.newest
        else { return }
        if dial.status == .placed { dialLedger.record(dial, at: time) }
        trackDial(of: position)
    }

    mutating func apply(_ command: DialCommand, at moment: Moment) -> Applied {
        guard let position = find(command.attempt) else { return .refused(.unknownAttempt) }
        willChange(position)
        let (state, deadline) = attempts.read(position) { ($0.state, $0.deadline) }
        var applied = Applied.noted
        switch command.action {
        case .again(let key, let flow, let terms):
            guard flow == attempts[position].flow.definition.name else {
                return .refused(.unknownAttempt)
            }
            if let known = dial(of: command.attempt, key: key) {
                return .dialled(isNew: false, dial: known)
            }
            if let refusal = admitRedial(of: position, terms) { return .refused(refusal) }
            attempts[position].redial(key: key, terms, by: command.origin, at: moment)
            measure(position)
            applied = .dialled(isNew: true, dial: attempts[position].dialing?.newest.number ?? 0)
        case .claim(let dial, _, _) where state == .open && lock(ofAttemptAt: position) != nil:
            _ = attempts[position].finish(
                dial,
                claim: nil,
                .refused(triesNext: false),
                detail: Dial.lockedDetail,
                at: moment
            )
        case .claim(let dial, let carrier, let account):
            let claim = Dial.Claim(
                request: command.origin.request,
                carrier: carrier,
                time: moment.time,
                account: account
            )
            attempts[position].claim(dial, with: claim)
        case .finish(let dial, let claim, let result, let detail):
            let newCall = newCall(result.call, of: position)
            if let dial = attempts[position].finish(
                dial,
                claim: claim,
                result,
                detail: detail,
                at: moment
            ) {
                dialLedger.record(dial, at: moment.time)
            }
            indexIfNamed(newCall, of: position)
        }
        if attempts[position].state != state { noteDecision(of: position) }
        let newDeadline = attempts.read(position) { $0.deadline }
        if newDeadline != deadline { deadlines.set(newDeadline, of: position) }
        trackDial(of: position)
        foldAttempt(at: position)
        return applied
    }

    /// Counts the call, unless it is refused.
    private mutating func admitRedial(of position: Int, _ terms: DialTerms) -> Refusal? {
        if let conflict = attempts[position].redialConflict(at: time) {
            return .dialConflict(conflict)
        }
        guard let dialing = attempts[position].dialing, dialing.dials.count < Dialing.maxDials
        else {
            return .tooManyCalls(limit: Dialing.maxDials)
        }
        if let lock = lock(ofAttemptAt: position) { return .subjectLocked(lock) }
        let (flow, expiry) = attempts.read(position) { ($0.flow.definition.name, $0.expiresAt) }
        if let refusal = refusal(ofCallTo: dialing.destination, terms)
            ?? dialQueue.refusal(of: terms, in: flow, expiringAt: expiry, at: time)
        {
            return refusal
        }
        countCall(to: dialing.destination, terms)
        return nil
    }

    mutating func refusal(ofCallTo destination: Destination, _ terms: DialTerms) -> Refusal? {
        let window = terms.callsPerNumber
        let times = recentCalls(to: destination, within: window).times
        if times.count >= window.count {
            let oldest = times.suffix(Int(window.count)).first ?? time
            return .dialLimit(.perNumber(window), until: oldest.advanced(bySeconds: window.seconds))
        }
        return dialLedger.endOfLimit(terms.callsPerHour, at: time).map {
            .dialLimit(.perHour(terms.callsPerHour), until: $0)
        }
    }

    /// Until when a number gets no further call, as of a time that may be ahead of the log's; its record must be loaded.
    package func endOfCallLimit(
        for destination: Destination,
        _ window: FlowLimits.Window,
        at time: LogTime
    ) -> LogTime? {
        let calls = recentCalls(to: destination, within: window).times
        return window.fullUntil(window.recent(calls, at: time), at: time)
    }

    mutating func countCall(to destination: Destination, _ terms: DialTerms) {
        var record = recentCalls(to: destination, within: terms.callsPerNumber)
        record.times.append(time)
        putIndex(
            .number(destination.digest),
            time: time.advanced(bySeconds: terms.callsPerNumber.seconds),
            record.encode
        )
        dialLedger.countCall(at: time)
    }

    private func recentCalls(to destination: Destination, within window: FlowLimits.Window)
        -> NumberRecord
    {
        guard let value = indexValue(.number(destination.digest)) else { return NumberRecord() }
        var record = decodeChecked(value, NumberRecord.init(from:))
        record.times.removeAll { $0.advanced(bySeconds: window.seconds) <= time }
        return record
    }

    /// The index records that a command about a dial may touch, besides those of an open.
    func unloadedIndex(forDial payload: [UInt8], into places: inout [RecordPlace]) {
        var destination: Destination?
        switch try? Command(decoding: payload) {
        case .open(let open): destination = open.dial?.destination
        case .dial(let command):
            if case .finish(_, _, let result, _) = command.action {
                guard let call = result.call else { return }
                return unloaded(indexRecord: hash(IndexKey.call(call)), into: &places)
            }
            guard let position = position(of: command.attempt), attempts[position].state == .open
            else { return }
            if case .again = command.action {
                destination = attempts[position].dialing?.destination
            }
            unloaded(indexRecord: hash(IndexKey.subject(attempts[position].subject)), into: &places)
        default: return
        }
        if let destination {
            unloaded(indexRecord: hash(IndexKey.number(destination.digest)), into: &places)
        }
    }
}

extension DialResult {
    fileprivate var call: String? { if case .placed(let call) = self { call } else { nil } }
}
