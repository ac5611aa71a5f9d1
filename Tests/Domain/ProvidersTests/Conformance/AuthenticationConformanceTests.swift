import HTTP
import Providers
import Testing
import Verification

@Suite("every platform authenticates its requests") struct AuthenticationConformanceTests {
    @Test("the suite covers every platform")
    func coverage() { #expect(Platform.allCases.map(\.rawValue) == providerNames) }

    @Test("only an active secret is accepted", arguments: Platform.signed)
    func secrets(platform: Platform) throws {
        let stage = try Stage(platform)
        let fields = platform.fields(.answer, call: "CA1")
        let other = try platform.request(fields, to: stage.url, secret: "another-secret")
        #expect(try stage.refusal(of: other) == .signatureMismatch)

        let rotating = try platform.provider(secrets: [Platform.secret, "another-secret"])
        let context = CallbackContext(
            origins: [try Example.origin()],
            keys: Example.keys,
            now: WallTime(milliseconds: Platform.seconds * 1000),
            attempt: stage.attempt
        )
        for request in [other, try stage.request(.answer)] {
            let signer = try #require(rotating.receive(request, in: context).signer)
            #expect(signer.hasPrefix("\(platform.rawValue):") && !signer.contains("secret"))
        }
    }

    @Test("a credential must come exactly once, and be readable", arguments: Platform.signed)
    func headers(platform: Platform) throws {
        let stage = try Stage(platform)
        var request = try stage.request(.answer)
        let all = request.headers.fields.map { ($0.name, $0.value) }
        for header in all where header.0 != "Content-Type" {
            let others = all.filter { $0.0 != header.0 }
            request.headers = Headers(others)
            #expect(try stage.refusal(of: request) == .missingHeader, "\(header.0)")
            request.headers = Headers(all + [header])
            #expect(try stage.refusal(of: request) == .malformedHeader, "\(header.0)")
            for value in ["", ",", "*", String(header.1.dropLast(4))] {
                request.headers = Headers(others + [(header.0, value)])
                #expect(try stage.refusal(of: request) != nil, "\(header.0): \(value)")
            }
        }
    }

    @Test("a signature covers the body", arguments: Platform.signed.filter { $0 != .bandwidth })
    func changedBody(platform: Platform) throws {
        let stage = try Stage(platform)
        var request = try stage.request(.keys("000000"))
        request.body = try stage.request(.keys(Stage.code)).body
        let reason = try stage.refusal(of: request)
        #expect(reason == (platform == .vonage ? .bodyHashMismatch : .signatureMismatch))
    }

    @Test("a request is bound to its attempt and its step", arguments: Platform.allCases)
    func changedURL(platform: Platform) throws {
        let stage = try Stage(platform)
        let first = try stage.send(.answer)
        let reason: AuthenticationFailure =
            Platform.withURLToken.contains(platform) ? .urlTokenMismatch : .signatureMismatch
        var answer = try stage.request(.answer)
        answer.target.replace("va_1", with: "va_2")
        #expect(try stage.refusal(of: answer) == reason)

        let entry = try stage.request(.keys(Stage.code), to: first.gatherURL)
        #expect(try stage.refusal(of: entry) == nil)
        for (old, new) in [
            ("va_1", "va_2"), ("step=1", "step=2"), ("step=1", "poll=1"), ("step=1", "x=1"),
            ("step=1", "step=1&step=2"), ("step=1", "step=1&held=1-0-0"),
            ("step=1", "step=1&digest=" + String(repeating: "0", count: 64)),
        ] {
            var changed = entry
            changed.target.replace(old, with: new)
            #expect(try stage.refusal(of: changed) == reason, "\(new)")
        }
    }

    @Test("a URL token is required, and opens no step", arguments: Platform.withURLToken)
    func urlToken(platform: Platform) throws {
        let stage = try Stage(platform)
        func refusal(_ url: String) throws -> AuthenticationFailure? {
            try stage.refusal(of: stage.request(.answer, to: url))
        }
        let bare = "\(stage.fixedURL)/va_1"
        let other = Example.keys.urlToken(of: try Example.attempt("va_2"))
        #expect(try refusal(bare) == .missingURLToken)
        for url in [bare + "?t=", bare + "?t=" + other, String(stage.url.dropLast())] {
            #expect(try refusal(url) == .urlTokenMismatch, "\(url)")
        }
        for name in ["step", "silent", "poll", "digest", "shape", "held", "failed", "c"] {
            #expect(try refusal("\(stage.url)&\(name)=1") == .urlTokenMismatch, "\(name)")
        }
        #expect(try refusal(stage.url + "&campaign=7") == nil)
    }

    @Test("a call can be served from the fixed URL", arguments: Platform.allCases)
    func fixedURL(platform: Platform) throws {
        let stage = try Stage(platform)
        let url = stage.fixedURL + (platform == .vxml ? stage.token : "")
        let unknown = try stage.receive(stage.request(.answer, to: url), knowsCall: false)
        #expect(unknown.call == "CA1" && unknown.isAuthentic == (platform != .vxml))

        let first = try stage.send(.answer, to: url)
        #expect(try first.text == stage.send(.answer).text)
        let second = try stage.press("000000", at: first)
        #expect(try stage.press(Stage.code, at: second).target == Stage.verifiedTarget)
    }

    @Test("a step at the fixed URL needs its own token", arguments: Platform.withURLToken)
    func stepAtFixedURL(platform: Platform) throws {
        let stage = try Stage(platform)
        let request = try stage.request(.answer, to: stage.fixedURL + stage.token + "&step=1")
        #expect(try stage.refusal(of: request) == .urlTokenMismatch)
        let bare = try stage.request(.answer, to: stage.fixedURL + "?step=1")
        #expect(try stage.refusal(of: bare) == .missingURLToken)
    }

    @Test(
        "a step's token is no credential for VoiceXML",
        arguments: Platform.withURLToken.filter { $0 != .vxml }
    )
    func stepOfOtherPlatform(platform: Platform) throws {
        let url = try #require(Stage(platform).send(.answer).gatherURL)
        let copied = url.replacing("/\(platform.rawValue)/", with: "/vxml/")
        let request = try Platform.vxml.request(["call": "CA1", "digits": Stage.code], to: copied)
        #expect(try Stage(.vxml).refusal(of: request) == .urlTokenMismatch)
    }

    @Test(
        "a hold at the fixed URL opens no other call",
        arguments: Platform.withURLToken.filter { $0 != .vxml }
    )
    func holdOfUnknownCall(platform: Platform) throws {
        let stage = try Stage(platform)
        let url = stage.fixedURL
        let received = try stage.receive(stage.request(.answer, to: url), at: url, knowsCall: false)
        let response = try #require(
            stage.dialogue(received).hold(as: nil, at: WallTime(milliseconds: 1))
        )
        let text = String(decoding: response.body, as: UTF8.self).replacing("&amp;", with: "&")
        let held = url + (try #require(text.firstMatch(of: #/\?held=[^"<]+/#))).output
        #expect(try stage.refusal(of: stage.request(.proceed, to: held)) == nil)
        #expect(
            try stage.refusal(of: stage.request(.proceed, to: held, call: "CA2"))
                == .urlTokenMismatch
        )
    }

    @Test("VoiceXML's first request may have its token in the form")
    func tokenInForm() throws {
        let stage = try Stage(.vxml)
        let fields = ["call": "CA1", "t": Example.keys.urlToken(of: stage.attempt)]
        func refusal(_ rest: String) throws -> AuthenticationFailure? {
            try stage.refusal(of: Platform.vxml.request(fields, to: stage.fixedURL + rest))
        }
        #expect(try refusal("/va_1") == nil)
        #expect(try refusal("/va_2") == .urlTokenMismatch)
        #expect(try refusal("/va_1?step=1") == .urlTokenMismatch)
    }

    @Test("the password in a Bandwidth document opens only the steps of its attempt")
    func stepPassword() throws {
        let stage = try Stage(.bandwidth)
        let first = try stage.send(.answer)
        let step = try #require(first.gatherURL)
        #expect(first.login != nil && !first.text.contains(Platform.secret))
        for url in [stage.url, stage.fixedURL, step.replacing("va_1", with: "va_2")] {
            let request = try stage.request(.answer, to: url, login: first.login)
            #expect(try stage.refusal(of: request) == .signatureMismatch, "\(url)")
        }
    }
}
