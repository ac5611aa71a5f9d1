import Providers
import Verification

/// Finds the languages and voices of a flow that a platform lacks.
enum VoiceWarnings {
    /// Each warning starts with its field.
    static func of(_ flow: FlowSettings, on platforms: [String]) -> [String] {
        let path = "flows.\(flow.name)"
        return platforms.flatMap { platform in
            of(flow.definition, on: platform, at: path, languageField: "\(path).language")
                + flow.translations.flatMap {
                    let path = "\(path).languages.\($0.language)"
                    return of($0, on: platform, at: path, languageField: path)
                }
        }
    }

    private static func of(
        _ flow: FlowDefinition,
        on platform: String,
        at path: String,
        languageField: String
    ) -> [String] {
        // An untranslated prompt is in English, and has neither the flow's language nor its voice.
        var speech =
            Prompt.allCases.map(flow.speech).first { $0.language == flow.language }
            ?? Speech("", language: flow.language)
        var voiceField = "\(path).voice"
        if let own = flow.call?.voices.first(where: { $0.name == platform }) {
            speech.voice = own.value
            voiceField += ".\(platform)"
        }
        let choice = speech.voiceChoice(on: platform)
        let voice = choice.voice.isEmpty ? "its default voice" : "the voice \(choice.voice)"
        let instead = "callers hear \(voice) for \(choice.language) instead"
        var warnings: [String] = []
        if choice.lacksLanguage {
            warnings.append(
                "\(languageField): \(platform) has no voice for \(speech.language); "
                    + "\(instead), and may not understand it"
            )
        }
        if choice.lacksVoice {
            warnings.append(
                "\(voiceField): \(platform) has no voice \(speech.voice) for \(speech.language); \(instead)"
            )
        }
        return warnings
    }
}
