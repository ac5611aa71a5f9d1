import Foundation
import HTTP
import Providers
import Testing
import Verification

/// `Tests/interop carriers` compares the requests with those of the vendors' SDKs.
@Suite("Carriers")
struct CarrierTests {
    private static let number = "+15005550006"

    private func carrier(_ platform: Platform) throws -> any Carrier {
        var credentials = CarrierCredentials()
        (credentials.account, credentials.password) = ("AC1", Secret("password"))
        credentials.token = Secret("token")
        let kind = try #require(CarrierKind.named(platform.rawValue))
        return kind.make(CarrierOptions(from: "+15005550001"), credentials)
    }

    private func call(on stage: Stage, fallback: String? = Stage.otherOrigin) throws -> OutboundCall
    {
        OutboundCall(
            to: Self.number,
            dial: 2,
            of: stage.attempt,
            on: stage.provider,
            origin: try Example.origin(),
            fallback: fallback.flatMap { PublicOrigin($0) },
            keys: Example.keys
        )
    }

    /// The request's top-level fields.
    private func fields(_ call: OutboundCall, on platform: Platform) throws -> [String: String] {
        let request = try carrier(platform).request(for: call)
        guard request.headers.hasMediaType("application/json") else {
            return Dictionary(try Form(request.body).pairs.map { ($0.name, $0.value) }) {
                "\($0) \($1)"
            }
        }
        let object = try JSONSerialization.jsonObject(with: Data(request.body))
        return try #require(object as? [String: Any]).mapValues { "\($0)" }
    }

    private func result(_ platform: Platform, _ status: Int, _ body: String = "{}") throws
        -> CarrierResult
    {
        try carrier(platform).result(
            of: Response(status: status, contentType: "application/json", body: Array(body.utf8))
        )
    }

    @Test("every platform but VoiceXML has a carrier")
    func kinds() {
        #expect(CarrierKind.all.map(\.provider) == providerNames.filter { $0 != "vxml" })
    }

    @Test(
        "a fallback URL and machine detection are sent only if the call has them",
        arguments: Platform.hosted
    )
    func options(platform: Platform) throws {
        let stage = try Stage(platform)
        func names(_ call: OutboundCall) throws -> Set<String> {
            Set(try fields(call, on: platform).keys.map { $0.lowercased() })
        }
        var plain = try call(on: stage, fallback: nil)
        let usual = try names(plain)
        let forFallback = try names(call(on: stage)).subtracting(usual)
        #expect(forFallback.isEmpty == [.vonage, .jambonz].contains(platform))
        #expect(forFallback.allSatisfy { $0.contains("fallback") })
        plain.detectsMachine = true
        let forDetection = try names(plain).subtracting(usual)
        #expect(
            !forDetection.isEmpty
                && forDetection.allSatisfy { $0.contains("machine") || $0 == "amd" }
        )
    }

    @Test(
        "the callbacks of a placed call are accepted, told apart, and name the dial",
        arguments: Platform.hosted
    )
    func callbacks(platform: Platform) throws {
        let stage = try Stage(platform)
        let call = try call(on: stage)
        let sent = try fields(call, on: platform)
        func receive(
            _ message: Platform.Message,
            at url: String,
            login: [String] = ["username", "password"]
        )
            throws -> NormalizedCallback
        {
            let login = login.compactMap { sent[$0] }.joined(separator: ":")
            let received = try stage.receive(stage.request(message, to: url, login: login), at: url)
            #expect(received.dial == 2 && received.isAuthentic && !received.isIgnored)
            return received
        }
        let first = try receive(.answer, at: call.url)
        #expect(first.event == .answered && first.wantsDocument && !first.isLastResort)
        #expect(first.sequence == nil && first.pollNumber == 0)
        for (word, status) in platform.statuses {
            let received = try receive(.status(word), at: call.url)
            #expect(!received.wantsDocument, "\(word)")
            #expect(stage.callback(received).key != stage.callback(first).key, "\(word)")
            if case .ended(let end) = status { #expect(received.status == end) }
        }
        #expect(try receive(.machine, at: call.url).answeredBy == .machine)
        let second = try receive(
            .fallback(failed: call.url),
            at: #require(call.fallbackURL),
            login: ["fallbackUsername", "fallbackPassword"]
        )
        #expect(second.event == .answered && second.wantsDocument && second.isLastResort)
    }

    @Test(
        "a dial's URL needs its token",
        arguments: [Platform.telnyx, .vonage, .jambonz, .bandwidth]
    )
    func token(platform: Platform) throws {
        let stage = try Stage(platform)
        let url = try call(on: stage).url.replacing(/&t=\w+/, with: "")
        #expect(try stage.refusal(of: stage.request(.answer, to: url)) == .missingURLToken)
    }

    @Test("Bandwidth's derived password opens no first URL but a dial's")
    func derivedPassword() throws {
        let stage = try Stage(.bandwidth)
        let call = try call(on: stage)
        for url in [stage.url, call.url.replacing("dial=2-", with: "dial=3-")] {
            let request = try stage.request(
                .answer,
                to: url,
                login: "verdict-step:\(call.password)"
            )
            #expect(try stage.refusal(of: request) == .signatureMismatch)
        }
    }

    @Test(
        "a success names the call only if callbacks will have that ID",
        arguments: Platform.hosted
    )
    func success(platform: Platform) throws {
        let body =
            #"{"sid": "s", "uuid": "u", "callId": "c", "request_uuid": "r", "call_sid": "x"}"#
        let names: [Platform: String] = [
            .twilio: "s", .signalwire: "s", .jambonz: "s", .vonage: "u", .bandwidth: "c",
        ]
        for status in [200, 201, 202] {
            #expect(try result(platform, status, body).kind == .placed(call: names[platform]))
        }
        for id in [
            #""""#, #""a b""#, #""é""#, "null", "[]", "\"\(String(repeating: "a", count: 257))\"",
        ] {
            let body = #"{"sid": \#(id), "uuid": \#(id), "callId": \#(id)}"#
            #expect(try result(platform, 201, body).kind == .placed(call: nil))
        }
        for body in ["", "<html>", "[]", #"{"sid": "s""#] {
            #expect(try result(platform, 200, body).kind == .unknown)
        }
    }

    @Test("a failure is classified by its status, and never quoted", arguments: Platform.hosted)
    func failure(platform: Platform) throws {
        let kinds: [(CarrierResult.Kind, [Int])] = [
            (.unknown, [301, 307, 408, 409, 500, 502, 503, 504]),
            (.declined, [401, 402, 404, 429, 480]),
            (platform == .jambonz ? .declined : .blocked, [400, 403, 422]),
        ]
        let digits = Self.number.dropFirst()
        let bodies = [
            "", Self.number, #"{"code": \#(digits), "errors": [{"code": "\#(digits)"}]}"#,
            #"{"code": "bad", "message": "\#(Self.number)", "errors": []}"#,
        ]
        for (kind, statuses) in kinds {
            for status in statuses {
                for body in bodies {
                    let result = try result(platform, status, body)
                    #expect(result.kind == kind)
                    #expect(
                        result.detail.wholeMatch(of: /status (\d+)(: [a-z ]+)?/)?.1 == "\(status)"
                    )
                }
            }
        }
    }

    @Test(
        "an extension is in the request if it has a field for it",
        arguments: [
            (Platform.twilio, "SendDigits=W321"), (.signalwire, "SendDigits=ww321"),
            (.vonage, #""dtmfAnswer":"pp321""#), (.plivo, #""send_digits":"W321""#),
            (.asterisk, #""VERDICT_EXTENSION":"ww321""#),
        ]
    )
    func extensions(platform: Platform, field: String) throws {
        var call = try call(on: Stage(platform))
        call.extension = ",321"
        #expect(
            String(decoding: try carrier(platform).request(for: call).body, as: UTF8.self).contains(
                field
            )
        )
    }

    @Test("the longest extension fits SendDigits", arguments: [Platform.twilio, .signalwire])
    func longExtension(platform: Platform) throws {
        var call = try call(on: Stage(platform))
        call.extension = String(repeating: ",", count: 19) + "#"
        #expect(
            try fields(call, on: platform)["SendDigits"] == String(repeating: "W", count: 19) + "#"
        )
    }

    @Test("Plivo hangs up on a machine itself, and Bandwidth decides quickly")
    func detection() throws {
        var call = try call(on: Stage(.plivo))
        call.detectsMachine = true
        #expect(
            try fields(call, on: .plivo).filter { $0.key.contains("machine") } == [
                "machine_detection": "hangup"
            ]
        )
        let settings = try #require(try fields(call, on: .bandwidth)["machineDetection"])
        #expect(settings.contains("speechEndThreshold") && settings.contains("silenceTimeout"))
    }
}
