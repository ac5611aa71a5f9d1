@testable import TestSupport
import Configuration
import ConfigurationIO
import HTTP
import Providers
import Testing
import Verification

@Suite("settings for calls and platforms")
struct ConfigurationCallTests {
    private func secrets(twilio: String) throws -> Secrets {
        var lines = SecretsFixture.lines
        lines.replaceSubrange(9...11, with: [twilio])
        return try SecretsFixture.read(lines)
    }

    private func takes(_ secrets: Secrets, account: String, key: String, settings: String? = nil)
        throws -> Bool
    {
        let form = [("AccountSid", account), ("CallSid", "CA1"), ("CallStatus", "in-progress")]
        var headers = Headers([
            ("Content-Type", "application/x-www-form-urlencoded"),
            (
                "X-Twilio-Signature",
                TwilioSignature.sign(url: "https://a.example/x", form: form, authToken: key)
            ),
        ])
        if let settings { headers.append("X-Twilio-Webhooks-Signature-Settings", settings) }
        let body = form.map { "\($0.0)=\($0.1)" }.joined(separator: "&")
        let request = Request(method: .post, target: "/x", headers: headers, body: Array(body.utf8))
        let provider = try #require(secrets.providers["twilio"])
        let origin = try #require(PublicOrigin("https://a.example"))
        return
            (try? provider.receive(
                request,
                in: CallbackContext(
                    origins: [origin],
                    keys: AttemptKeys(secrets.digestKey),
                    now: WallTime(milliseconds: 0),
                    attempt: nil
                )
            )) != nil
    }

    @Test("a token signs for the listed accounts only")
    func wholeFile() throws {
        let secrets = try SecretsFixture.read()
        #expect(try takes(secrets, account: "AC0123456789abcdef", key: "twilio-secret-0001"))
        #expect(try !takes(secrets, account: "AC0123456789abcdef", key: "twilio-secret-0002"))
        #expect(try !takes(secrets, account: "AC1", key: "twilio-secret-0001"))
    }

    @Test("each account and region has its own tokens, which sign for no other account")
    func accountTokens() throws {
        let secrets = try secrets(
            twilio: """
                account_tokens: [
                  { account: 'AC1', region: 'us1', secrets: ['first-us1-old-000', 'first-us1-new-000'] },
                  { account: 'AC1', region: 'ie1', secrets: ['first-ie1-0000000'] },
                  { account: 'AC2', secrets: ['second-0000000000'] },
                ],
                """
        )
        for key in ["first-us1-old-000", "first-us1-new-000", "first-ie1-0000000"] {
            #expect(try takes(secrets, account: "AC1", key: key))
            #expect(try !takes(secrets, account: "AC2", key: key))
        }
        #expect(try takes(secrets, account: "AC2", key: "second-0000000000"))
        #expect(try !takes(secrets, account: "AC3", key: "second-0000000000"))
    }

    @Test("a shared key is used with the algorithm that it is configured for")
    func sharedKeyAlgorithm() throws {
        let secrets = try secrets(
            twilio:
                "shared_keys: { A: { secret: 'shared-key-000001', algorithm: 'HMAC_SHA1' }, B: 'shared-key-000002' },"
        )
        #expect(
            try takes(
                secrets,
                account: "AC1",
                key: "shared-key-000001",
                settings: "key=A,algorithm=HMAC_SHA1"
            )
        )
        #expect(
            try !takes(
                secrets,
                account: "AC1",
                key: "shared-key-000002",
                settings: "key=B,algorithm=HMAC_SHA1"
            )
        )
    }

    @Test(
        "a bad setting is named with its line",
        arguments: [
            (19, "timeout: 0,", "flows.login.timeout"), (19, "voice: 'a\"b',", "flows.login.voice"),
            (19, "on_machine: 'beep',", "flows.login.on_machine"),
            (19, "hold_prompt: '',", "flows.login.hold_prompt"),
            (19, "connection_overrides: '#rc=2',", "flows.login.connection_overrides"),
            (8, "public: [],", "public"), (8, "public: ['https://a.example/'],", "public[0]"),
        ]
    )
    func badSettings(line: Int, text: String, field: String) {
        #expect(
            ConfigurationFixture.findings([line: text]).hasPrefix(
                "node-1.json5:\(line): \(field): must be"
            )
        )
    }

    @Test(
        "a missing translation or signing key is a warning, and English is never sent in another language"
    )
    func warnings() throws {
        var lines = ConfigurationFixture.lines
        lines[8] = "peer: '127.0.0.1:9101',"
        #expect(try ConfigurationFixture.read(lines).warnings(with: SecretsFixture.read()).isEmpty)
        lines[18] =
            "language: 'nl-NL', voice: 'Polly.Lotte', prompt: 'Code?', hold_prompt: 'Moment.', proof: true,"
        let configuration = try ConfigurationFixture.read(lines)
        let fields = configuration.warnings(with: try SecretsFixture.read()).map {
            $0.split(separator: ": ")[1]
        }
        #expect(
            fields
                == [
                    "retry_prompt", "incomplete_prompt", "other_call_prompt", "error_prompt",
                    "verified_prompt", "rejected_prompt", "expired_prompt", "goodbye_prompt",
                    "handled_prompt",
                    "proof",
                ].map { "flows.login.\($0)" }
        )
        let flow = try #require(configuration.flow(named: "login")).definition
        #expect(flow.speech(.retry) == Speech("Code?", language: "nl-NL", voice: "Polly.Lotte"))
        #expect(flow.speech(.otherCall) == Speech("This call could not be verified. Goodbye."))
    }

    @Test("a peer's public origin is its HTTP address only where this node's is")
    func peerOrigins() throws {
        var lines = ConfigurationFixture.lines
        lines[11] =
            "{ node: 2, region: 'eu-west', peer: '10.0.0.2:9101', http: '10.0.0.2:8101', public: 'https://b.example' },"
        #expect(
            try ConfigurationFixture.read(lines).peers.map(\.publicOrigin?.text) == [
                nil, "https://b.example", nil,
            ]
        )
        lines[7] = "public: 'http://10.0.0.1:8101',"
        #expect(
            try ConfigurationFixture.read(lines).peers.suffix(2).map(\.publicOrigin?.text) == [
                "https://b.example", "http://c.example:8101",
            ]
        )
    }
}
