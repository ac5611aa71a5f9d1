import HTTP
package import Providers
package import Verification

/// A flow as the configuration has it.
package struct FlowSettings: Hashable, Sendable {
    /// The flow of attempts that name none; a configuration may define it like any other.
    package static let unnamed = "default"

    package var name: String
    package var kind: FlowKind
    package var prompt: String
    package var retryPrompt: String
    /// BCP 47 tag, such as `en-US`.
    package var language: String = "en-US"
    /// 1…16.
    package var digits: Int = 6
    /// 1…10.
    package var tries: Int = 3
    /// Seconds an attempt stays open after its last call ended without a result.
    package var grace: Int = 30
    /// Seconds from open to expiry, unless the attempt says otherwise.
    package var expiresIn: Int = 600
    /// Seconds between polls of a waiting call.
    package var wait: Int = 2
    /// Where calls go, unless the attempt says otherwise; sorted by state.
    package var targets: [Target] = []
    /// Whether redirects carry a proof, unless the attempt says otherwise.
    package var hasProof = false
    /// `nil` stands for the defaults.
    package var call: CallSettings?
    /// The definitions for other languages; their digests are still to be set.
    package var translations: [FlowDefinition] = []
    package var protections = FlowProtections()
    /// `nil` if the flow declares no variables.
    package var variableKinds: [String: VariableKind]?
    /// How the backend writes amounts; a flow that speaks money has it.
    package var decimalMark: Character?
    /// Its translations then have instructions too.
    var setsEntryPrompt = false
    /// The settings above level 2 that the definitions hold and the configuration sets, for fingerprints.
    var newerSettings: [String] = []
    /// The definition and its translations as release 0.2.0 reads them, for fingerprints; empty if they are the same.
    var levelTwoDefinitions: [FlowDefinition] = []

    package init(name: String, kind: FlowKind) {
        self.name = name
        self.kind = kind
        prompt = BuiltInPrompts.english.text(.first, in: kind)
        retryPrompt = BuiltInPrompts.english.text(.retry, in: kind)
    }

    /// What goes into the log; its digest is still to be set.
    package var definition: FlowDefinition {
        var definition = levelOneDefinition
        definition.call = call ?? defaultCallSettings
        return definition
    }

    private var defaultCallSettings: CallSettings {
        var call = CallSettings(level: .newest) {
            let own = levelOneDefinition.speech($0)
            return own.text.isEmpty ? Speech(BuiltInPrompts.english.text($0, in: kind)) : own
        }
        call.inheritsLanguage = true
        return call
    }

    var levelOneDefinition: FlowDefinition {
        FlowDefinition(
            name: name,
            kind: kind,
            prompt: prompt,
            retryPrompt: retryPrompt,
            language: language,
            digits: UInt8(digits),
            maxTries: UInt8(tries),
            graceSeconds: UInt32(grace),
            expirySeconds: UInt32(expiresIn),
            waitSeconds: UInt8(wait)
        )
    }
}

extension FlowSettings {
    /// Reads the `flows` of a configuration, sorted by name.
    static func read(
        _ flows: FieldReader,
        allowing targets: TargetAllowList,
        guessLimits: GuessLimitReader,
        checkers: [String]?
    ) -> [FlowSettings] {
        flows.names.map { name in
            if !isName(name) {
                flows.report(name, "a flow's name must be 1–64 of A-Z a-z 0-9 . _ : -")
            }
            return read(
                flows.object(name),
                name: name,
                allowing: targets,
                guessLimits: guessLimits,
                checkers: checkers
            )
        }
    }

    private static func isName(_ text: String) -> Bool {
        text.utf8.count <= 64 && Token.isValid(text.utf8)
    }

    private static func read(
        _ fields: FieldReader,
        name: String,
        allowing allowed: TargetAllowList,
        guessLimits: GuessLimitReader,
        checkers: [String]?
    ) -> FlowSettings {
        var flow = FlowSettings(
            name: name,
            kind: fields.choice(
                "kind",
                ["code": FlowKind.code, "confirm": .confirm, "speak": .speak, "approve": .approve]
            )
        )
        flow.language = fields.string("language", default: flow.language, problem: languageProblem)
        flow.digits = fields.integer("digits", 1...16, default: flow.digits)
        flow.tries = fields.integer("tries", 1...10, default: flow.tries)
        flow.grace = fields.integer("grace", 0...3600, default: flow.grace)
        flow.expiresIn = fields.integer("expires_in", 1...86_400, default: flow.expiresIn)
        flow.wait = fields.integer("wait", 1...60, default: flow.wait)
        flow.hasProof = fields.flag("proof", default: false)
        flow.call = readCallSettings(fields, kind: flow.kind)
        flow.readAgent(fields, allowing: allowed)
        flow.readChecker(fields, among: checkers)
        flow.readEntries(fields)
        flow.readVariables(fields)
        flow.readPrompts(fields)
        flow.readTranslations(fields.object("languages"), needPrompt: fields.has("prompt"))
        flow.checkPaymentVariables(fields)
        flow.checkAmounts(fields)
        flow.checkMailboxes(fields)
        flow.checkInterruptions(fields)
        flow.protections = FlowProtections(reading: fields, guessLimits: guessLimits)

        let targets = fields.object("targets")
        for stateName in targets.names {
            let url = targets.string(stateName) { allowed.refusal(of: $0) }
            guard let state = AttemptState(name: stateName), state.isTerminal else {
                let names = AttemptState.allCases.filter(\.isTerminal).map(\.name)
                targets.report(
                    stateName,
                    "is not a terminal state; they are \(names.joined(separator: ", "))"
                )
                continue
            }
            flow.targets.append(Target(state: state, url: url))
        }
        flow.targets.sort { $0.state.rawValue < $1.state.rawValue }
        if let problem = flow.definition.agentProblem(with: flow.targets) {
            targets.report(AttemptState.verified.name, problem)
        }
        fields.close()
        return flow
    }

    private mutating func readTranslations(_ languages: FieldReader, needPrompt: Bool) {
        var known = [language.lowercased()]
        for language in languages.names {
            if let problem = Self.languageProblem(language) { languages.report(language, problem) }
            if known.contains(language.lowercased()) {
                languages.report(language, "is a language that the flow already has")
            }
            known.append(language.lowercased())
            var translated = self
            translated.language = language
            let prompts = languages.object(language)
            if !prompts.has("prompt"), needPrompt || BuiltInPrompts(language: language) == nil {
                prompts.report("prompt", "is required")
            }
            translated.call?.inheritsLanguage = false
            translated.readPrompts(prompts)
            prompts.close()
            if let problem = variablesProblem(of: translated.definition) {
                languages.document.warn(prompts.path, problem)
            }
            translations.append(translated.definition)
            newerSettings = translated.newerSettings
            levelTwoDefinitions = translated.levelTwoDefinitions
        }
        // Only now, since fingerprints take the languages in the order of their names.
        translations = languages.namesInFileOrder.compactMap { language in
            translations.first { $0.language == language }
        }
    }

    /// A caller must not approve an amount that only the other languages, or only other prompts, state.
    private func variablesProblem(of translation: FlowDefinition) -> String? {
        func names(in one: FlowDefinition, notIn other: FlowDefinition, _ prompts: [Prompt])
            -> [String]
        {
            Set(PromptTemplate.variables(of: one, in: prompts))
                .subtracting(PromptTemplate.variables(of: other, in: prompts)).map { "{\($0)}" }
        }
        let missing = Set(
            [[.first], Prompt.allCases].flatMap { names(in: definition, notIn: translation, $0) }
        )
        let extra = Set(
            [[.first], Prompt.allCases].flatMap { names(in: translation, notIn: definition, $0) }
        )
        let findings = [("leaves out", missing), ("adds", extra)].filter { !$1.isEmpty }
            .map { "\($0) \($1.sorted().joined(separator: ", "))" }
        return findings.isEmpty
            ? nil
            : "uses other {variables} than the flow's own prompts: it \(findings.joined(separator: " and "))"
    }

    private static func languageProblem(_ text: String) -> String? {
        LanguageTag.isValid(text) ? nil : "must be \(LanguageTag.form)"
    }

    static func keyProblem(_ text: String) -> String? {
        text.utf8.count == 1 && text.utf8.allSatisfy(\.isDigit) ? nil : "must be one digit"
    }

    static func keyOrStarProblem(_ text: String) -> String? {
        text == "*" || keyProblem(text) == nil ? nil : "must be one digit or *"
    }

    private static func readCallSettings(_ fields: FieldReader, kind: FlowKind) -> CallSettings {
        var call = CallSettings(level: .newest) { _ in Speech("") }
        call.timeoutSeconds = UInt8(
            fields.integer("timeout", 1...120, default: Int(call.timeoutSeconds))
        )
        call.hangsUpOnMachine = fields.choice(
            "on_machine",
            ["continue": false, "hangup": true],
            default: false
        )
        call.connectionOverrides = fields.string(
            "connection_overrides",
            default: "",
            problem: overridesProblem
        )
        call.inheritsLanguage = !fields.has("language")
        call.proofSeconds = UInt32(
            fields.integer("proof_expires_in", 10...86_400, default: Int(call.proofSeconds))
        )
        if kind == .speak {
            call.offersFraudKey = fields.has("fraud_key")
            call.fraudKey = fields.string("fraud_key", default: call.fraudKey) {
                keyOrStarProblem($0)
                    ?? ($0 == "1"
                        ? "must not be 1, which the default prompts name for the code" : nil)
            }
        }
        guard kind == .approve else { return call }
        call.approveKey = fields.string(
            "approve_key",
            default: call.approveKey,
            problem: keyProblem
        )
        call.fraudKey = fields.string(
            "fraud_key",
            default: call.fraudKey,
            problem: keyOrStarProblem
        )
        if call.approveKey == call.fraudKey {
            fields.report("fraud_key", "must differ from approve_key")
        }
        return call
    }

    private static func overridesProblem(_ text: String) -> String? {
        let pairs = text.split(separator: "&", omittingEmptySubsequences: false)
        let isValid = pairs.allSatisfy { pair in
            pair.split(separator: "=").count == 2
                && pair.utf8.allSatisfy { $0.isDigit || $0.isLetter || "=,-".utf8.contains($0) }
        }
        return isValid && text.utf8.count <= 200 ? nil : "must be like rc=2&rp=ct,rt, without the #"
    }

}
