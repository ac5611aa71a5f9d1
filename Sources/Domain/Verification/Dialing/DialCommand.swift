/// A phone number as the log holds it.
package struct Destination: Hashable, Sendable {
    /// Keyed, and the same in every attempt, so that calls to one number can be counted.
    package let digest: [UInt8]
    /// Encrypted under a key that is derived from the attempt and its salt.
    package let sealed: [UInt8]
    /// The country's, for summaries; 0 below level 5.
    package let callingCode: UInt16

    package init(digest: [UInt8], sealed: [UInt8], callingCode: UInt16 = 0) {
        (self.digest, self.sealed, self.callingCode) = (digest, sealed, callingCode)
    }
}

/// What the receiving node adds to a request for a call, so that all replicas apply the same limits.
package struct DialTerms: Hashable, Sendable {
    package var ringSeconds: UInt8
    package var callsPerNumber: FlowLimits.Window
    package var callsPerHour: UInt32
    /// A restored cluster has another one, and cannot know whether the dial was sent after its backup.
    package var feedOrigin: UInt64
    /// Needs an attempt of level 7.
    package var queue: DialQueue.Terms?

    package init(
        ringSeconds: UInt8,
        callsPerNumber: FlowLimits.Window,
        callsPerHour: UInt32,
        feedOrigin: UInt64
    ) {
        (self.ringSeconds, self.callsPerNumber) = (ringSeconds, callsPerNumber)
        (self.callsPerHour, self.feedOrigin) = (callsPerHour, feedOrigin)
    }
}

/// The call that an open asks for.
package struct FirstDial: Hashable, Sendable {
    package var destination: Destination
    package var terms: DialTerms

    package init(to destination: Destination, _ terms: DialTerms) {
        (self.destination, self.terms) = (destination, terms)
    }
}

/// How a request to a carrier has ended.
package enum DialResult: Hashable, Sendable {
    /// Some carriers do not name the call.
    case placed(call: String?)
    /// There certainly is no call. With `triesNext`, a dial for the next carrier follows.
    case refused(triesNext: Bool)
    /// There may be a call.
    case unknown
    /// The claim has certainly led to no call, and the dial may be claimed again.
    case notSent
}

/// A step in the life of an attempt's dials, after its open.
package struct DialCommand: Hashable, Sendable {
    package enum Action: Hashable, Sendable {
        /// A client asks for another call; `key` makes that idempotent. `flow` is the one that it was authorized for.
        case again(key: String, flow: String, DialTerms)
        /// The first claim of a dial wins, and only its sender may send the request.
        case claim(dial: UInt8, carrier: String, account: Dial.Account? = nil)
        /// `claim` is the one that the sender knows of; `detail` has no number and no credential.
        case finish(dial: UInt8, claim: RequestID?, DialResult, detail: String)
    }

    package var attempt: AttemptID
    package var action: Action
    package var origin: Origin

    package init(_ action: Action, of attempt: AttemptID, origin: Origin) {
        (self.attempt, self.action, self.origin) = (attempt, action, origin)
    }

    var level: FeatureLevel {
        switch action {
        case .again(_, _, let terms) where terms.queue != nil: .seven
        case .claim(_, _, account: .some): .seven
        default: .three
        }
    }
}

extension DialCommand.Action {
    /// Another call, on the terms that the attempt's record can store; `nil` if it can store no dials.
    ///
    /// A replica that kept more in memory would differ from one that has restarted.
    package static func again(key: String, _ terms: DialTerms, in flow: FlowDefinition) -> Self? {
        guard flow.rules.placesCalls else { return nil }
        var stored = terms
        if !flow.rules.limitsDialQueue { stored.queue = nil }
        return .again(key: key, flow: flow.name, stored)
    }

    /// A claim, with the account only if the attempt's record can store it.
    package static func claim(_ pending: PendingDial, carrier: String, account: Dial.Account?)
        -> Self
    {
        .claim(
            dial: pending.dial.number,
            carrier: carrier,
            account: pending.rules.bindsCallsToAccounts ? account : nil
        )
    }
}

/// The limit that has refused a call.
package enum DialLimit: Hashable, Sendable {
    case perNumber(FlowLimits.Window)
    case perHour(UInt32)
    /// Its turn would not come within that many seconds.
    case queue(carrier: String, seconds: UInt32)
}

/// Why an attempt cannot be called again.
package enum DialConflict: Hashable, Sendable {
    case notDialled, decided, pending, live
    /// No call could verify it any more.
    case exhausted
}

/// Why an attempt's dials have left it unreachable.
package enum DialFailure: UInt8, Hashable, Sendable {
    /// No carrier took the call.
    case notPlaced = 1
    /// A carrier took it, or may have, and nothing was heard of it; needs level 4.
    case noCallback = 2

    /// The outcome's `reason`.
    package var name: String { self == .notPlaced ? "not_placed" : "no_callback" }
}
