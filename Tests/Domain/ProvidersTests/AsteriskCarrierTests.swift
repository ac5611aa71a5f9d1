import Foundation
import HTTP
import Providers
import Testing

/// `Tests/interop asterisk` sends the request to a real Asterisk.
@Suite("The Asterisk carrier")
struct AsteriskCarrierTests {
    private func carrier() throws -> any Carrier {
        var options = CarrierOptions(from: "+15005550001")
        options.endpoint = "PJSIP/{number}@trunk"
        return try #require(CarrierKind.named("asterisk")).make(options, CarrierCredentials())
    }

    @Test("the channel gets the number, the ring time and the dial, but no node's address")
    func request() throws {
        let stage = try Stage(.asterisk)
        let call = OutboundCall(
            to: "+15005550006",
            dial: 2,
            of: stage.attempt,
            on: stage.provider,
            origin: try Example.origin(),
            fallback: nil,
            keys: Example.keys
        )
        let body = Data(try carrier().request(for: call).body)
        let fields = try #require(JSONSerialization.jsonObject(with: body) as? [String: Any])
        #expect(fields["endpoint"] as? String == "PJSIP/+15005550006@trunk")
        #expect(fields["timeout"] as? Int == call.ringSeconds)
        #expect(!String(decoding: body, as: UTF8.self).contains("://"))
        let query = try #require((fields["variables"] as? [String: String])?["VERDICT_DIAL"])
        let url = "\(stage.url)?\(query)"
        #expect(try stage.receive(stage.request(.answer, to: url), at: url).dial == 2)
    }

    @Test("another carrier is tried only if there certainly is no channel")
    func results() throws {
        let cases: [(Int, String, CarrierResult.Kind)] = [
            (200, #"{"id": "1700000000.7"}"#, .placed(call: "1700000000.7")),
            (400, #"{"message": "Invalid endpoint specified"}"#, .declined),
            (401, "", .declined), (403, "", .declined), (404, "", .declined),
            (500, #"{"error": "Allocation failed"}"#, .declined),
            (500, #"{"error": "Something else"}"#, .unknown),
            (503, "<p>Asterisk not booted</p>", .declined), (503, "no upstream", .unknown),
            (502, #"{"error": "Allocation failed"}"#, .unknown), (200, "<html>", .unknown),
        ]
        for (status, body, kind) in cases {
            let response = Response(
                status: status,
                contentType: "application/json",
                body: Array(body.utf8)
            )
            #expect(try carrier().result(of: response).kind == kind, "\(status) \(body)")
        }
    }
}
