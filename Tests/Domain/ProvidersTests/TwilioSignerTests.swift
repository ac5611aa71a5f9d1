import Digest
import HTTP
import Providers
import Testing
import Verification

@Suite("Twilio: the key that signed, and text outside ASCII")
struct TwilioSignerTests {
    private let form = Example.document()

    @Test("an Auth Token is named by its fingerprint, wherever it stands in the list")
    func authToken() throws {
        let name = "twilio:" + Hex.string(SHA256.hash(of: Array(Example.token.utf8))).prefix(8)
        for tokens in [[Example.token, "other"], ["other", Example.token]] {
            let received = try Example.provider(tokens).receive(
                Example.post(form),
                at: [Example.origin()]
            )
            #expect(received.signer == name)
        }
    }

    @Test("a shared key is named by its ID")
    func sharedKey() throws {
        let key = TwilioSharedKey(id: "SK1", secret: Secret(Example.token), algorithms: [.sha1])
        var request = Example.post(form)
        request.headers.append(
            "X-Twilio-Webhooks-Signature-Settings",
            "key=SK1,algorithm=HMAC_SHA1"
        )
        let provider = try TwilioProvider(secrets: [], sharedKeys: [key])
        #expect(try provider.receive(request, at: [Example.origin()]).signer == "twilio:SK1")
    }

    // U+212A normalizes to K, and U+017F has the upper case S. Text that matches neither was not normalized, which
    // is what takes quadratic time for combining marks.
    @Test(
        "the settings header is compared as bytes",
        arguments: [
            ("key=S\u{212A}1,algorithm=HMAC_SHA1", AuthenticationFailure.unknownKey),
            ("key=SK1,algorithm=HMAC_\u{17F}HA1", .unsupportedAlgorithm),
            (
                "key=SK1,algorithm=a" + String(repeating: "\u{301}\u{316}", count: 3900),
                .unsupportedAlgorithm
            ),
        ]
    )
    func settings(header: String, failure: AuthenticationFailure) throws {
        let key = TwilioSharedKey(id: "SK1", secret: Secret(Example.token), algorithms: [.sha1])
        var request = Example.post(form)
        request.headers.append("X-Twilio-Webhooks-Signature-Settings", header)
        #expect(throws: CallbackError.unauthenticated(failure)) {
            try TwilioProvider(secrets: [], sharedKeys: [key]).receive(
                request,
                at: [Example.origin()]
            )
        }
    }

    @Test("the account is looked up as bytes")
    func account() throws {
        let provider = try TwilioProvider(
            secrets: [],
            accountTokens: ["ACK": [Secret(Example.token)]]
        )
        let request = Example.post([("AccountSid", "AC\u{212A}"), ("CallSid", "CA1")])
        #expect(throws: CallbackError.unauthenticated(.unknownKey)) {
            try provider.receive(request, at: [Example.origin()])
        }
    }
}
