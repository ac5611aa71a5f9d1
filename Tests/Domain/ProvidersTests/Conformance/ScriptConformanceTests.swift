import HTTP
import Providers
import Testing
import Verification

@Suite("every platform renders every shape of script") struct ScriptConformanceTests {
    private static let step = "\(Example.originText)/v1/callbacks/any/va_1?step=1"
    private static let agent = "https://bank.example/agent"

    private func render(
        _ verbs: [CallScript.Verb],
        on platform: Platform,
        _ configure: (inout CallScript) -> Void = { _ in }
    ) throws -> Document {
        var script = CallScript(verbs, call: "CA1")
        (script.result, script.statusURL) = ("agent", Self.step)
        configure(&script)
        return try Document(platform.provider().render(script), from: Self.step)
    }

    private func gather(_ prompt: Speech?, agentKey: String? = nil) -> CallScript.Verb {
        .gather(
            .init(
                digits: 6,
                agentKey: agentKey,
                prompt: prompt,
                action: Self.step
            )
        )
    }

    @Test("a recording is played; Asterisk speaks its text", arguments: Platform.allCases)
    func recording(platform: Platform) throws {
        var speech = Speech("Hello.")
        speech.audio = "https://bank.example/a.wav?x=1&y=2"
        let alone = try render([.say(speech), .hangup], on: platform)
        let asking = try render([gather(speech)], on: platform)
        guard platform != .asterisk else {
            #expect(alone.played == ["Hello."] && asking.played == ["Hello."])
            return
        }
        #expect(alone.played == [speech.audio] && !alone.isInterruptible)
        #expect(asking.played == [speech.audio] && asking.isInterruptible)
        #expect(asking.text.contains("Hello.") == (platform == .vxml))
    }

    @Test("a spoken code has pauses, and no key cuts it short", arguments: Platform.allCases)
    func spokenCode(platform: Platform) throws {
        let document = try render(
            [
                .say(Speech("It is 4,")), .pause(seconds: 1), .say(Speech("8,")),
                .pause(seconds: 1), .say(Speech("3.")), gather(nil),
            ],
            on: platform
        )
        #expect(document.played == ["It is 4,", "1s", "8,", "1s", "3."])
        #expect(
            !document.isInterruptible && document.gatherURL == Self.step
                && document.gatherTimeout != 1
        )
    }

    @Test("last words are played before the call ends or leaves", arguments: Platform.allCases)
    func endings(platform: Platform) throws {
        let closing = try render([.say(Speech("Bye.")), .hangup], on: platform)
        #expect(closing.played == ["Bye."] && closing.endsCall && !closing.isInterruptible)
        let leaving = try render([.say(Speech("Hold on.")), .leave(Self.agent)], on: platform)
        #expect(
            leaving.played == ["Hold on."] && leaving.target == Self.agent
                && !leaving.isInterruptible
        )
        let bare = try render([.next(Self.step)], on: platform)
        #expect(bare.played.isEmpty && bare.next == Self.step)
    }

    @Test("the agent key can be entered alone", arguments: Platform.allCases, ["*", "0"])
    func agentKey(platform: Platform, key: String) throws {
        let document = try render([gather(Speech("Code?"), agentKey: key)], on: platform)
        #expect(document.gatherLength == 6)
        if platform == .vxml {
            #expect(document.text.contains("<item>\(key)</item></one-of></rule>"))
        }
        let keepsHash =
            [#"finishOnKey="""#, #"finishOnKey="none""#, #""submitOnHash":false"#, "termchar"]
            .contains { document.text.contains($0) }
            || [.jambonz, .bandwidth].contains(platform) && !document.text.contains("\"#\"")
        #expect(!keepsHash)
    }

    @Test("an entry of variable length may be shorter than its limit", arguments: Platform.allCases)
    func variableLength(platform: Platform) throws {
        let gather = CallScript.Gather(
            digits: 8,
            minDigits: 4,
            agentKey: nil,
            prompt: nil,
            action: Self.step
        )
        let text = try render([.gather(gather)], on: platform).text
        switch platform {
        case .telnyx: #expect(text.contains(#"maxDigits="8""#) && !text.contains("numDigits"))
        case .vxml: #expect(text.contains(#"repeat="4-8""#) && text.contains("termtimeout"))
        default: #expect(try render([.gather(gather)], on: platform).gatherLength == 8)
        }
    }

    @Test(
        "no document has a template's tag",
        arguments: [Platform.telnyx, .signalwire]
    )
    func templates(platform: Platform) throws {
        var recorded = Speech("")
        recorded.audio = "https://bank.example/{{From}}.wav"
        let verbs: [CallScript.Verb] = [
            .say(Speech("{{{a}}} {{\u{301}#b}} {c}", voice: "{{d}}")), .say(recorded),
            .leave("https://bank.example/?a={{{To}}}"),
        ]
        let document = try render(verbs, on: platform)
        #expect(!document.response.body.contains(Array("{{".utf8)))
        #expect(
            document.played == [
                "{ { {a}}} { {\u{301}#b}} {c}", "https://bank.example/%7B%7BFrom%7D%7D.wav",
            ]
        )
        #expect(document.target == "https://bank.example/?a=%7B%7B%7BTo%7D%7D%7D")
    }

    @Test("jambonz inherits the application's speech unless the flow chooses")
    func synthesizer() throws {
        func text(_ speech: Speech, inherits: Bool = true, label: String = "") throws -> String {
            try render([.say(speech), gather(speech)], on: .jambonz) {
                ($0.inheritsLanguage, $0.speechLabel) = (inherits, label)
            }.text
        }
        #expect(try !text(Speech("Hi.")).contains("synthesizer"))
        #expect(try text(Speech("Hi."), inherits: false).contains("synthesizer"))
        #expect(try text(Speech("Hi.", voice: "Amy")).contains("Amy"))
        #expect(try text(Speech("Hallo.", language: "de-DE")).contains("de-DE"))
        #expect(try text(Speech("Hi."), label: "main").ranges(of: #""label":"main""#).count == 2)
    }

    @Test("Bandwidth gets a fallback for each of Verdict's URLs, and none for a target")
    func fallbackURLs() throws {
        let other = "\(Stage.otherOrigin)/v1/callbacks/any/va_1?step=1&fallback=1"
        for verb in [gather(nil), .next(Self.step)] {
            let document = try render([verb], on: .bandwidth) {
                ($0.fallbackURLs, $0.password) = ([Self.step: other], "p")
            }
            #expect(document.fallbackURL == other && document.fallbackLogin == document.login)
            #expect(try !render([verb], on: .bandwidth).text.contains("Fallback"))
        }
        #expect(
            try !render([.leave(Self.agent)], on: .bandwidth) {
                $0.fallbackURLs = [Self.agent: other]
            }.text.contains("Fallback")
        )
    }

    @Test("every VoiceXML error returns to the calling page")
    func voiceXMLErrors() throws {
        let hello = CallScript.Verb.say(Speech("Hello."))
        let cases: [([CallScript.Verb], String)] = [
            ([gather(nil)], "error"), ([.next(Self.step)], "error"),
            ([hello, .pause(seconds: 2), .next(Self.step)], "error"),
            ([hello, .hangup], "agent"),
        ]
        for (verbs, state) in cases {
            let handler = try render(verbs, on: .vxml).text.split(
                separator: #"<catch event="error">"#
            ).dropFirst().joined()
            #expect(
                handler.hasPrefix(#"<var name="state" expr="&#39;\#(state)&#39;"/>"#)
                    && handler.contains("<return ")
            )
        }
    }
}
