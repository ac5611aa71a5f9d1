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
