/// A callback, authenticated and normalised; what a platform reported, free of secrets.
package struct Callback: Hashable, Sendable {
    package var attempt: AttemptID
    package var key: CallbackKey
    /// `verdict` for Verdict's own form, else the platform's name.
    package var provider: String
    package var call: String?
    package var event: EventKind
    package var sequence: UInt64?
    /// HMAC-SHA-256 of the attempt and the digits keyed in; never the digits.
    package var digits: [UInt8]?
    package var status: EndStatus?
    package var outcome: ClaimedOutcome?
    /// Such as `voice`, `app`, `sms`.
    package var channel: String
    package var occurredAt: WallTime?
    package var origin: Origin
    /// Noted by a node that acknowledged the callback before it stood in the log: the attempt that it is of was not
    /// decided before this log time.
    ///
    /// Once everything decided by then is forgotten, the ID may be another attempt's. `nil` where it never can be.
    package var notDecidedBefore: LogTime?
    /// The cluster's level as the receiving node knew it; the fields below need level 2.
    package var level = FeatureLevel.one
    package var shape: DigitsShape?
    package var answeredBy: AnsweredBy?
    /// The platform sent the call here because a URL that is not Verdict's failed.
    package var isFallback = false
    /// The flow that the sender was authorized for, if it is limited to flows.
    ///
    /// The receiving node may be so far behind that the ID now names an attempt of another flow.
    package var requiredFlow: String?
    /// The origin of the URLs in the response, for a platform that needs absolute ones; a retry gets the same.
    ///
    /// At level 3, a space and the origin of their fallback URLs may follow.
    package var publicOrigin: String?
    /// The sender only gets an acknowledgement, so no caller hears the answer; needs level 3.
    package var isNotification = false
    /// The dial whose URL the platform has called; needs level 3.
    package var dial: UInt8?
    /// Stands for `digits` in a flow with a checker; needs level 3.
    package var entry: DigitsEntry?
    package var draw = DrawMatch()
    package var terminator = Terminator.given
    /// The digits are only fraud keys, and cannot be a code; needs level 6.
    package var repeatsFraudKey = false
    /// Why the check of `entry` has failed; it quotes nothing of the response, and needs level 5.
    package var checkError = ""
    /// The platform's account that the sender's secret is tied to, if any; needs level 7.
    package var account: String?
    /// Only beside the outcome `rejected`; needs level 11.
    package var reason: RejectionReason?

    /// The provider of callbacks in Verdict's own form.
    package static let ownProvider = "verdict"
    package var isFromPlatform: Bool { provider != Callback.ownProvider }

    package init(
        attempt: AttemptID,
        key: CallbackKey,
        provider: String,
        call: String? = nil,
        event: EventKind,
        sequence: UInt64? = nil,
        digits: [UInt8]? = nil,
        status: EndStatus? = nil,
        outcome: ClaimedOutcome? = nil,
        channel: String = "voice",
        occurredAt: WallTime? = nil,
        origin: Origin
    ) {
        self.attempt = attempt
        self.key = key
        self.provider = provider
        self.event = event
        self.channel = channel
        self.origin = origin
        self.call = call
        self.sequence = sequence
        self.digits = digits
        self.status = status
        self.outcome = outcome
        self.occurredAt = occurredAt
    }

    /// A callback of the voice channel that says nothing but its event.
    package init(
        _ key: CallbackKey,
        _ event: EventKind,
        of attempt: AttemptID,
        from provider: String,
        _ origin: Origin
    ) {
        self.init(attempt: attempt, key: key, provider: provider, event: event, origin: origin)
    }
}
