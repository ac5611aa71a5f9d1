import Configuration
package import HTTP
package import Providers
internal import Requests
import Text
package import Verification

/// Turns the bodies of the API into commands, or into the problem that names what is wrong.
///
/// Digits become keyed digests at once; a command never has them in clear.
package struct BodyReader {
    private let flow: (String?) -> ConfiguredFlow?
    private let allowsTarget: (String) -> Bool
    package let keys: AttemptKeys

    /// - Parameters:
    ///   - flow: looks a flow up by name, or the one for attempts that name none.
    ///   - allowsTarget: whether a call may be redirected to a URL.
    ///   - keys: derives digests and generated codes.
    package init(
        flow: @escaping (_ name: String?) -> ConfiguredFlow?,
        allowsTarget: @escaping (_ url: String) -> Bool,
        keys: AttemptKeys
    ) {
        self.flow = flow
        self.allowsTarget = allowsTarget
        self.keys = keys
    }

    /// An attempt to open, and the definition of its flow, which the log must have before it.
    package struct Opening: Sendable {
        package var open: OpenAttempt
        package var flow: FlowDefinition
        /// The node still has to allow it and add it to `open`.
        package var dial: Callee?
        var namesFlow: Bool
    }

    /// Reads the body that opens an attempt; an empty one leaves everything to the flow.
    ///
    /// `signingKey` is the ID of the key for new proofs, and `salt` a new random value.
    /// With `isRepeat`, the open is only compared with a recorded one, which may predate a refusal.
    package func open(
        _ attempt: AttemptID,
        _ request: Request,
        origin: Origin,
        signingKey: String? = nil,
        salt: Salt = .zero,
        isRepeat: Bool = false
    ) throws(Problem) -> Opening {
        let fields = try FormBody.parse(request, withQueryOf: isRepeat ? [] : OpenBody.members)
        let body = try OpenBody(fields)
        guard let configured = flow(body.flow) else {
            throw .notConfigured(
                field: "flow",
                body.flow == nil
                    ? "is required: there is no default flow"
                    : "no such flow is known; see flows in the node's configuration"
            )
        }
        let subject = body.subject ?? ""
        guard subject.utf8.count <= BodyLimits.subjectLength else {
            throw .invalid(field: "subject", "must have at most 256 bytes")
        }
        if let seconds = body.expiresIn, !BodyLimits.expirySeconds.contains(seconds) {
            throw .invalid(field: "expires_in", "must be from 1 to 86400 seconds")
        }
        if let tries = body.challenge?.maxTries, !BodyLimits.maxTries.contains(tries) {
            throw .invalid(field: "challenge.max_tries", "must be from 1 to 10")
        }
        let definition = configured.definition(in: body.language)
        let salt = saltWithoutSpokenFraudKey(from: salt, for: attempt, in: definition)
        let code = try code(body.challenge, of: attempt, in: definition, salt: salt)
        if let call = body.call, !CallID.isValid(call.utf8) {
            throw .invalid(field: "call", "must be \(CallID.form)")
        }
        let hasProof = body.proof ?? configured.hasProof
        let generates = body.challenge?.generates == true
        let givesSpokenCode = definition.kind == .speak && body.challenge?.digits != nil
        if configured.protections.requiresSubject || definition.checker != nil, subject.isBlank {
            throw .invalid(field: "subject", "is required by the flow")
        }
        var variables = body.variables
        if !isRepeat {
            do throws(Problem) {
                try body.refuseUnsetValues(attempt: attempt)
                variables = try VariableReader(flow: definition, configured: configured)
                    .read(variables)
            } catch {
                // Another node may have accepted this open, which would make it a repeat.
                var problem = error
                problem.doubt = .configuration
                throw problem
            }
        }
        if definition.hasFullPrompt { try checkFullPrompt(of: definition, code: code) }
        if hasProof, signingKey == nil {
            throw .notConfigured(field: "proof", "needs signing_keys in this node's secrets file")
        }
        var stated = OpenAttempt.Stated(rawValue: 0)
        if body.proof == true { stated.insert(.proof) }
        if givesSpokenCode { stated.insert(.spokenCode) }
        if body.dial?.extension != nil { stated.insert(.extension) }
        if definition.hasFraudKey(atEdgeOf: code) { stated.insert(.fraudKeyAtEdge) }
        if definition.hasFraudKey(inSpokenCode: code) { stated.insert(.fraudKeyInSpokenCode) }
        if generates { stated.insert(.generate) }
        if body.expiresIn != nil { stated.insert(.expiresIn) }
        if body.challenge?.maxTries != nil { stated.insert(.maxTries) }
        for target in body.targets?.list ?? [] { stated.insert(.target(target.state)) }
        var open = OpenAttempt(
            attempt: attempt,
            flow: definition.digest,
            subject: subject,
            expiresInSeconds: body.expiresIn ?? definition.expirySeconds,
            challenge: code.map { keys.digest(Array($0.utf8), of: attempt) },
            maxTries: body.challenge?.maxTries ?? definition.maxTries,
            targets: try targets(body.targets?.list ?? [], else: configured.targets),
            stated: stated,
            origin: origin
        )
        if let problem = definition.agentProblem(with: open.targets) {
            throw .notConfigured(field: "targets.verified", problem)
        }
        (open.call, open.language, open.variables) = (body.call, body.language, variables)
        open.codeShape = code.flatMap { DigitsShape(of: $0.utf8) }
        (open.proofKey, open.salt) = (hasProof ? signingKey : nil, salt)
        open.fraudKey = definition.fraudKey.map { keys.digest(Array($0.utf8), of: attempt) }
        open.agentKey = definition.agentKey.map { keys.digest(Array($0.utf8), of: attempt) }
        if givesSpokenCode, let code {
            open.sealedCode = keys.sealed(code: code, of: attempt, salt)
        }
        open.flowLimits = configured.protections.limits
        return Opening(open: open, flow: definition, dial: body.dial, namesFlow: body.flow != nil)
    }

    /// The first salt whose spoken code lacks the fraud digit, so that pressing this digit can only be a report.
    ///
    /// Every release derives the same code from a salt, so choosing the salt needs no feature level.
    private func saltWithoutSpokenFraudKey(
        from first: Salt,
        for attempt: AttemptID,
        in flow: FlowDefinition
    ) -> Salt {
        guard flow.kind == .speak, let fraudKey = flow.fraudKey else { return first }
        var code = GeneratedCode(salt: first, length: flow.digits, in: flow)
        while keys.digits(of: code, attempt).contains(fraudKey) { code.salt.low &+= 1 }
        return code.salt
    }

    /// The payer needs a secret, and must be able to report fraud.
    private func checkFullPrompt(of flow: FlowDefinition, code: String?) throws(Problem) {
        guard code != nil || flow.checker != nil else {
            throw .invalid(
                field: "challenge",
                "needs digits or generate, since the flow has full_prompt and no checker"
            )
        }
        if flow.fraudKey != nil, let code, code.utf8.count == 1 || !code.utf8.allSatisfy(\.isDigit)
        {
            throw .invalid(
                field: "challenge.digits",
                "must be at least two of 0-9, so that the fraud key can be told from it"
            )
        }
    }

    /// The digits that verify the attempt: the sender's, generated ones, or the key that approves.
    private func code(
        _ challenge: OpenBody.Challenge?,
        of attempt: AttemptID,
        in flow: FlowDefinition,
        salt: Salt
    )
        throws(Problem) -> String?
    {
        guard challenge == nil || flow.checker == nil else {
            throw .invalid(
                field: "challenge",
                "is not allowed, since the flow's checker judges the digits"
            )
        }
        let generates = challenge?.generates == true
        if generates, flow.kind == .confirm || flow.kind == .approve {
            throw .invalid(field: "challenge.generate", "needs a flow of kind code or speak")
        }
        guard let digits = challenge?.digits else {
            if flow.kind == .approve { return flow.call?.approveKey }
            guard generates || flow.kind == .speak else { return nil }
            return keys.digits(
                of: GeneratedCode(salt: salt, length: flow.digits, in: flow),
                attempt
            )
        }
        guard BodyLimits.isDigits(digits) else {
            throw .invalid(field: "challenge.digits", "must be 1 to 32 characters of 0-9 * #")
        }
        guard !generates, flow.kind != .approve else {
            throw .invalid(
                field: "challenge.digits",
                "is not allowed with challenge.generate, or in a flow of kind approve"
            )
        }
        guard flow.kind != .speak || digits.utf8.allSatisfy(\.isDigit) else {
            throw .invalid(field: "challenge.digits", "must have only 0-9 in a flow of kind speak")
        }
        return digits
    }

    /// The body's targets, and the flow's for the states it does not name; sorted by state.
    private func targets(_ own: [Target], else configured: [Target]) throws(Problem) -> [Target] {
        for target in own {
            var field: String { "targets.\(target.state.name)" }
            guard target.url.utf8.count <= BodyLimits.urlLength else {
                throw .invalid(field: field, "must have at most 2048 bytes")
            }
            // Nothing but visible ASCII: the URL goes into headers and documents of platforms.
            guard !target.url.hasByte(where: { !(0x21...0x7e).contains($0) }) else {
                throw .invalid(
                    field: field,
                    "must be an ASCII URL; percent-encode other characters"
                )
            }
            guard allowsTarget(target.url) else {
                throw .notConfigured(field: field, "is not under any of the allowed targets")
            }
        }
        guard !configured.isEmpty else { return own }
        var merged = own
        for target in configured where !own.contains(where: { $0.state == target.state }) {
            merged.append(target)
        }
        merged.sort { $0.state.rawValue < $1.state.rawValue }
        return merged
    }

    /// Reads a callback in Verdict's own form; the digits in clear are for a checker.
    package func callback(
        _ attempt: AttemptID,
        _ request: Request,
        origin: Origin
    ) throws(Problem) -> (callback: Callback, digits: Secret?, isEmptyEntry: Bool) {
        let body = try CallbackBody(FormBody.parse(request, withQueryOf: CallbackBody.members))
        let chosen = try BodyReader.idempotencyKey(request.headers)
        // A sender that relies on its key sends no sequence, and a placeholder there must not lose a fraud report.
        let isExcused = request.headers.count("idempotency-key") > 0 && body.mayReportFraud
        try body.check(hasKey: chosen != nil || isExcused)
        var callback = Callback(
            attempt: attempt,
            key: chosen ?? BodyReader.derivedKey(body),
            provider: BodyReader.provider,
            call: body.call,
            event: body.event,
            sequence: body.sequence,
            status: body.event == .ended ? body.status ?? .completed : nil,
            outcome: body.outcome,
            channel: body.channel,
            occurredAt: body.occurredAt,
            origin: origin
        )
        callback.reason = body.reason
        if let digits = body.digits { set(Array(digits.utf8), in: &callback) }
        return (callback, body.digits.map(Secret.init), body.isEmptyEntry)
    }

    /// The callback without the `#` that ends its digits; `nil` if there is none.
    func withoutTerminator(_ callback: Callback, digits: Secret?) -> Callback? {
        guard let digits = digits?.bytes, digits.count > 1, digits.last == UInt8(ascii: "#") else {
            return nil
        }
        var bare = callback
        set(digits.dropLast(), in: &bare)
        return bare
    }

    private func set(_ digits: [UInt8], in callback: inout Callback) {
        callback.digits = keys.digest(digits, of: callback.attempt)
        // Only this tells keys in a `speak` flow from the typed code.
        guard digits.count <= CallSettings.drawnLengths.upperBound else { return }
        callback.shape = DigitsShape(of: digits)
        keys.compareWithDraw(&callback)
    }

    /// The provider's name of callbacks in Verdict's own form.
    package static let provider = Callback.ownProvider

    private static func derivedKey(_ body: CallbackBody) -> CallbackKey {
        let key = eventKey(body)
        // A fraud report often follows the same call's outcome, whose key it must not share.
        return body.reason == .fraud ? CallbackKey(logged: "\(key.text)~fraud") : key
    }

    private static func eventKey(_ body: CallbackBody) -> CallbackKey {
        guard let call = body.call else {
            return CallbackKey(
                provider: provider,
                channel: body.channel,
                event: body.event,
                sequence: body.sequence
            )
        }
        return CallbackKey(
            provider: provider,
            call: call,
            event: body.event,
            sequence: body.sequence
        )
    }

    /// Says that a field is missing from a request that has no usable idempotency key.
    static let withoutKey =
        "is required without an Idempotency-Key (a placeholder, such as undefined, counts as none)"

    /// The key that the caller chose, with or without quotes; `nil` if there is no such header.
    ///
    /// A placeholder counts as no key: every entry would share it, and a wrong PIN would repeat the right one. Refusing
    /// it instead would lose outcomes and fraud reports.
    static func idempotencyKey(_ headers: Headers) throws(Problem) -> CallbackKey? {
        guard let value = headers.firstBytes("idempotency-key") else { return nil }
        guard headers.count("idempotency-key") == 1 else {
            throw .invalid(field: "Idempotency-Key", "must appear only once")
        }
        guard let text = IdempotencyKey.parse(String(bounded: value)),
            let key = CallbackKey(provider: provider, chosen: text)
        else {
            throw .invalid(
                field: "Idempotency-Key",
                "must be 1 to 255 printable ASCII characters, quoted if they include a space"
            )
        }
        return UnsetValue.matches(text) ? nil : key
    }

    /// Any text can be the key of an unlock, since only its hash is kept.
    static func unlockKey(_ headers: Headers) -> UnlockKey? {
        guard let value = headers.firstBytes("idempotency-key") else { return nil }
        let text = IdempotencyKey.parse(String(bounded: value)) ?? String(bounded: value)
        return text.isEmpty || UnsetValue.matches(text) ? nil : UnlockKey(text)
    }

    /// Reads whom the leadership is to be handed to.
    package static func handOver(_ request: Request) throws(Problem) -> UInt32 {
        try JSONBody.checkType(request.headers)
        return try LeaderBody(JSONBody.parse(request.body), members: ["node"]).node
    }

    /// Reads a leadership transfer, which may also ask to be forwarded.
    package static func transfer(_ request: Request) throws(Problem) -> LeaderBody {
        try JSONBody.checkType(request.headers)
        return try LeaderBody(JSONBody.parse(request.body), members: ["node", "forward"])
    }
}

/// How fresh an open attempt's answer has to be.
package enum ReadConsistency: Hashable, Sendable {
    /// At least as new as the read's arrival.
    case linearizable
    /// What this node knows.
    case local

    /// Reads `consistency` from a query; absent means linearizable, other parameters pass.
    package init(query: Substring?) throws(Problem) {
        self = .linearizable
        guard let query else { return }
        let given = query.split(separator: "&").filter { $0.hasPrefix("consistency=") }
        for parameter in given {
            guard parameter == given[0] else {
                throw .invalid(field: "consistency", "must appear only once")
            }
            switch parameter.dropFirst("consistency=".count) {
            case "local": self = .local
            case "linearizable": self = .linearizable
            default: throw .invalid(field: "consistency", "must be local or linearizable")
            }
        }
    }
}
