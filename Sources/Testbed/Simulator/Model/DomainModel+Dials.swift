internal import Verification

/// The rules for the calls that Verdict places, and their limits.
extension DomainModel {
    struct PlacedDial {
        let terms: DialTerms
        let askedIndex: UInt64
        let askedAt: UInt64
        var key: String?
        var isFailover = false
        var claim: (request: RequestID, carrier: String, time: UInt64)?
        var status = Dial.Status.pending
        var call: String?
    }

    /// Why the limits refuse another call, if they do.
    func refusal(ofCallTo number: Destination, _ terms: DialTerms, at time: UInt64) -> Refusal? {
        let span = UInt64(terms.callsPerNumber.seconds) * 1000
        let own = askedCalls.filter { $0.number == number.digest && $0.time + span > time }
        if own.count >= terms.callsPerNumber.count {
            let end = own[own.count - Int(terms.callsPerNumber.count)].time + span
            return .dialLimit(.perNumber(terms.callsPerNumber), until: LogTime(milliseconds: end))
        }
        // A call counts from the start of its second.
        let ends = askedCalls.map { ($0.time / 1000 + 3601) * 1000 }.filter { $0 > time }
        guard ends.count >= terms.callsPerHour else { return nil }
        let end = ends[ends.count - Int(terms.callsPerHour)]
        return .dialLimit(.perHour(terms.callsPerHour), until: LogTime(milliseconds: end))
    }

    /// Plays the flows' turns until it is the new dial's.
    func queueRefusal(of attempt: Attempt, _ terms: DialTerms, at time: UInt64) -> Refusal? {
        guard let queue = terms.queue else { return nil }
        var waiting = open.compactMap { attempts[$0] }.filter {
            $0.state == .open && $0.dials.last?.status == .pending && $0.dials.last?.claim == nil
                && $0.dials.last?.terms.queue?.carrier == queue.carrier
        }.map(\.flow.name)
        var turns: UInt64 = 0
        for _ in 0...waiting.count(where: { $0 == attempt.flow.name }) {
            for flow in Set(waiting).sorted() {
                waiting.remove(at: waiting.firstIndex(of: flow) ?? 0)
                turns += 1
            }
        }
        let left = attempt.expiresAt - time
        let useful = left >= 21_000 ? left - 16_000 : left >= 10_000 ? 5000 : left / 2
        let allowed = min(useful, UInt64(queue.maxWaitSeconds) * 1000)
        let wait = turns * 1000 / UInt64(queue.callsPerSecond)
        guard turns > 0, wait >= allowed else { return nil }
        return .dialLimit(
            .queue(carrier: queue.carrier, seconds: UInt32(allowed / 1000)),
            until: LogTime(milliseconds: time + wait - allowed + 1000)
        )
    }

    /// Applies a command to its attempt, which is not forgotten.
    mutating func apply(
        _ command: DialCommand,
        to attempt: inout Attempt,
        _ index: UInt64,
        _ time: UInt64
    ) -> Expectation {
        let isCompact = kept.isCompact(attempt)
        switch command.action {
        case .again(let key, _, let terms):
            if !isCompact, let known = attempt.dials.firstIndex(where: { $0.key == key }) {
                return .dialled(isNew: false, dial: UInt8(known + 1))
            }
            if let conflict = attempt.dialConflict(at: time) {
                return .refused(.dialConflict(conflict))
            }
            guard let number = attempt.open.dial?.destination else { return .noted }
            if let refusal = refusal(ofCallTo: number, terms, at: time)
                ?? queueRefusal(of: attempt, terms, at: time)
            {
                return .refused(refusal)
            }
            askedCalls.append((number.digest, time))
            attempt.dials.append(.init(terms: terms, askedIndex: index, askedAt: time, key: key))
            (attempt.servedCall, attempt.graceEnds) = (nil, nil)
            return .dialled(isNew: true, dial: UInt8(attempt.dials.count))
        case .claim(let dial, let carrier, _):
            attempt.claim(dial, (command.origin.request, carrier, time))
        case .finish(let dial, let claim, let result, _):
            if !isCompact { attempt.finish(dial, claim, result, index, time) }
        }
        return .noted
    }
}

extension DomainModel.Attempt {
    private var servedProgress: DomainModel.Call? {
        calls.first { $0.id != nil && $0.id == servedCall }
    }

    /// The dial whose call is served.
    private var servedDial: Int? {
        servedCall == nil ? newestPossibleDial : dials.lastIndex { $0.call == servedCall }
    }

    private var newestPossibleDial: Int? {
        dials.lastIndex { $0.status == .pending || $0.status == .placed }
    }

    /// The entry that has the first answer of a call.
    func pickUp(of call: String?) -> UInt64? {
        reports(of: call).first { $0.callback.event == .answered }?.answer.index.number
    }

    /// The first report of a simulated call is its answer or its end.
    func reports(of call: String?) -> [DomainModel.Line] {
        lines.filter { call != nil && $0.callback.call == call }
    }

    /// When a dial's call has ended, or is presumed to.
    private func end(of dial: DomainModel.PlacedDial) -> (time: UInt64, mayBeLive: Bool) {
        let reports = reports(of: dial.call)
        if let last = reports.first(where: {
            $0.callback.event == .ended || $0.answer.prompt == .otherCall
        }) {
            return (last.time, false)
        }
        if let newest = reports.last {
            return (newest.time + 4 * (15 + UInt64(flow.call?.timeoutSeconds ?? 0)) * 1000, true)
        }
        let ringing =
            dial.status == .refused
            ? 0 : UInt64(dial.terms.ringSeconds) + 35
        return ((dial.claim?.time ?? dial.askedAt) + ringing * 1000, false)
    }

    /// When it ends for want of a call.
    var dialDeadline: UInt64? {
        guard let dial = dials.last else { return nil }
        if dial.claim != nil || dial.status == .refused || servedCall != nil {
            let ends = dials[(servedDial ?? 0)...].map(end)
            guard !ends.contains(where: \.mayBeLive) else { return nil }
            return ends.map { $0.time + UInt64(flow.graceSeconds) * 1000 }.max()
        }
        return dial.askedAt + 120_000
    }

    fileprivate func dialConflict(at time: UInt64) -> DialConflict? {
        guard state == .open else { return .decided }
        return switch dials.last?.status {
        case nil: .notDialled
        case .pending: .pending
        case .placed, .refused, .unknown:
            servedDial.flatMap { time < end(of: dials[$0]).time ? .live : nil }
        }
    }

    fileprivate mutating func claim(
        _ number: UInt8,
        _ claim: (request: RequestID, carrier: String, time: UInt64)
    ) {
        guard dials.count == number, dials.last?.status == .pending, dials.last?.claim == nil
        else { return }
        dials[dials.count - 1].claim = claim
    }

    fileprivate mutating func finish(
        _ number: UInt8,
        _ claim: RequestID?,
        _ result: DialResult,
        _ index: UInt64,
        _ time: UInt64
    ) {
        let at = Int(number) - 1
        guard dials.indices.contains(at), dials[at].claim?.request == claim else { return }
        switch (dials[at].status, result) {
        case (.pending, .placed(let call)), (.unknown, .placed(let call)): place(at, as: call)
        case (.pending, .unknown): dials[at].status = .unknown
        case (.pending, .notSent): dials[at].claim = nil
        case (.pending, .refused(triesNext: true)):
            dials[at].status = .refused
            dials.append(
                .init(terms: dials[at].terms, askedIndex: index, askedAt: time, isFailover: true)
            )
        case (.pending, .refused):
            dials[at].status = .refused
            if dials.allSatisfy({ $0.status == .refused }) {
                decide(.unreachable, index, time)
            }
        case (.unknown, .refused) where claim != nil: dials[at].status = .refused
        default: break
        }
        chooseServedCall()
    }

    /// A callback proves its dial's call; no simulated carrier places two calls for one request.
    mutating func identifyCall(by callback: Callback) {
        guard let at = callback.dial.map({ Int($0) - 1 }), dials.indices.contains(at) else {
            return
        }
        place(at, as: callback.call)
        chooseServedCall()
    }

    private mutating func place(_ at: Int, as call: String?) {
        (dials[at].status, dials[at].call) = (.placed, call)
    }

    private mutating func chooseServedCall() {
        if servedProgress?.rank == 3,
            pickUp(of: servedCall) ?? 0 > dials.last?.askedIndex ?? 0
        {
            return
        }
        let call =
            newestPossibleDial.flatMap { dials[$0].call }
        if state == .open, call != servedCall { (servedCall, graceEnds) = (call, nil) }
    }

    /// Call it once the attempt is decided.
    mutating func settleDials() {
        guard let dial = dials.last else { return }
        if dial.status == .pending {
            dials[dials.count - 1].status = dial.claim == nil ? .refused : .unknown
        }
        guard state == .unreachable, graceEnds == nil else { return }
        let isSilent = reports(of: dial.call).isEmpty
        dialFailure = dials.last?.status == .refused ? .notPlaced : isSilent ? .noCallback : nil
    }
}
