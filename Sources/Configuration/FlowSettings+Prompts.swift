import HTTP
import Providers
import Verification

extension FlowSettings {
    /// Reads the voice and the prompts for `language` from a flow, or from an entry of its `languages`.
    mutating func readPrompts(_ fields: FieldReader) {
        var standard = FlowSettings(name: name, kind: kind)
        if call?.speakHasFraudKey == true {
            standard.prompt += " Press {fraud_key} if you did not ask for it."
            standard.retryPrompt = standard.prompt
            newerSettings.append("fraud_key")
        }
        if fields.has(Prompt.lateFraud.setting) {
            newerSettings.append(fields.text(Prompt.lateFraud.setting))
        }
        prompt = fields.string("prompt", default: standard.prompt, problem: problem(in: .first))
        retryPrompt = fields.string(
            "retry_prompt",
            default: standard.retryPrompt,
            problem: problem(in: .retry)
        )
        var settings = call ?? CallSettings(level: .newest, speech: levelOneDefinition.speech)
        let (voice, voices) = FlowSettings.readVoices(fields)
        settings.voices = voices
        for occasion in Prompt.allCases {
            settings[occasion] = speech(occasion, voice: voice, fields)
        }
        call = settings
    }

    private func speech(_ occasion: Prompt, voice: String, _ fields: FieldReader) -> Speech {
        func own(_ text: String) -> Speech { Speech(text, language: language, voice: voice) }
        // These two were checked before.
        let isChecked = occasion == .first || occasion == .retry
        let text = fields.string(occasion.setting, default: "") {
            isChecked ? nil : problem(in: occasion)($0)
        }
        guard text.isEmpty else { return own(text) }
        let asksAgain = occasion == .retry || occasion == .incomplete
        // A caller who has pressed another key hears the request again.
        if asksAgain, kind == .approve { return own(prompt) }
        // In a `speak` flow the call is not what is verified.
        let standard =
            kind == .speak && occasion == .otherCall
            ? "Thank you. Goodbye." : levelOneDefinition.speech(occasion).text
        guard LanguageTag.primary(language) != "en" else { return own(standard) }
        // Asking again in the caller's language is better than explaining in English.
        let repeatsPrompt = asksAgain && fields.has("prompt")
        if occasion.isHeard(
            in: kind,
            hasFraudKey: kind == .approve || call?.speakHasFraudKey == true
        ) {
            fields.document.warn(
                fields.path.appending(occasion.setting),
                "has no translation for \(language); callers hear "
                    + (repeatsPrompt ? "prompt instead" : "the English default")
            )
        }
        return repeatsPrompt ? own(prompt) : Speech(standard)
    }

    /// Reads one voice for all platforms, or an object of voices by platform.
    private static func readVoices(_ fields: FieldReader) -> (String, [Variable]) {
        func problem(_ text: String) -> String? {
            Token.isValid(text.utf8) ? nil : "must be the name of a voice, such as Polly.Joanna"
        }
        guard fields.isObject("voice") else {
            return (fields.string("voice", default: "", problem: problem), [])
        }
        let voices = fields.object("voice")
        defer { voices.close() }
        let all = providerNames.sorted().map {
            Variable(name: $0, value: voices.string($0, default: "", problem: problem))
        }
        return ("", all.filter { !$0.value.isEmpty })
    }

    private func problem(in occasion: Prompt) -> (String) -> String? {
        { [kind] text in
            if let problem = FlowSettings.promptProblem(text) { return problem }
            let hasCode = PromptTemplate.names(in: text).contains(PromptTemplate.code)
            guard kind == .speak, hasCode != (occasion == .code) else { return nil }
            return hasCode
                ? "must not contain {code}, which only code_prompt reads out"
                : "must contain {code}"
        }
    }

    private static func promptProblem(_ text: String) -> String? {
        guard !text.utf8.contains(where: { $0 == 0x0a || $0 == 0x0d }) else {
            return
                "must not contain a line break; to continue on the next line, end the line with \\"
        }
        // It is spoken through XML or JSON, neither of which carries control characters.
        guard (1...1000).contains(text.utf8.count),
            text.unicodeScalars.allSatisfy({ $0.value >= 0x20 && $0.value != 0x7f })
        else { return "must be 1…1000 bytes of text without control characters" }
        return nil
    }

}

extension Prompt {
    fileprivate var setting: String {
        switch self {
        case .first: "prompt"
        case .retry: "retry_prompt"
        case .incomplete: "incomplete_prompt"
        case .hold: "hold_prompt"
        case .otherCall: "other_call_prompt"
        case .error: "error_prompt"
        case .code: "code_prompt"
        case .approved: "approved_prompt"
        case .fraud: "fraud_prompt"
        case .lateFraud: "late_fraud_prompt"
        }
    }

    fileprivate func isHeard(in kind: FlowKind, hasFraudKey: Bool) -> Bool {
        switch self {
        case .first, .hold, .otherCall, .error: true
        case .retry: kind != .speak
        case .incomplete: kind == .code
        case .code: kind == .speak
        case .approved: kind == .approve
        case .fraud, .lateFraud: hasFraudKey
        }
    }
}
