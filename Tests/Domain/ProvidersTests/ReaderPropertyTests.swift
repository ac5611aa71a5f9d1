import Digest
import HTTP
import Providers
import Testing
import Verification

@Suite("seeded changes to platforms' requests") struct ReaderPropertyTests {
    private struct SplitMix64: RandomNumberGenerator {
        var state: UInt64
        mutating func next() -> UInt64 {
            state &+= 0x9e37_79b9_7f4a_7c15
            var z = state
            z = (z ^ z >> 30) &* 0xbf58_476d_1ce4_e5b9
            z = (z ^ z >> 27) &* 0x94d0_49bb_1331_11eb
            return z ^ z >> 31
        }
    }

    private func mutated(_ text: some Sequence<UInt8>, _ random: inout SplitMix64) -> [UInt8] {
        let syntax = Array(#".=-_&%+{}[]":,\0Aa"#.utf8)
        var bytes = Array(text)
        for _ in 0..<Int.random(in: 1...3, using: &random) {
            let place = Int.random(in: bytes.indices, using: &random)
            let byte = syntax[Int.random(in: syntax.indices, using: &random)]
            switch Int.random(in: 0..<4, using: &random) {
            case 0: bytes[place] ^= 1 << UInt8.random(in: 0..<8, using: &random)
            case 1: bytes[place] = byte
            case 2: bytes.insert(byte, at: place)
            default: bytes.remove(at: place)
            }
        }
        return bytes
    }

    @Test("no changed JWT is accepted")
    func changedToken() throws {
        var random = SplitMix64(state: 1)
        let stage = try Stage(.vonage)
        var request = try stage.request(.answer)
        let token = Array(try #require(request.headers.first("authorization")).utf8.dropFirst(7))
        var reasons: Set<AuthenticationFailure?> = []
        for _ in 0..<2000 {
            let text = String(decoding: mutated(token, &random), as: UTF8.self)
            if text.utf8.elementsEqual(token) { continue }
            request.headers = Headers([
                ("Content-Type", "application/json"), ("Authorization", "Bearer \(text)"),
            ])
            reasons.insert(try stage.refusal(of: request))
        }
        #expect(reasons == [.malformedHeader, .unsupportedAlgorithm, .signatureMismatch])
    }

    @Test("a JWT with changed and signed claims passes only with the issuer, key and hash intact")
    func changedClaims() throws {
        var random = SplitMix64(state: 2)
        let stage = try Stage(.vonage)
        var request = try stage.request(.answer)
        let parts = try #require(request.headers.first("authorization")).dropFirst(7)
            .split(separator: ".")
        let claims = try #require(Base64.decodeURL(ArraySlice(parts[1].utf8)))
        let key = HMACKey(algorithm: .sha256, key: Array(Platform.secret.utf8))
        var reasons: Set<AuthenticationFailure> = []
        for _ in 0..<2000 {
            let changed = mutated(claims, &random)
            let text = "\(parts[0]).\(Base64.urlString(changed))"
            let signature = Base64.urlString(key.authenticate(Array(text.utf8)))
            request.headers = Headers([
                ("Content-Type", "application/json"),
                ("Authorization", "Bearer \(text).\(signature)"),
            ])
            if let reason = try stage.refusal(of: request) {
                reasons.insert(reason)
                continue
            }
            let passed = String(decoding: changed, as: UTF8.self)
            #expect(passed.contains(#""Vonage""#) && passed.contains(#""a1b2c3d""#))
            #expect(passed.lowercased().contains(Hex.string(SHA256.hash(of: request.body))))
        }
        #expect(
            reasons == [
                .malformedHeader, .issuerMismatch, .unknownKey, .timestampOutOfTolerance,
                .bodyNotCovered, .bodyHashMismatch,
            ]
        )
    }

    /// These two sign no body, so changed bodies reach the JSON and form readers.
    @Test(
        "a changed body is malformed, or gives a valid call and keys",
        arguments: [Platform.bandwidth, .vxml]
    )
    func changedBody(platform: Platform) throws {
        var random = SplitMix64(state: 3)
        let stage = try Stage(platform)
        let good = try stage.request(.keys(Stage.code), to: stage.send(.answer).gatherURL)
        var refused = 0
        for _ in 0..<1000 {
            var request = good
            request.body = mutated(good.body, &random)
            do {
                let received = try stage.receive(request)
                #expect(received.isIgnored || CallID.isValid(received.call.utf8))
                let keys = received.digits?.bytes ?? []
                #expect(keys.allSatisfy { "0123456789*#ABCD".utf8.contains($0) })
            } catch CallbackError.malformed { refused += 1 }
        }
        #expect((100...900).contains(refused))
    }
}
