internal import Digest
internal import Providers
internal import Requests
package import Verification

/// Where an exploration starts: one subject, a first attempt that is open, and a second one that may be opened.
package struct Scenario: Sendable, CustomStringConvertible {
    static let calls = ["CA1", "CA2"]
    static let keys = AttemptKeys(Secret("the digest key"))
    static let maxFailures = 2
    static let expirySeconds: UInt32 = 600
    static let graceSeconds: UInt32 = 30
    static let checkSeconds: UInt32 = 15
    static let pin = "4829"
    static let target = "https://bank.example/"
    /// The last part of the agent's URL.
    static let agent = "agent"

    let kind: FlowKind
    /// Whether the first open names the first call; the second open always does.
    let namesCall: Bool
    let level: FeatureLevel
    let maxTries: UInt8
    /// One for each attempt; only the first may have an agent.
    let flows: [FlowDefinition]
    let ids: [AttemptID]
    /// What verifies each attempt.
    private let codes: [String]

    package static func all(at level: FeatureLevel = .newest) -> [Scenario] {
        [FlowKind.code, .confirm, .speak, .approve].flatMap { kind in
            [false, true].map { Scenario(kind, namesCall: $0, level: level) }
        } + (level >= .three ? withChecker : [])
    }

    /// The subject's limit is reached first in one, and the attempt's in the other.
    private static let withChecker = [
        Scenario(.code, level: .three, checker: "bank"),
        Scenario(.code, level: .three, checker: "bank", hasAgent: false, maxTries: 1),
    ]

    private init(
        _ kind: FlowKind,
        namesCall: Bool = false,
        level: FeatureLevel,
        checker: String = "",
        hasAgent: Bool = true,
        maxTries: UInt8 = 3
    ) {
        (self.kind, self.namesCall, self.level, self.maxTries) = (kind, namesCall, level, maxTries)
        flows = ["first", "second"].map {
            Self.flow($0, kind, level, checker: checker, hasAgent: hasAgent && $0 == "first")
        }
        let ids = ["va_1", "va_2"].compactMap { AttemptID($0) }
        self.ids = ids
        codes = ids.map {
            kind == .approve ? "1" : Self.keys.digits(of: GeneratedCode(salt: .zero, length: 6), $0)
        }
    }

    /// Each prompt says its own name.
    private static func flow(
        _ name: String,
        _ kind: FlowKind,
        _ level: FeatureLevel,
        checker: String,
        hasAgent: Bool
    ) -> FlowDefinition {
        var flow = FlowDefinition(
            name: name,
            kind: kind,
            prompt: "first",
            retryPrompt: "retry",
            language: "en-US",
            digits: 6,
            maxTries: 3,
            graceSeconds: graceSeconds,
            expirySeconds: expirySeconds,
            waitSeconds: 2
        )
        var call = CallSettings(level: level) { Speech($0 == .code ? "code {code}" : "\($0)") }
        call.hangsUpOnMachine = true
        call.speakHasFraudKey = kind == .speak && level >= .three
        if !checker.isEmpty { (call.checker, call.minDigits) = (checker, 4) }
        if hasAgent, level >= .three {
            (call.agentURL, call.agentKey) = (target + agent, "*")
        }
        flow.call = call
        flow.digest = FlowDigest(bytes: SHA256.hash(of: flow.canonicalBytes))
        return flow
    }

    package var description: String {
        hasChecker
            ? "code flow with a checker and \(flows[0].agentURL == nil ? "no" : "an") agent"
            : "\(kind) flow, the open names \(namesCall ? Self.calls[0] : "no call")"
    }

    var hasChecker: Bool { flows[0].checker != nil }

    /// Whether a call's keys are no secrets.
    var hasKeys: Bool { kind == .speak || kind == .approve }
    var hasFraudKey: Bool { flows[0].fraudKey != nil }

    func namedCall(of attempt: Int) -> Int? { attempt == 1 || namesCall ? 0 : nil }

    /// What is pressed in a call, or with `isTyped` entered elsewhere.
    func digits(_ key: Key, of attempt: Int, isTyped: Bool = false) -> String {
        let isCode = kind != .approve && (kind != .speak || isTyped)
        return switch key {
        case .right: isCode ? codes[attempt] : "1"
        case .wrong: isCode ? "000000" : "5"
        case .fraud: "9"
        case .agent: "*"
        }
    }

    /// The first attempt has targets, and the second one ends its calls with words.
    func open(_ attempt: Int, code: Key = .right, by origin: Origin) -> OpenAttempt {
        let id = ids[attempt]
        let digits = digits(code, of: attempt, isTyped: true)
        let hasCode = kind != .confirm && !hasChecker
        var open = OpenAttempt(
            attempt: id,
            flow: flows[attempt].digest,
            subject: "ann",
            expiresInSeconds: Self.expirySeconds,
            challenge: hasCode ? Self.keys.digest(Array(digits.utf8), of: id) : nil,
            maxTries: maxTries,
            targets: attempt > 0
                ? []
                : [AttemptState.verified, .rejected].map {
                    Target(state: $0, url: Self.target + $0.name)
                },
            origin: origin
        )
        open.call = namedCall(of: attempt).map { Self.calls[$0] }
        open.codeShape = hasCode ? DigitsShape(of: digits.utf8) : nil
        open.fraudKey = flows[attempt].fraudKey.map { Self.keys.digest(Array($0.utf8), of: id) }
        open.agentKey = flows[attempt].agentKey.map { Self.keys.digest(Array($0.utf8), of: id) }
        open.guessLimit = GuessLimit(failures: UInt32(Self.maxFailures), lockSeconds: 0)
        open.flowLimits.fraudLockSeconds = 86_400
        return IncomingOpen(open, of: flows[attempt]).command
    }
}
