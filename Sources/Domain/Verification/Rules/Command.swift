internal import Digest
internal import Text

/// What an entry of the log asks of the state machine.
///
/// Large cases are indirect, here and in the results, so that passing one on copies a pointer.
package enum Command: Hashable, Sendable {
    indirect case open(OpenAttempt)
    indirect case callback(Callback)
    /// A flow's definition, named by its digest; the same again changes nothing.
    indirect case defineFlow(FlowDefinition)
    /// Repeats that nodes answered from their own state, counted there and reported in batches.
    case repeats(RepeatBatch)
    /// Carries nothing but its time, so that deadlines pass when there is no traffic.
    case tick
    /// How long attempts are kept from now on.
    case settings(RetentionSettings)
    /// Lets a data directory stand for a node; moves nothing in this state machine.
    case readmit(Readmission)
    /// What most replicas had come to at an earlier entry, for each to compare with its own; and the
    /// next mark. `nil` if there is nothing to compare yet.
    case checkDigest(DigestMark?)
    /// Gives the feed its origin, unless it has one.
    case feedOrigin(UInt64)
    case unlock(Unlock)
    case webhook(WebhookCommand)
    /// Replaces a node's public keys for cosignatures.
    case cosigner(Cosigner)
    indirect case dial(DialCommand)
    case erase(Erasure)
    indirect case clock(ClockCommand)

    /// The lowest level that has this command, and its format version.
    package var level: FeatureLevel {
        switch self {
        case .open(let open): open.level
        case .callback(let callback): callback.level
        case .defineFlow(let flow): flow.level
        case .repeats, .tick, .settings, .readmit, .checkDigest: .one
        case .feedOrigin, .unlock, .webhook, .cosigner: .two
        case .dial(let command): command.level
        case .clock: .six
        case .erase(let erasure): erasure.liftsProtections ? .four : .three
        }
    }
}

/// A node's data directory takes the place of the one before.
package struct Readmission: Hashable, Sendable {
    /// A directory's random number, in two halves.
    package struct Directory: Hashable, Sendable {
        package var high: UInt64
        package var low: UInt64
        package init(high: UInt64, low: UInt64) {
            self.high = high
            self.low = low
        }
    }
    package var node: UInt32
    /// The directory's random number, in two halves.
    package var high: UInt64
    package var low: UInt64
    /// The one that it takes the place of, as whoever asks knows it; `nil` where none is known.
    ///
    /// Where another one stands for the node by then, the command came too late and does nothing.
    package var replaces: Directory?
    package var request: RequestID
    package init(
        node: UInt32,
        high: UInt64,
        low: UInt64,
        replaces: Directory? = nil,
        request: RequestID
    ) {
        self.node = node
        self.high = high
        self.low = low
        self.replaces = replaces
        self.request = request
    }

    package var directory: Directory { Directory(high: high, low: low) }
}

/// A readmission that was applied.
package struct Admission: Hashable, Sendable {
    package var readmission: Readmission
    package var index: EntryIndex
    init(_ readmission: Readmission, index: EntryIndex) {
        self.readmission = readmission
        self.index = index
    }
}

/// SHA-256 of a flow definition's canonical bytes; 32 bytes.
package struct FlowDigest: Hashable, Sendable {
    package var bytes: [UInt8]
    package init(bytes: [UInt8]) { self.bytes = bytes }

    /// It is a hash already, so its start will do.
    package func hash(into hasher: inout Hasher) {
        hasher.combine(bytes.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) })
    }
}

package enum FlowKind: UInt8, Hashable, Sendable {
    /// The call gathers digits, Verdict compares them with the challenge.
    case code = 1
    /// The caller waits on the line while the person confirms in another channel.
    case confirm = 2
    /// The call reads out a generated code after a key press, and another channel reports it as digits.
    case speak = 3
    /// The call describes a request; one key approves it and another reports fraud.
    case approve = 4
}

/// What a decision or its wording needs from configuration, put in the log (design rule 9).
package struct FlowDefinition: Hashable, Sendable {
    /// Set by whoever builds the definition: SHA-256 of `canonicalBytes`.
    package var digest: FlowDigest
    package var name: String
    package var kind: FlowKind
    /// Spoken when digits are asked for, or while the caller waits.
    package var prompt: String
    /// Spoken when digits were wrong and are asked for again.
    package var retryPrompt: String
    /// BCP 47 tag for the platform's voice, such as `en-US`.
    package var language: String
    /// Number of digits to gather.
    package var digits: UInt8
    package var maxTries: UInt8
    /// Log time an attempt stays open after its last call ended without a result, in seconds.
    package var graceSeconds: UInt32
    /// Default time from open to expiry, in seconds.
    package var expirySeconds: UInt32
    /// Pause between polls of a waiting call, in seconds.
    package var waitSeconds: UInt8
    /// `nil` at level 1.
    @Indirect package var call: CallSettings?

    package init(
        digest: FlowDigest = FlowDigest(bytes: []),
        name: String,
        kind: FlowKind,
        prompt: String,
        retryPrompt: String,
        language: String,
        digits: UInt8,
        maxTries: UInt8,
        graceSeconds: UInt32,
        expirySeconds: UInt32,
        waitSeconds: UInt8
    ) {
        self.digest = digest
        self.name = name
        self.kind = kind
        self.prompt = prompt
        self.retryPrompt = retryPrompt
        self.language = language
        self.digits = digits
        self.maxTries = maxTries
        self.graceSeconds = graceSeconds
        self.expirySeconds = expirySeconds
        self.waitSeconds = waitSeconds
    }
}

/// Opens an attempt.
///
/// Two that state the same are the same request, whatever defaults stand beside it.
package struct OpenAttempt: Hashable, Sendable {
    package var attempt: AttemptID
    package var flow: FlowDigest
    package var subject: String
    /// Time from this entry's log time to expiry, in seconds.
    package var expiresInSeconds: UInt32
    /// HMAC-SHA-256 of the attempt and its digits under the nodes' shared key; `nil`: no challenge.
    package var challenge: [UInt8]?
    package var maxTries: UInt8
    /// Where a call is redirected on a terminal state; sorted by state, checked before proposing.
    package var targets: [Target]
    /// What the caller said; the rest is the flow's or the node's configuration.
    package var stated: Stated
    package var origin: Origin
    /// The rules that the attempt follows; the fields below need level 2.
    package var level = FeatureLevel.one
    /// The call that gets through if the verifying callback names none.
    package var call: String?
    package var codeShape: DigitsShape?
    /// The ID of the key that signs the attempt's proofs; `nil` if it has none.
    package var proofKey: String?
    /// Drawn by the receiving node; repeated opens do not compare it, nor the limit.
    package var salt = Salt.zero
    package var guessLimit = GuessLimit.unlimited
    /// The keyed digest of the key that reports fraud.
    package var fraudKey: [UInt8]?
    /// As the caller asked for it; `flow` is the translation that was chosen.
    package var language: String?
    /// Sorted by name.
    package var variables: [Variable] = []
    /// This and the next need level 3; repeated opens compare none of them.
    package var flowLimits = FlowLimits()
    /// The client may use only some flows.
    package var isClientLimited = false
    /// The keyed digest of the key that asks for an agent.
    package var agentKey: [UInt8]?
    /// The client's code for a `speak` flow, encrypted; a repeated open is compared by `challenge`.
    package var sealedCode: [UInt8]?
    /// A repeated open is compared by the number's digest alone.
    package var dial: FirstDial?

    package init(
        attempt: AttemptID,
        flow: FlowDigest,
        subject: String,
        expiresInSeconds: UInt32,
        challenge: [UInt8]?,
        maxTries: UInt8,
        targets: [Target],
        stated: Stated = .everything,
        origin: Origin
    ) {
        self.attempt = attempt
        self.flow = flow
        self.subject = subject
        self.expiresInSeconds = expiresInSeconds
        self.maxTries = maxTries
        self.targets = targets
        self.stated = stated
        self.origin = origin
        self.challenge = challenge
    }

    /// Which values the caller gave, and which a default supplied.
    package struct Stated: OptionSet, Hashable, Sendable {
        package let rawValue: UInt16
        package init(rawValue: UInt16) { self.rawValue = rawValue }
        package static let expiresIn = Stated(rawValue: 1 << 0)
        package static let maxTries = Stated(rawValue: 1 << 1)
        /// The caller asked for a proof.
        package static let proof = Stated(rawValue: 1 << 2)
        /// The caller asked for a generated code, and is told it.
        package static let generate = Stated(rawValue: 1 << 3)
        /// The caller gave the code that a `speak` flow reads out.
        package static let spokenCode = Stated(rawValue: 1 << 4)
        /// The dial has an extension.
        package static let `extension` = Stated(rawValue: 1 << 5)
        /// The code begins or ends with the fraud key; needs level 6.
        package static let fraudKeyAtEdge = Stated(rawValue: 1 << 6)
        /// The code of a `speak` flow has the fraud key; needs level 8.
        package static let fraudKeyInSpokenCode = Stated(rawValue: 1 << 7)
        /// The open named no flow, although flows are configured and `default` is not; needs level 8.
        package static let missingFlow = Stated(rawValue: 1 << 15)
        /// The target of one state.
        package static func target(_ state: AttemptState) -> Stated {
            Stated(rawValue: 1 << (8 + UInt16(state.rawValue)))
        }
        package static let everything: Stated = AttemptState.allCases.reduce(
            [.expiresIn, .maxTries]
        ) { $0.union(.target($1)) }

        /// Those of `targets` that were stated.
        func targets(of targets: [Target]) -> [Target] {
            targets.filter { contains(.target($0.state)) }
        }
    }
}

package struct Target: Hashable, Sendable {
    package var state: AttemptState
    package var url: String
    package init(state: AttemptState, url: String) {
        self.state = state
        self.url = url
    }
}

/// Where an attempt stands: open, or in its one terminal state.
public enum AttemptState: UInt8, Hashable, Sendable, CaseIterable {
    case open = 0
    case verified = 1
    /// Wrong code too often, or refused.
    case rejected = 2
    /// The caller hung up.
    case abandoned = 3
    /// Busy, no answer, failed.
    case unreachable = 4
    case expired = 5
    case cancelled = 6

    @inlinable package var isTerminal: Bool { self != .open }
    /// The name used in bodies.
    package var name: String {
        switch self {
        case .open: "open"
        case .verified: "verified"
        case .rejected: "rejected"
        case .abandoned: "abandoned"
        case .unreachable: "unreachable"
        case .expired: "expired"
        case .cancelled: "cancelled"
        }
    }
    package init?(name: String) {
        guard let state = AttemptState.allCases.first(where: { $0.name == name }) else {
            return nil
        }
        self = state
    }
}

package enum EventKind: UInt8, Hashable, Sendable, CaseIterable {
    case initiated = 1
    case ringing = 2
    case answered = 3
    case digits = 4
    /// A read: it is answered from state and never written to the log.
    case poll = 5
    case ended = 6
    case outcome = 7
    case cancel = 8
    /// The call is to go to an agent, such as after three silences; needs level 3.
    case agent = 9

    package var name: String {
        switch self {
        case .initiated: "initiated"
        case .ringing: "ringing"
        case .answered: "answered"
        case .digits: "digits"
        case .poll: "poll"
        case .ended: "ended"
        case .outcome: "outcome"
        case .cancel: "cancel"
        case .agent: "agent"
        }
    }
    package init?(name: String) {
        guard let kind = EventKind.allCases.first(where: { $0.name == name }) else { return nil }
        self = kind
    }
}

/// How a call ended.
package enum EndStatus: UInt8, Hashable, Sendable, CaseIterable {
    case completed = 1
    case busy = 2
    case noAnswer = 3
    case failed = 4
    case canceled = 5
    /// From level 7 on; it is shown as `busy` if the call has rung, and else as `failed`.
    case declined = 6

    /// Those that the API names.
    package static let allCases: [EndStatus] = [.completed, .busy, .noAnswer, .failed, .canceled]

    package var name: String {
        switch self {
        case .completed: "completed"
        case .busy: "busy"
        case .noAnswer: "no_answer"
        case .failed, .declined: "failed"
        case .canceled: "canceled"
        }
    }
    package init?(name: String) {
        guard let status = EndStatus.allCases.first(where: { $0.name == name }) else {
            return nil
        }
        self = status
    }
}

/// An outcome that a trusted channel claims.
package enum ClaimedOutcome: UInt8, Hashable, Sendable, CaseIterable {
    case verified = 1
    case rejected = 2

    package var state: AttemptState { self == .verified ? .verified : .rejected }
    package var name: String { state.name }
}

/// The idempotency key: what makes two deliveries the same callback (design rule 2).
///
/// Spelt `provider/key/TEXT` for a key the caller chose and `provider/call/CALL/EVENT/SEQUENCE`
/// for a derived one. Provider, escaped call, event and sequence contain no slash and free text
/// comes last, so no two identities share a spelling.
public struct CallbackKey: Hashable, Sendable, CustomStringConvertible {
    package let text: String
    /// Longest key text a caller may choose, in bytes.
    package static let maxChosenLength = 255

    /// A key chosen by the caller (`Idempotency-Key`).
    /// - Returns: `nil` if it is empty, too long, or not printable ASCII.
    package init?(provider: String, chosen: String) {
        guard !chosen.isEmpty, chosen.utf8.count <= CallbackKey.maxChosenLength,
            chosen.utf8.allSatisfy({ (0x20...0x7e).contains($0) })
        else { return nil }
        text = "\(provider)/key/\(chosen)"
    }
    /// A key derived from what the callback says.
    ///
    /// - Precondition: `call` is a valid `CallID`.
    package init(provider: String, call: String, event: EventKind, sequence: UInt64?) {
        let (call, number) = (CallID.escaped(call), sequence.map { String($0) } ?? "-")
        // Interpolation would allocate again for almost every part.
        var bytes: [UInt8] = []
        bytes.reserveCapacity(provider.utf8.count + call.utf8.count + 40)
        bytes.append(utf8: provider)
        bytes.append(utf8: "/call/")
        bytes.append(utf8: call)
        bytes.append(UInt8(ascii: "/"))
        bytes.append(utf8: event.name)
        bytes.append(UInt8(ascii: "/"))
        bytes.append(utf8: number)
        text = String(bounded: bytes)
    }
    /// A key of digits that came without a step to number the try.
    ///
    /// The digits' digest takes the step's place: the same digits again are taken for a retry, other
    /// ones for another try.
    package init(provider: String, call: String, digitsDigest: [UInt8]) {
        let digits = Array("0123456789abcdef".utf8)
        var name: [UInt8] = []
        for byte in digitsDigest.prefix(8) {
            name.append(digits[Int(byte >> 4)])
            name.append(digits[Int(byte & 15)])
        }
        let call = CallID.escaped(call)
        text =
            "\(provider)/call/\(call)/\(EventKind.digits.name)/~\(String(bounded: name))"
    }
    /// A key of an event that has no sequence number, and that a label tells from others of its kind.
    package init(provider: String, call: String, event: EventKind, label: String) {
        text = "\(provider)/call/\(CallID.escaped(call))/\(event.name)/~\(label)"
    }
    /// A key as the log has it.
    package init(logged text: String) { self.text = text }
    /// As log lines and traces show it.
    public var description: String { text }
}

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

/// Repeats counted by one node.
///
/// Batches of one incarnation are numbered; one that is not newer than the last applied is dropped,
/// so a batch proposed twice counts once.
package struct RepeatBatch: Hashable, Sendable {
    package struct Item: Hashable, Sendable {
        package var attempt: AttemptID
        package var key: CallbackKey
        package var count: UInt32
        package var lastAt: WallTime
        package init(attempt: AttemptID, key: CallbackKey, count: UInt32, lastAt: WallTime) {
            self.attempt = attempt
            self.key = key
            self.count = count
            self.lastAt = lastAt
        }
    }
    /// `sequence` numbers the batch.
    package var request: RequestID
    package var items: [Item]
    package init(request: RequestID, items: [Item]) {
        self.request = request
        self.items = items
    }
}
