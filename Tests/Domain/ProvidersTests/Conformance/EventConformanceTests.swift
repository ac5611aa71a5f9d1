import HTTP
import Providers
import Testing
import Verification

@Suite("every platform's events mean the same") struct EventConformanceTests {
    @Test("each status is recorded with its meaning", arguments: Platform.allCases)
    func statuses(platform: Platform) throws {
        for (word, status) in platform.statuses {
            let stage = try Stage(platform)
            let reply = try stage.send(.status(word))
            #expect(reply.response.status == 200 && reply.response.contentType != nil)
            #expect(reply.spoken.isEmpty && reply.endsCall, "\(word)")
            let entry = try #require(stage.entries.first, "\(word)")
            #expect(entry.call == "CA1" && entry.provider == platform.rawValue)
            switch status {
            case .initiated: #expect(entry.what == .callback(.initiated), "\(word)")
            case .ringing: #expect(entry.what == .callback(.ringing), "\(word)")
            case .answered: #expect(entry.what == .callback(.answered), "\(word)")
            case .ended(let end):
                #expect(entry.what == .callback(.ended) && entry.status == end, "\(word)")
            }
        }
    }

    @Test("no status takes the key of the call's first request", arguments: Platform.allCases)
    func statusKeys(platform: Platform) throws {
        for (word, status) in platform.statuses {
            if case .ended = status { continue }
            let stage = try Stage(platform)
            try stage.send(.status(word))
            #expect(try stage.send(.answer).gatherURL != nil, "\(word)")
            #expect(stage.view?.counts.callbacks == 2, "\(word)")
        }
    }

    @Test("an unknown status or subject is only acknowledged", arguments: Platform.signed)
    func unknown(platform: Platform) throws {
        let stage = try Stage(platform)
        for message in [Platform.Message.status("resting"), .otherSubject] {
            let reply = try stage.send(message)
            #expect(reply.response.status == 200 && reply.response.contentType != nil)
            #expect(reply.spoken.isEmpty && stage.entries.isEmpty, "\(message)")
        }
    }

    @Test("a request after a hang-up ends the call", arguments: Platform.allCases)
    func afterHangUp(platform: Platform) throws {
        let stage = try Stage(platform)
        let first = try stage.send(.answer)
        #expect(try stage.send(.afterHangUp, to: first.hangUpURL).endsCall)
        #expect(stage.entries.last?.what == .callback(.ended))
        stage.pass(seconds: 31)
        #expect(stage.view?.state == .abandoned)
    }

    @Test("a machine is recorded, and a flow may hang up on it", arguments: Platform.signed)
    func machine(platform: Platform) throws {
        for hangsUp in [false, true] {
            let stage = try Stage(platform) { $0.hangsUpOnMachine = hangsUp }
            try stage.send(.machine)
            #expect(stage.entries.last?.answeredBy == .machine)
            #expect(try stage.send(.answer).endsCall == hangsUp)
        }
    }

    @Test("a SIP Call-ID names a call", arguments: Platform.allCases)
    func sipCallID(platform: Platform) throws {
        let call = #"a/b%2F&c="<d>'+#?\@10.0.0.1"#
        let stage = try Stage(platform)
        let first = try stage.send(.answer, call: call)
        #expect(try stage.press(Stage.code, at: first, call: call).target == Stage.verifiedTarget)
        #expect(stage.view?.outcome?.verifiedCall == call)
    }

    @Test("a request without a usable call ID is malformed", arguments: Platform.allCases)
    func badCallID(platform: Platform) throws {
        let stage = try Stage(platform)
        for call in ["", "a b", "é", String(repeating: "a", count: 257)] {
            let error = #expect(throws: CallbackError.self) {
                try stage.receive(stage.request(.answer, call: call))
            }
            #expect(error?.status == 400, "\(call)")
        }
    }

    @Test("a retry gets the same bytes at any node, and uses no try", arguments: Platform.allCases)
    func retries(platform: Platform) throws {
        let stage = try Stage(platform)
        let first = try stage.send(.answer)
        let second = try stage.press("000000", at: first)
        let last = try stage.press(Stage.code, at: second)
        let sent: [(Platform.Message, String?, Document)] = [
            (.answer, stage.url, first), (.keys("000000"), first.gatherURL, second),
            (.keys(Stage.code), second.gatherURL, last),
        ]
        for origin in [Example.originText, Stage.otherOrigin] {
            for (message, url, document) in sent {
                let url = url?.replacing(Example.originText, with: origin)
                #expect(try stage.send(message, to: url).text == document.text)
            }
        }
        #expect(stage.view?.triesLeft == 2 && stage.entries.map(\.repeats) == [2, 2, 2])
    }

    @Test("a call stays at the node of its marked fallback URL", arguments: Platform.allCases)
    func markedFallback(platform: Platform) throws {
        let stage = try Stage(platform)
        try stage.send(.answer)
        let url = stage.url.replacing(Example.originText, with: Stage.otherOrigin)
        let document = try stage.send(
            .answer,
            to: url + (url.contains("?") ? "&" : "?") + "fallback=1"
        )
        #expect(document.gatherURL?.hasPrefix(Stage.otherOrigin) == true)
    }

    @Test("a moved call stays at its new node", arguments: Platform.allCases)
    func movedRepeat(platform: Platform) throws {
        let stage = try Stage(platform)
        try stage.send(.answer)
        let received = try stage.receive(stage.request(.answer))
        let hold = try stage.hold(received, at: stage.url, movingTo: Stage.otherOrigin)
        let document = try stage.send(.proceed, to: hold.next, login: hold.login)
        #expect(document.gatherURL?.hasPrefix(Stage.otherOrigin) == true)
    }

    @Test("holds keep an entry's key and meaning, without its digits", arguments: Platform.allCases)
    func heldEntry(platform: Platform) throws {
        let stage = try Stage(platform)
        var url = try #require(stage.send(.answer).gatherURL)
        var received = try stage.receive(stage.request(.keys(Stage.code), to: url))
        let original = stage.callback(received)
        var heard: [String] = []
        for node in [nil, nil, Stage.otherOrigin, nil] {
            let hold = try stage.hold(received, at: url, movingTo: node)
            #expect(!hold.text.contains(Stage.code) && hold.gatherURL == nil)
            heard += hold.spoken
            url = try #require(hold.next)
            stage.pass(seconds: 2)
            let request = try stage.request(.proceed, to: url, login: hold.login)
            received = try stage.receive(request, at: url)
            let again = stage.callback(received)
            #expect(again.key == original.key && again.digits == original.digits)
            #expect(again.shape == original.shape)
            #expect(again.origin.receivedAt == original.origin.receivedAt)
        }
        #expect(url.hasPrefix(Stage.otherOrigin))
        #expect(heard == ["Please wait a moment.", "Please wait a moment."])
        #expect(try stage.send(.proceed, to: url).target == Stage.verifiedTarget)
    }

    @Test("a held first request keeps its key", arguments: Platform.allCases)
    func heldAnswer(platform: Platform) throws {
        let stage = try Stage(platform)
        let hold = try stage.hold(stage.receive(stage.request(.answer)), at: stage.url)
        let first = try stage.stayQuiet(at: hold)
        #expect(try first.text == stage.send(.answer).text && stage.entries.count == 1)
    }

    @Test("a call whose attempt is unknown is held at the fixed URL", arguments: Platform.allCases)
    func heldAtFixedURL(platform: Platform) throws {
        let stage = try Stage(platform)
        let url = stage.fixedURL + (platform == .vxml ? stage.token : "")
        let received = try stage.receive(stage.request(.answer, to: url), knowsCall: false)
        let response = stage.dialogue(received).hold(as: nil, at: WallTime(milliseconds: 0))
        // A VoiceXML request's only credential cannot be checked without its attempt.
        guard platform != .vxml else { return #expect(response == nil) }
        let hold = try Document(#require(response), from: url)
        #expect(hold.next?.hasPrefix(stage.fixedURL + "?") == true)
        let first = try stage.stayQuiet(at: hold)
        #expect(try stage.press(Stage.code, at: first).target == Stage.verifiedTarget)
    }
}
