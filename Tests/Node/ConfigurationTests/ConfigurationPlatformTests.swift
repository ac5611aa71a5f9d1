@testable import TestSupport
import Configuration
import ConfigurationIO
import Providers
import Testing
import Verification

@Suite("the platforms' secrets, and flows in several languages")
struct ConfigurationPlatformTests {
    private static let publicKey = "0EqyMnQrtKs6E2i9RhXk5tAiSrcaAWuvhSCjMsl3hzc="

    private func flow(_ settings: String) throws -> (flow: FlowSettings, warnings: [String]) {
        var lines = ConfigurationFixture.lines
        lines[8] = "peer: '127.0.0.1:9101',"
        lines[21] = "app: { \(settings) },"
        let configuration = try ConfigurationFixture.read(lines)
        let warnings = configuration.warnings(with: try SecretsFixture.read())
        return (
            try #require(configuration.flow(named: "app")),
            warnings.map { String($0.split(separator: ": ")[1]) }
        )
    }

    @Test("a platform is served only if it has an entry")
    func entries() throws {
        func names(_ entries: String) throws -> [String] {
            var lines = SecretsFixture.lines
            lines[7] = "providers: { \(entries)"
            return try SecretsFixture.read(lines).providers.values.map { $0.name }.sorted()
        }
        #expect(try names("") == ["twilio"])
        #expect(try names("vxml: { enabled: false },") == ["twilio"])
        let all = """
            signalwire: { secrets: ['signalwire-key-0001'] },
            telnyx: { public_keys: ['\(Self.publicKey)', '\(String(repeating: "1a", count: 32))'] },
            vonage: { accounts: [{ api_key: 'a1b2c3d', secrets: ['vonage-secret-0001'] }] },
            plivo: { secrets: ['plivo-secret-0001', 'plivo-secret-0002'] },
            jambonz: { secrets: ['jambonz-secret-0001'] },
            asterisk: { secrets: ['asterisk-secret-0001'] },
            bandwidth: { accounts: [{ username: 'user', passwords: ['bandwidth-pass-0001'] }] },
            vxml: {},
            """
        #expect(try names(all) == providerNames.sorted())
    }

    @Test(
        "a bad entry is named with its line, and no secret is quoted",
        arguments: [
            ("signalwire: {}", "signalwire.secrets"), ("plivo: { secrets: [] }", "plivo.secrets"),
            ("jambonz: { secrets: ['hidden with spaces'] }", "jambonz.secrets[0]"),
            ("jambonz: { secrets: ['hidden-secret-0001'], key: 1 }", "jambonz.key"),
            ("telnyx: {}", "telnyx.public_keys"),
            ("telnyx: { public_keys: [] }", "telnyx.public_keys"),
            ("telnyx: { public_keys: ['hidden'] }", "telnyx.public_keys[0]"),
            ("vonage: {}", "vonage.accounts"), ("vonage: { accounts: [] }", "vonage.accounts"),
            (
                "vonage: { accounts: [{ secrets: ['hidden-secret-0001'] }] }",
                "vonage.accounts[0].api_key"
            ),
            ("vonage: { accounts: [{ api_key: 'a' }] }", "vonage.accounts[0].secrets"),
            (
                "bandwidth: { accounts: [{ username: 'a:b', passwords: ['hidden-secret-0001'] }] }",
                "bandwidth.accounts[0].username"
            ),
            ("vxml: { enabled: 'yes' }", "vxml.enabled"), ("nexmo: {}", "nexmo"),
        ]
    )
    func badEntries(entry: String, field: String) {
        let findings = SecretsFixture.findings([8: "providers: { \(entry),"])
        #expect(findings.hasPrefix("secrets.json5:8: providers.\(field): "))
        #expect(!findings.contains("hidden") && !findings.contains("\n"))
    }

    @Test("a translation has its own prompts and voices, and the flow's other settings")
    func translations() throws {
        let (flow, warnings) = try flow(
            """
            kind: 'code', digits: 8, timeout: 20, voice: { vonage: '2', twilio: 'Polly.Joanna' },
            hold_prompt: 'Hold on.',
            languages: {
              'de-DE': { prompt: 'Code?', hold_prompt: 'Moment.', voice: 'Polly.Hans' },
              'en-GB': { prompt: 'Your code, please.' },
            }
            """
        )
        #expect(
            flow.definition.call?.voices == [
                Variable(name: "twilio", value: "Polly.Joanna"),
                Variable(name: "vonage", value: "2"),
            ]
        )
        #expect(flow.translations.map(\.language) == ["de-DE", "en-GB"])
        let german = try #require(flow.translations.first)
        #expect(german.digits == 8 && german.call?.timeoutSeconds == 20)
        #expect(german.call?.voices == [])
        #expect(german.speech(.hold) == Speech("Moment.", language: "de-DE", voice: "Polly.Hans"))
        #expect(german.speech(.retry).text.hasPrefix("Dieser Code ist nicht richtig."))
        #expect(
            german.speech(.error).language == "de-DE" && german.speech(.error).voice == "Polly.Hans"
        )
        #expect(warnings == [])
    }

    @Test("a translation with other variables is reported")
    func otherVariables() throws {
        let read = try flow(
            "kind: 'approve', on_machine: 'continue', prompt: 'Pay {order}?', languages: { 'en-GB': { prompt: 'Pay?' } }"
        )
        #expect(read.warnings == ["flows.app.languages.en-GB"])
    }

    @Test(
        "a variable that a translation's request leaves out is named, though another prompt has it"
    )
    func missingVariable() throws {
        var lines = ConfigurationFixture.lines
        lines[21] = """
            app: { kind: 'approve', on_machine: 'continue', prompt: 'Pay {order} to {payee}?',
            languages: { 'en-GB': { prompt: 'Pay {payee}?', approved_prompt: 'Paid {order}.' } } },
            """
        let warnings = try ConfigurationFixture.read(lines).warnings(with: SecretsFixture.read())
        #expect(warnings.contains { $0.hasSuffix("leaves out {order}") }, "\(warnings)")
    }

    @Test(
        "protections are off unless set, and the half of a guess limit that is left out is the shared one"
    )
    func protections() throws {
        #expect(try flow("kind: 'code'").flow.protections == FlowProtections())
        let set = try flow(
            """
            kind: 'speak', on_machine: 'continue', fraud_key: '7', max_attempts: { count: 5, seconds: 600 },
            lock_seconds: 60, max_locks: 0, fraud_lock_seconds: 3600, require_subject: true
            """
        ).flow
        #expect(set.protections.limits.maxAttempts == .init(count: 5, seconds: 600))
        #expect(set.protections.limits.guessLimit == GuessLimit(failures: 100, lockSeconds: 60))
        #expect(set.protections.limits.fraudLockSeconds == 3600 && set.protections.requiresSubject)
        #expect(
            set.definition.words(.entry, variables: []).hasSuffix(
                "Press 7 if you did not ask for it."
            )
        )
        // An IVR or an app can report fraud without a key.
        #expect(try flow("kind: 'code', fraud_lock_seconds: 5").warnings.isEmpty)
    }

    @Test(
        "a missing translation is reported only for prompts that the kind plays",
        arguments: [
            (
                "confirm",
                [
                    "retry", "hold", "other_call", "error", "verified", "rejected", "expired",
                    "handled",
                ]
            ),
            (
                "speak",
                [
                    "hold", "other_call", "error", "code", "verified", "rejected", "expired",
                    "goodbye",
                ]
            ),
            (
                "approve",
                [
                    "hold", "other_call", "error", "approved", "fraud", "late_fraud", "rejected",
                    "expired", "goodbye", "handled",
                ]
            ),
        ]
    )
    func missingTranslations(kind: String, prompts: [String]) throws {
        let settings =
            "kind: '\(kind)', on_machine: 'continue', language: 'nl-NL', prompt: 'Hallo.'"
        let warnings = try flow(settings).warnings
        #expect(warnings == prompts.map { "flows.app.\($0)_prompt" })
    }

    @Test("an approval has its keys, and repeats its request after another key")
    func approve() throws {
        let flow = try flow(
            "kind: 'approve', on_machine: 'continue', prompt: 'Pay {sum}?', approve_key: '5'"
        ).flow
        #expect(flow.call?.approveKey == "5" && flow.call?.fraudKey == "9")
        #expect(flow.definition.speech(.retry).text == "Pay {sum}?")
    }

    @Test(
        "a bad flow setting is named with its line",
        arguments: [
            ("kind: 'approve', on_machine: 'continue', approve_key: '12'", "approve_key"),
            ("kind: 'approve', on_machine: 'continue', fraud_key: '#'", "fraud_key"),
            ("kind: 'approve', on_machine: 'continue', approve_key: '9'", "fraud_key"),
            ("kind: 'speak', on_machine: 'continue', fraud_key: '1'", "fraud_key"),
            ("kind: 'code', fraud_key: '9'", "fraud_key"),
            ("kind: 'code', max_attempts: { count: 5 }", "max_attempts.seconds"),
            ("kind: 'code', max_attempts: { count: 0, seconds: 1 }", "max_attempts.count"),
            ("kind: 'code', require_subject: false, max_failures: -1", "max_failures"),
            ("kind: 'code', approve_key: '1'", "approve_key"),
            ("kind: 'speak', on_machine: 'continue', prompt: 'It is {code}.'", "prompt"),
            ("kind: 'speak', on_machine: 'continue', hold_prompt: 'It is {code}.'", "hold_prompt"),
            ("kind: 'speak', on_machine: 'continue', code_prompt: 'Listen.'", "code_prompt"),
            (
                "kind: 'speak', on_machine: 'continue', languages: { de: { prompt: '{code}' } }",
                "languages.de.prompt"
            ),
            ("kind: 'code', voice: { nexmo: 'a' }", "voice.nexmo"),
            ("kind: 'code', voice: { plivo: 'a<' }", "voice.plivo"),
            ("kind: 'code', languages: { nl: {} }", "languages.nl.prompt"),
            ("kind: 'code', languages: { de_DE: { prompt: 'a' } }", "languages.de_DE"),
            ("kind: 'code', languages: { 'EN-us': { prompt: 'a' } }", "languages.EN-us"),
            ("kind: 'code', languages: { de: { prompt: 'a', digits: 4 } }", "languages.de.digits"),
        ]
    )
    func badFlows(settings: String, field: String) {
        let findings = ConfigurationFixture.findings([22: "app: { \(settings) },"])
        #expect(findings.hasPrefix("node-1.json5:22: flows.app.\(field): "))
        #expect(!findings.contains("\n"))
    }
}
