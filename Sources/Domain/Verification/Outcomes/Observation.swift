/// What an entry did to an attempt, for metrics and the audit log; no part of the replicated state.
package struct Observation: Hashable, Sendable {
    package enum Event: Hashable, Sendable {
        /// `provider` is `nil` if the attempt had no call; the time is counted from its open.
        case decided(AttemptState, provider: String?, milliseconds: UInt64)
        case fraudReported
        indirect case disputed(AttemptID, outcome: AttemptState, Dispute)
    }

    package let index: EntryIndex
    package let time: LogTime
    /// When the newest call began, or the open if there was none; `nil` unless the attempt has failed.
    package let callBeganAt: LogTime?
    package let flow: String
    package let event: Event
    package let cause: OutcomeCause?
}

extension StateMachine {
    mutating func observe(_ event: (AttemptRecord) -> Observation.Event, of position: Int) {
        guard observations != nil else { return }
        // Deadlines can pass before their entry is applied.
        let observation = Observation(
            index: deadlinesPassedFor ?? appliedIndex,
            time: time,
            callBeganAt: attempts.read(position) { $0.callBeganAt },
            flow: attempts[position].flow.definition.name,
            event: attempts.read(position, event),
            cause: attempts.read(position, restores.cause(of:))
        )
        observations?.append(observation)
    }
}

extension AttemptRecord {
    /// The outcome of an attempt that has just been decided.
    var decidedEvent: Observation.Event {
        let end = (verdict?.moment ?? opened).time
        return .decided(
            state,
            provider: providerOfOutcome,
            milliseconds: end.milliseconds - opened.time.milliseconds
        )
    }

    /// The time of the first dial, or else of the first callback of the call that began last, or else of the open.
    fileprivate var callBeganAt: LogTime? {
        guard state.isTerminal, state != .verified else { return nil }
        // A second ring goes to those who failed the first, so it fails more often.
        if let dial = dialing?.dials.first { return dial.claim?.time ?? dial.asked.time }
        return startOfLatestCall.map { callbacks[$0].at } ?? opened.time
    }

    /// The position of the first callback of the call that began last.
    private var startOfLatestCall: Int? {
        callbacks.indices.last { position in
            let call = callbacks[position].call
            return callbacks.firstIndex { $0.call == call && $0.showsCall } == position
        }
    }

    /// The provider of the deciding call, or else of the call that began last.
    private var providerOfOutcome: String? {
        let deciding = verdict?.callback
        // A reported outcome may be the only callback that names its call.
        if let named = verifiedCall ?? deciding.flatMap({ callbacks[$0].call }),
            let provider = provider(of: named) ?? deciding.map({ callbacks[$0].provider })
        {
            return provider
        }
        return startOfLatestCall.flatMap { provider(of: callbacks[$0].call) }
    }

    /// An app may report on a platform's call through the JSON API, so the platform comes first.
    private func provider(of call: String?) -> String? {
        var found: String?
        let lines = callbacks.span
        for at in lines.indices where lines.read(at, { $0.call == call && $0.showsCall }) {
            found = lines[at].provider
            if found != Callback.ownProvider { break }
        }
        return found
    }
}

extension CallbackRecord {
    /// Whether it comes from a call that the attempt served; digits without a call were typed elsewhere.
    fileprivate var showsCall: Bool {
        event.isOfCall && (call != nil || event != .digits) && reply != .turnedAway
            && disposition != .mismatched
    }
}
