@testable import TestSupport
import Configuration
import ConfigurationIO
import Testing
import Verification

@Suite("prompts and agents in the configuration")
struct ConfigurationPromptTests {
    private func read(_ flows: String) throws -> NodeConfiguration {
        var lines = ConfigurationFixture.lines
        (lines[8], lines[21]) = ("peer: '127.0.0.1:9101',", flows)
        return try ConfigurationFixture.read(lines)
    }

    private func flow(_ settings: String) throws -> FlowSettings {
        try #require(read("app: { \(settings) },").flow(named: "app"))
    }

    @Test(
        "a flow in a built-in language has no English prompt",
        arguments: ["es-MX", "fr", "de-DE", "pt-BR", "it-IT", "ja-JP", "HI-in"],
        [
            "'code'", "'confirm'", "'speak', fraud_key: '9'", "'approve'",
            "'approve', drawn_digits: 3", "'speak', drawn_digits: 2, fraud_key: '9'",
            "'code', full_prompt: true, fraud_key: '9'",
        ]
    )
    func builtIn(language: String, kind: String) throws {
        let settings = "kind: \(kind), on_machine: 'continue'"
        let english = try flow(settings).definition
        let own = try flow("\(settings), language: '\(language)'").definition
        #expect(try flow("\(settings), languages: { '\(language)': {} }").translations == [own])
        for prompt in Prompt.allCases where !english.speech(prompt).text.isEmpty {
            let (speech, original) = (own.speech(prompt), english.speech(prompt).text)
            #expect(speech.language == language && !speech.text.isEmpty && speech.text != original)
            #expect(PromptTemplate.names(in: speech.text) == PromptTemplate.names(in: original))
        }
    }

    @Test(
        "each region hears its own name of the pound key",
        arguments: [
            ("en-GB", "hash key"), ("en-US", "pound key"), ("es-MX", "gato"), ("fr-CA", "carré"),
            ("pt-PT", "cardinal"), ("pt-BR", "sustenido"),
        ]
    )
    func poundKey(language: String, name: String) throws {
        let flow = try flow("kind: 'approve', drawn_digits: 3, language: '\(language)'")
        #expect(flow.definition.speech(.entry).text.contains(name))
    }

    @Test("a speak flow's own prompts keep their words")
    func ownSpeakPrompts() throws {
        let own =
            "kind: 'speak', on_machine: 'continue', prompt: 'Hello.', code_prompt: 'It is {code}.'"
        let whole = try flow(own).definition
        #expect(whole.speech(.first).text == "Hello." && !whole.hasEntryPrompt)
        #expect(whole.speech(.code).text == "It is {code}." && whole.speech(.replay).text.isEmpty)
    }

    @Test("the operator is told which languages Asterisk's voice may lack")
    func asteriskNotes() throws {
        let languages = "ja: {}, de: {}, fr: {voice: {asterisk: 'siwis'}}, gn: {prompt: 'Mba.'}"
        let notes = try VoiceWarnings.notesForAsterisk(
            flow("kind: 'code', languages: { \(languages) }")
        )
        try #require(notes.count == 3)
        #expect(notes[0].contains("kanji") && notes[1].contains("de gets English numbers"))
        #expect(notes[2].contains("cannot say numbers from 11 on in gn"))
    }

    @Test(
        "a language without built-in prompts is warned of the English one after a keyed code",
        arguments: [("nl", "9", true), ("nl", "*", false), ("de", "9", false)]
    )
    func keyedCode(language: String, key: String, warns: Bool) throws {
        let settings =
            "kind: 'speak', on_machine: 'continue', language: '\(language)', fraud_key: '\(key)'"
        let warnings = try read("app: { \(settings) },").warnings(with: SecretsFixture.read())
        #expect(warnings.contains { $0.contains("asked in English") } == warns)
    }

    @Test("a flow's own prompt gets instructions only if the flow has an entry_prompt")
    func instructions() throws {
        let settings =
            "kind: 'approve', on_machine: 'continue', fraud_key: '*', prompt: 'Pay?', languages: { de: { prompt: 'Zahlen?' } }"
        let whole = try flow(settings)
        #expect(!whole.definition.hasEntryPrompt && !whole.translations[0].hasEntryPrompt)
        #expect(whole.notes.last?.hasSuffix("entry_prompt") == true)
        let split = try flow("\(settings), entry_prompt: 'Press {approve_key} or {fraud_key}.'")
        #expect(split.definition.words(.entry, variables: []) == "Press 1 or star.")
        #expect(split.translations[0].speech(.entry).text.contains("oder die Sterntaste"))
    }

    @Test(
        "every built-in prompt that asks for drawn digits speaks them",
        arguments: ["approve", "speak"]
    )
    func drawnPrompts(kind: String) throws {
        let drawn = try flow("kind: '\(kind)', drawn_digits: 3")
        for prompt in [Prompt.first, .retry, .incomplete] {
            #expect(drawn.definition.speech(prompt).text.hasSuffix("{drawn_digits}."))
        }
        #expect(drawn.notes.isEmpty && PromptTemplate.variables(of: drawn.definition).isEmpty)
    }

    @Test(
        "a setting that would let a recording pass, or strand a person, is refused",
        arguments: [
            ("'approve', drawn_digits: 3, fraud_key: '7'", "fraud_key: must be 9"),
            ("'code', entry_prompt: 'Now.'", "entry_prompt: needs a flow of kind approve"),
            (
                "'approve', prompt: '{amount}', entry_prompt: 'Pay {amount}.'",
                "entry_prompt: must not contain {amount}"
            ),
            ("'approve', variables: { amount: 'money' }", "prompt: must contain {amount}"),
            ("'approve', prompt: '{a}', variables: { a: 'cash' }", "a: must be one of money"),
            (
                "'approve', prompt: '{a}', fraud_prompt: '{b}', variables: { a: 'text' }",
                "fraud_prompt: contains {b}"
            ),
            (
                "'approve', prompt: '{a}', variables: { a: 'text' }, languages: { de: { prompt: 'x' } }",
                "de.prompt: must contain {a}"
            ),
            (
                "'approve', fraud_key: '*', agent_key: '*'",
                "agent_key: is a key that has another meaning"
            ),
            ("'approve', drawn_digits: 5", "drawn_digits: must be"),
            ("'code', drawn_digits: 3", "drawn_digits: needs a flow of kind approve or speak"),
            (
                "'approve', drawn_digits: 3, prompt: 'Press 1.'",
                "prompt: must contain {drawn_digits}"
            ),
            (
                "'speak', drawn_digits: 3, languages: { de: { prompt: 'Eins.' } }",
                "de.prompt: must contain"
            ),
            ("'speak', drawn_digits: 3, retry_prompt: 'No.'", "retry_prompt: must contain"),
            (
                "'speak', drawn_digits: 3, hold_prompt: '{drawn_digits}'",
                "hold_prompt: must not contain"
            ),
            (
                "'approve', drawn_digits: 3, prompt: '{approve_key} {drawn_digits}'",
                "must not contain {approve_key}"
            ),
            ("'approve', full_prompt: true", "full_prompt: needs a flow of kind code"),
            ("'code', fraud_key: '9'", "fraud_key: needs full_prompt"),
            (
                "'code', full_prompt: true, fraud_key: '9', digits: 1",
                "fraud_key: needs codes of at least 2"
            ),
            (
                "'code', full_prompt: true, verified_prompt: 'Paid {amount}.'",
                "prompt: must contain {amount}"
            ),
        ]
    )
    func badEntries(settings: String, finding: String) {
        let error = #expect(throws: ConfigurationError.self) { try flow("kind: \(settings)") }
        #expect(error?.description.contains(finding) == true)
    }

    @Test("another language asks again with its prompt, and is warned of the English ones")
    func otherLanguage() throws {
        let configuration = try read("app: { kind: 'code', language: 'nl-NL', prompt: 'Code?' },")
        let dutch = try #require(configuration.flow(named: "app")).definition
        #expect(
            dutch.speech(.retry) == dutch.speech(.first)
                && dutch.speech(.verified).language == "en-US"
        )
        let warnings = configuration.warnings(with: try SecretsFixture.read())
        #expect(warnings.contains { $0.contains("flows.app.verified_prompt: has no translation") })
    }

    @Test("flows have the fingerprints that release 0.2.0 gives them")
    func fingerprints() throws {
        let found = try read(
            """
            g: { kind: 'code', language: 'de-DE', languages: { 'fr-FR': { prompt: 'Code ?' }, 'nl-NL': { prompt: 'Code?' } } },
            s: { kind: 'speak', on_machine: 'continue', language: 'es', prompt: 'Hola', voice: 'alice' },
            a: { kind: 'approve', on_machine: 'continue', language: 'ja', languages: { 'en-GB': { prompt: 'Press' } } },
            c: { kind: 'confirm' },
            """
        ).fingerprints
        #expect(
            ["g", "s", "a", "c", "default"].map { found["flows.\($0)"] } == [
                "e54073d2413a825d", "50969f8bb93d78bb", "10a56b776ea1dabe", "74bb8a5cc284119a",
                "c55f1edca5344e54",
            ]
        )
    }

    @Test(
        "each new setting changes the flow's fingerprint",
        arguments: [
            "verified_prompt: 'Yes.'", "agent_url: 'https://bank.example/ivr/help'",
            "speech_label: 'main'",
            "prompt: { audio: 'https://a.example/1.mp3', text: 'Please enter your code.' }",
        ]
    )
    func newSettings(setting: String) throws {
        let flows = try ["", setting].map {
            try read("app: { kind: 'code', \($0) },").fingerprints["flows.app"]
        }
        #expect(flows[0] != flows[1])
    }

    @Test("a prompt can name the agent's key")
    func agentKey() throws {
        let settings =
            "kind: 'approve', on_machine: 'continue', prompt: 'Help: {agent_key}', agent_url: 'https://bank.example/ivr/a', agent_key: '0'"
        let flow = try flow(settings).definition
        #expect(
            flow.words(.first, variables: []) == "Help: 0"
                && PromptTemplate.variables(of: flow).isEmpty
        )
    }

    @Test("a recording keeps its text, and an approval repeats it")
    func recording() throws {
        let settings =
            "kind: 'approve', on_machine: 'continue', prompt: { audio: 'https://a.example/1.mp3', text: 'Press {approve_key}.' }"
        let flow = try flow(settings).definition
        #expect(flow.speech(.retry).audio == "https://a.example/1.mp3")
        #expect(flow.words(.first, variables: []) == "Press 1.")
    }

    @Test(
        "bad input names its field",
        arguments: [
            (
                "kind: 'code', prompt: { audio: 'https://a.example/1', text: 'Pay {amount}.' }",
                "prompt.text: must not contain {amount}"
            ),
            (
                "kind: 'speak', on_machine: 'continue', code_prompt: { audio: 'https://a.example/1', text: '{code}' }",
                "code_prompt.text: must not contain {code}"
            ),
            (
                "kind: 'code', prompt: { audio: 'https://a.example/{{From}}', text: 'Code?' }",
                "prompt.audio: is not a plain"
            ),
            ("kind: 'code', prompt: { audio: 'https://a.example/1' }", "prompt.text: is missing"),
            (
                "kind: 'code', agent_url: 'https://other.example/'",
                "agent_url: is not under any of the allowed targets"
            ),
            ("kind: 'code', agent_key: '*'", "agent_key: needs agent_url"),
            (
                "kind: 'code', agent_url: 'https://bank.example/ivr/a', agent_key: '#'",
                "agent_key: must be one digit or *"
            ),
            (
                "kind: 'approve', on_machine: 'continue', agent_url: 'https://bank.example/ivr/a', agent_key: '9'",
                "agent_key: is a key that has another meaning"
            ),
            (
                "kind: 'code', agent_url: 'https://bank.example/ivr/a', targets: { verified: 'https://BANK.example:443/ivr/a?#rc=2' }",
                "targets.verified: must differ"
            ),
            (
                "kind: 'code', prompt: 'Code?', languages: { de: {} }",
                "languages.de.prompt: is required"
            ),
        ]
    )
    func badInput(settings: String, finding: String) {
        let findings = ConfigurationFixture.findings([22: "app: { \(settings) },"])
        #expect(findings.contains("flows.app.\(finding)"), "\(findings)")
    }
}
