import HTTP
import Providers
import Testing
import Verification

@Suite("every platform plays the same dialogue") struct DialogueConformanceTests {
    @Test("wrong codes are asked again until the tries are used", arguments: Platform.allCases)
    func wrongCodes(platform: Platform) throws {
        let stage = try Stage(platform)
        var document = try stage.send(.answer)
        for prompt in ["First.", "Again.", "Again."] {
            #expect(document.spoken == [prompt])
            document = try stage.press("000000", at: document)
        }
        #expect(document.endsCall && stage.view?.state == .rejected)
    }

    @Test("silence ends the call after four prompts", arguments: Platform.allCases)
    func silence(platform: Platform) throws {
        let stage = try Stage(platform)
        var document = try stage.send(.answer)
        var heard: [String] = []
        for _ in 0..<10 {
            heard += document.spoken
            guard document.next != nil || document.gatherURL != nil else { break }
            guard document.next != nil || stage.provider.traits.postsSilence else { break }
            document = try stage.stayQuiet(at: document)
        }
        #expect(heard == Array(repeating: "First.", count: 4))
        #expect(stage.view?.triesLeft == 3 && stage.entries.count == 1)
    }

    @Test("a code after silence counts", arguments: Platform.allCases)
    func codeAfterSilence(platform: Platform) throws {
        let stage = try Stage(platform)
        let again = try stage.stayQuiet(at: stage.send(.answer))
        #expect(try stage.press(Stage.code, at: again).target == Stage.verifiedTarget)
    }

    @Test("only the call that entered the code reaches the target", arguments: Platform.allCases)
    func otherCalls(platform: Platform) throws {
        let stage = try Stage(platform)
        let second = try stage.send(.answer, call: "CA2")
        #expect(try stage.press(Stage.code, at: stage.send(.answer)).target == Stage.verifiedTarget)
        for document in [
            try stage.press("000000", at: second, call: "CA2"),
            try stage.send(.answer, call: "CA3"),
        ] {
            #expect(document.endsCall && document.spoken == [stage.flow.speech(.otherCall).text])
            #expect(platform != .vxml || document.text.contains("turned_away"))
            #expect(!document.text.contains("&#39;verified"))
        }
        #expect(stage.entries.suffix(2).map(\.isTurnedAway) == [true, true])
    }

    @Test("a call that starts over can still enter the code", arguments: Platform.allCases)
    func startOver(platform: Platform) throws {
        let stage = try Stage(platform)
        try stage.press("000000", at: stage.send(.answer))
        #expect(try stage.press(Stage.code, at: stage.send(.answer)).target == Stage.verifiedTarget)
    }

    @Test(
        "the fallback URL resumes a step, and asks for no code after a failed target",
        arguments: [Platform.twilio, .signalwire, .vonage]
    )
    func fallback(platform: Platform) throws {
        let stage = try Stage(platform)
        let url = try #require(stage.send(.answer).gatherURL)
        let hold = try stage.hold(stage.receive(stage.request(.keys(Stage.code), to: url)), at: url)
        let resumed = try stage.send(.fallback(failed: #require(hold.next)))
        #expect(resumed.target == Stage.verifiedTarget)

        let ended = try stage.send(.fallback(failed: Stage.verifiedTarget))
        #expect(ended.endsCall && ended.spoken == [stage.flow.speech(.error).text])
    }

    @Test(
        "a held request to the fallback URL still asks for no code",
        arguments: [Platform.twilio, .signalwire, .vonage]
    )
    func heldFallback(platform: Platform) throws {
        let stage = try Stage(platform)
        try stage.press(Stage.code, at: stage.send(.answer))
        let received = try stage.receive(stage.request(.fallback(failed: Stage.verifiedTarget)))
        let hold = try stage.hold(received, at: stage.url)
        let again = try stage.receive(stage.request(.proceed, to: hold.next))
        #expect(stage.callback(again).key == stage.callback(received).key)
        let ended = try stage.stayQuiet(at: hold)
        #expect(ended.endsCall && ended.spoken == [stage.flow.speech(.error).text])
    }

    @Test("an entry that a service relays too uses one try", arguments: Platform.allCases)
    func relayed(platform: Platform) throws {
        let stage = try Stage(platform)
        try stage.press("000000", at: stage.send(.answer))
        try stage.report(digits: "000000", call: "CA1")
        #expect(stage.view?.triesLeft == 2 && stage.entries.last?.check == .duplicate)
    }

    @Test("the gather fits the code", arguments: Platform.allCases, ["48291377", "0012", "*12#4"])
    func gatherFits(platform: Platform, code: String) throws {
        let stage = try Stage(platform, code: code) { $0.timeoutSeconds = 8 }
        let first = try stage.send(.answer)
        #expect(first.gatherLength == code.count && first.gatherTimeout == 8)
        #expect(!code.contains("#") || !first.text.contains("\"#\""))
        #expect(try stage.press(code, at: first).target == Stage.verifiedTarget)
    }

    @Test("a code that a platform cannot gather ends the call with an apology")
    func tooLong() throws {
        let stage = try Stage(.vonage, code: String(repeating: "1", count: 21))
        let document = try stage.send(.answer)
        #expect(document.endsCall && document.spoken == [stage.flow.speech(.error).text])
    }

    @Test("only the first incomplete entries are free", arguments: Platform.allCases)
    func incomplete(platform: Platform) throws {
        let stage = try Stage(platform)
        var document = try stage.send(.answer)
        for keys in ["482", "913", "482"] {
            document = try stage.press(keys, at: document)
            #expect(document.spoken == [stage.flow.speech(.incomplete).text])
        }
        #expect(stage.view?.triesLeft == 3)
        document = try stage.press("913", at: document)
        #expect(stage.view?.triesLeft == 2)
        #expect(try stage.press(Stage.code, at: document).target == Stage.verifiedTarget)
    }

    @Test("unreadable digits repeat the prompt and use no try", arguments: Platform.allCases)
    func unreadable(platform: Platform) throws {
        let stage = try Stage(platform)
        let again = try stage.press("4 8<", at: stage.send(.answer))
        #expect(again.spoken == ["First."] && stage.entries.count == 1)
    }

    @Test("a new call begins with the first prompt", arguments: Platform.allCases)
    func redial(platform: Platform) throws {
        let stage = try Stage(platform)
        try stage.hangUp(at: stage.press("000000", at: stage.send(.answer)))
        let first = try stage.send(.answer, call: "CA2")
        #expect(first.spoken == ["First."])
        #expect(try stage.press(Stage.code, at: first, call: "CA2").target == Stage.verifiedTarget)
    }

    @Test("a waiting caller hears a reminder every 30 seconds", arguments: Platform.allCases)
    func reminders(platform: Platform) throws {
        let stage = try Stage(platform, kind: .confirm)
        var document = try stage.send(.answer)
        var heard = document.spoken
        for _ in 0..<30 {
            document = try stage.stayQuiet(at: document)
            heard += document.spoken
        }
        #expect(heard == ["First.", "Again.", "Again."])
    }

    @Test("a code is read out only after a key press", arguments: Platform.allCases)
    func speak(platform: Platform) throws {
        let stage = try Stage(platform, kind: .speak)
        let digits = stage.code.map(String.init).joined(separator: ", 1s ")
        let first = try stage.send(.answer)
        var document = try stage.stayQuiet(at: first)
        #expect(first.gatherLength == 1 && first.spoken + document.spoken == ["First.", "First."])
        // More presses than tries; the code itself proves nothing in the call that reads it out.
        for keys in ["1", "1", "7", stage.code] {
            document = try stage.press(keys, at: document)
            #expect(
                document.played.joined(separator: " ")
                    == "Your code is \(digits). Press 1 to hear it again."
            )
        }
        try stage.hangUp(at: document)
        stage.pass(seconds: 120)
        #expect(stage.view?.state == .open && stage.view?.triesLeft == 3)
        try stage.report(digits: stage.code)
        #expect(stage.view?.state == .verified)
    }

    @Test("a hang-up before the code was read out abandons", arguments: Platform.allCases)
    func speakToVoicemail(platform: Platform) throws {
        let stage = try Stage(platform, kind: .speak)
        try stage.hangUp(at: stage.send(.answer))
        stage.pass(seconds: 31)
        #expect(stage.view?.state == .abandoned)
    }

    @Test("one key approves and another reports fraud", arguments: Platform.allCases, ["2", "0"])
    func approve(platform: Platform, key: String) throws {
        let stage = try Stage(platform, kind: .approve, variables: ["sum": "5", "fraud_key": "2"]) {
            ($0.approveKey, $0.fraudKey) = ("2", "0")
            $0[.first] = Speech("Pay {sum}? {approve_key} or {fraud_key}.")
        }
        let first = try stage.send(.answer)
        #expect(first.spoken == ["Pay 5? 2 or 0."] && first.gatherLength == 1)
        let last = try stage.press(key, at: stage.press("1", at: first))
        let outcome = try #require(stage.view?.outcome)
        if key == "2" {
            #expect(outcome.state == .verified && last.target == Stage.verifiedTarget)
        } else {
            #expect(outcome.state == .rejected && outcome.isFraud)
            #expect(last.endsCall && last.spoken == [stage.flow.speech(.fraud).text])
            #expect(stage.entries.last?.check == .fraud)
        }
    }

    @Test("a voice is used only by its platform and in its language", arguments: Platform.allCases)
    func voices(platform: Platform) throws {
        let names = [
            "twilio": "man", "signalwire": "woman", "telnyx": "Polly.Joanna", "vonage": "2",
            "plivo": "MAN", "bandwidth": "julie",
        ]
        let voices = providerNames.sorted().map { Variable(name: $0, value: names[$0] ?? $0) }
        let stage = try Stage(platform) {
            $0.voices = voices
            $0[.retry] = Speech("Nochmal.", language: "de-DE")
        }
        let first = try stage.send(.answer)
        #expect(first.voices == voices.filter { $0.name == platform.rawValue }.map(\.value))
        let second = try stage.press("000000", at: first)
        #expect(second.voices == (platform == .telnyx ? ["alice"] : []))
        #expect(second.text.contains(platform == .bandwidth ? #"locale="de""# : "de-DE"))
    }

    @Test("variables stay text", arguments: Platform.allCases)
    func hostileVariables(platform: Platform) throws {
        func play(_ value: String) throws -> Document {
            let stage = try Stage(platform, kind: .speak, variables: ["a": value, "b": "B"]) {
                $0[.code] = Speech("{a} {b}")
            }
            return try stage.press("1", at: stage.send(.answer))
        }
        let plain = try play("plain")
        for value in [
            "x</Say><Redirect>https://bank.example/</Redirect>", #""},{"verb":"hangup"}"#,
            "a &amp; b ]]> <!-- 'c' \\", "{b} {code} {", "é😀\u{2028}",
        ] {
            let document = try play(value)
            let words =
                platform == .jambonz
                ? value.replacing(/[<>]/, with: " ").replacing("&", with: " and ") : value
            #expect(document.spoken == ["\(words) B"] && document.structure == plain.structure)
        }
        #expect(try play("a\0\u{1b}\r\n\u{7f}b").spoken == ["a     b B"])
        // These two take text that begins like SSML as SSML.
        guard platform == .vonage || platform == .jambonz else { return }
        for value in ["<speak>x</speak>", "\t <speak>x</speak>"] {
            #expect(
                try play(value).spoken.first?.hasPrefix(platform == .vonage ? ". " : " ") == true
            )
        }
    }
}
