package import HTTP
package import Providers
package import Verification

/// An authentic request of a voice platform.
///
/// It is a class, so that reading it does not copy the callback.
package final class PlatformCallback {
    package let provider: any Provider
    package let received: NormalizedCallback
    private let keys: AttemptKeys

    package init(_ received: NormalizedCallback, from provider: any Provider, keys: AttemptKeys) {
        (self.received, self.provider, self.keys) = (received, provider, keys)
    }

    /// The response that acknowledges it without a decision, if that is enough.
    package var acknowledgement: Response? { provider.acknowledgement(of: received) }

    /// `hasChecker` says that this node's configuration has one; `checkers` are those that it can ask, or `nil` for all.
    package func incoming(
        for attempt: AttemptID,
        origin: Origin,
        hasChecker: Bool,
        checkers: [String]? = nil
    )
        -> IncomingCallback
    {
        let digits = received.digits?.bytes
        let digest = digits.map { keys.digest($0, of: attempt) } ?? received.digitsDigest
        var callback = received.callback(
            of: attempt,
            provider: provider.name,
            digits: digest,
            origin: origin
        )
        keys.compareWithDraw(&callback)
        return IncomingCallback(
            callback,
            from: received.wantsDocument ? .liveCall : .notification,
            maxHold: provider.traits.maxHold,
            digits: digits,
            hint: received.isPIN ? .marked : hasChecker ? .hasChecker : .none,
            checkers: checkers,
            followsSilence: received.event == .poll && received.pollNumber > 0
        )
    }

    /// Whether it has digits, and does not say for which attempt of its call they were entered.
    package var hasUnaddressedDigits: Bool {
        (received.wasSentToFixedURL || received.hidesFailedURL) && received.digits != nil
    }

    /// Whether its digits name no attempt, and may have been entered for another one of its call.
    package func hasAmbiguousDigits(for attempt: AttemptID, in machine: borrowing StateMachine)
        -> Bool
    {
        guard hasUnaddressedDigits, let digits = received.digits?.bytes else { return false }
        let entry = UnaddressedEntry(digits, from: received.call) { [keys] in
            keys.digest(digits, of: $0)
        }
        return entry.mayBelong(toAnotherThan: attempt, in: machine)
    }

    /// For a request to an attempt's fallback URL: the attempt that the failed URL serves, as far as this node knows.
    package func failedAttempt(at named: AttemptID, in machine: borrowing StateMachine)
        -> AttemptID?
    {
        if received.hidesFailedURL { return successor(of: named, in: machine) }
        guard received.wasSentToFixedURL, received.mayChangeAttempt,
            !machine.isUnloaded(.call(received.call))
        else { return received.failedAttempt }
        return machine.attemptIDs(ofCall: received.call).first
    }

    /// The attempt whose open has taken the call from one that has ended.
    private func successor(of named: AttemptID, in machine: borrowing StateMachine) -> AttemptID? {
        guard !machine.isUnloaded(.call(received.call)),
            let newest = machine.attemptIDs(ofCall: received.call).first,
            !machine.isUnloaded(.attempt(named)), !machine.isUnloaded(.attempt(newest)),
            let ended = machine.attempt(named), ended.state.isTerminal,
            let next = machine.attempt(newest)
        else { return nil }
        return ended.openedAt < next.openedAt ? newest : nil
    }

    /// The same request, asking only for the call's current step.
    package var asPoll: PlatformCallback {
        var poll = received
        poll.event = .poll
        return PlatformCallback(poll, from: provider, keys: keys)
    }

    package func dialogue(
        in flow: FlowDefinition,
        variables: [Variable],
        declaredMoney: Set<String>? = nil
    ) -> Dialogue {
        Dialogue(
            provider,
            received,
            flow: flow,
            variables: variables,
            declaredMoney: declaredMoney,
            keys: keys
        )
    }
}
