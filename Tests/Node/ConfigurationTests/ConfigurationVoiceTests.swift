@testable import TestSupport
import Configuration
import ConfigurationIO
import Testing

@Suite("warnings about languages and voices that a platform lacks")
struct ConfigurationVoiceTests {
    private static let others = """
        signalwire: { secrets: ['signalwire-secret-01'] }, plivo: { secrets: ['plivo-secret-000001'] },
        jambonz: { secrets: ['jambonz-secret-0001'] }, vxml: {},
        telnyx: { public_keys: ['0EqyMnQrtKs6E2i9RhXk5tAiSrcaAWuvhSCjMsl3hzc='] },
        vonage: { accounts: [{ api_key: 'a1b2c3d', secrets: ['vonage-secret-00001'] }] },
        bandwidth: { accounts: [{ username: 'user', passwords: ['bandwidth-secret-01'] }] },
        """

    /// Twilio is always configured, and the flow's first prompt is the default one.
    private func warnings(_ settings: String, platforms: String = others) throws -> [String] {
        var (lines, secrets) = (ConfigurationFixture.lines, SecretsFixture.lines)
        lines[21] = "app: { kind: 'code', hold_prompt: 'Moment.', \(settings) },"
        secrets[7] = "providers: { \(platforms)"
        return try ConfigurationFixture.read(lines).warnings(with: SecretsFixture.read(secrets))
            .filter { $0.contains("has no voice") }
            .map { $0.replacing("etc/node-1.json5: flows.app.", with: "") }
    }

    @Test(
        "a language that every platform has in some region needs no warning",
        arguments: ["en-US", "de", "de-DE", "DE-at", "es-MX", "fr", "it", "ja", "zh"]
    )
    func listed(language: String) throws {
        #expect(try warnings("language: '\(language)'") == [])
    }

    @Test("a missing language is reported for the configured platforms only")
    func language() throws {
        #expect(
            try warnings("language: 'hi-IN'") == [
                "language: bandwidth has no voice for hi-IN; "
                    + "callers hear its default voice for en-US instead, and may not understand it"
            ]
        )
        #expect(try warnings("language: 'hi-IN'", platforms: "") == [])
    }

    @Test("one voice for all platforms is reported for each that lacks it")
    func sharedVoice() throws {
        #expect(
            try warnings("language: 'es-MX', voice: 'alice'") == [
                "voice: bandwidth has no voice alice for es-MX; callers hear its default voice for es-MX instead",
                "voice: plivo has no voice alice for es-MX; callers hear the voice Polly.Mia for es-MX instead",
                "voice: vonage has no voice alice for es-MX; callers hear its default voice for es-MX instead",
            ]
        )
    }

    @Test("a translation's language and voices are reported at its fields")
    func translations() throws {
        let found = try warnings(
            """
            languages: {
              pt: { prompt: 'Código?' },
              de: { prompt: 'Code?', voice: { twilio: 'Polly.Joanna', vonage: '1', vxml: 'Anna' } },
            }
            """
        )
        #expect(
            found.map { $0.prefix { $0 != ";" } } == [
                "languages.pt: bandwidth has no voice for pt",
                "languages.de.voice.twilio: twilio has no voice Polly.Joanna for de",
            ]
        )
    }
}
