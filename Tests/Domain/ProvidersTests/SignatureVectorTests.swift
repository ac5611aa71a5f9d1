import Digest
import Foundation
import HTTP
import Providers
import Testing
import Verification

/// Signatures from the platforms' published examples and SDKs; Twilio's have a suite of their own.
@Suite("the platforms' signature vectors") struct SignatureVectorTests {
    struct File: Decodable {
        var cases: [Vector]
    }
    struct Vector: Decodable {
        struct Configuration: Decodable {
            var signing_key, public_key, signature_secret, api_key: String?
            var auth_token, main_auth_token, username, password: String?
            var webhook_secrets: [String]?
        }
        var id: String
        var now: UInt64
        var config: Configuration
        var request: TwilioVectorTests.Vector.Message
        var expect: TwilioVectorTests.Vector.Expectation
    }

    private func provider(_ platform: Platform, _ config: Vector.Configuration) throws
        -> any Provider
    {
        let texts: [String?] = [
            config.signing_key, config.signature_secret, config.auth_token, config.main_auth_token,
            config.password,
        ]
        let secrets = config.webhook_secrets ?? texts.compactMap { $0 }
        switch platform {
        case .telnyx:
            let bytes = try #require(Base64.decode(config.public_key ?? ""))
            return TelnyxProvider(publicKeys: [try #require(Ed25519.PublicKey(bytes: bytes))])
        case .vonage:
            return VonageProvider(secrets: [config.api_key ?? "": secrets.map { Secret($0) }])
        case .bandwidth:
            return BandwidthProvider(passwords: [config.username ?? "": secrets.map { Secret($0) }])
        default: return try platform.provider(secrets: secrets)
        }
    }

    @Test(
        "each case is authentic, or refused for the reason that it names",
        arguments: [
            (Platform.signalwire, 8), (.telnyx, 6), (.vonage, 7), (.plivo, 10), (.jambonz, 8),
            (.bandwidth, 5),
        ]
    )
    func vectors(platform: Platform, count: Int) throws {
        let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
            .appendingPathComponent("Vectors/\(platform.rawValue).json")
        let vectors = try JSONDecoder().decode(File.self, from: Data(contentsOf: file)).cases
        #expect(vectors.count == count)
        for vector in vectors {
            let (origin, target) = try Example.split(vector.request.url)
            let request = Request(
                method: vector.request.method == "GET" ? .get : .post,
                target: target,
                headers: Headers(vector.request.headers.map { ($0.key, $0.value) }),
                body: Array(vector.request.body.utf8)
            )
            let context = CallbackContext(
                origins: [origin],
                keys: Example.keys,
                now: WallTime(milliseconds: vector.now * 1000),
                attempt: nil
            )
            let provider = try provider(platform, vector.config)
            var found = "ok"
            do throws(CallbackError) { _ = try provider.read(request, in: context) } catch {
                // An authentic request may be of a product whose bodies Verdict does not read.
                if case .unauthenticated(let reason) = error { found = reason.rawValue }
            }
            // Plivo's V2 covers neither query nor body.
            let isV2 = vector.id == "plivo-03-sdk-v2"
            #expect(found == (isV2 ? "missing_header" : vector.expect.reason), "\(vector.id)")
        }
    }
}
