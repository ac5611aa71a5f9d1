import Foundation
import HTTP
import Providers
import Testing
import Verification

@Suite("no platform's request for instructions ends a call by mistake")
struct ToleranceConformanceTests {
    @Test(
        "a step gets a document and its digits count, whatever else it has",
        arguments: Platform.signed
    )
    func steps(platform: Platform) throws {
        let changes: [[String: Any?]] =
            switch platform {
            case .twilio, .signalwire, .telnyx, .asterisk:
                [
                    ["CallStatus": nil, "AnsweredBy": "human"], ["RecordingStatus": "completed"],
                    ["StreamEvent": "stream-started"], ["CallbackSource": "call-progress-events"],
                    ["CallbackSource": "gather"],
                ]
            case .vonage:
                [
                    ["uuid": NSNull()], ["uuid": nil], ["status": "input"], ["status": "answered"],
                    ["status": "resting"], ["reason": "done"], ["recording_uuid": "r-1"],
                ]
            case .plivo:
                [
                    ["Event": "Novel"], ["CallStatus": "resting"], ["RecordUrl": "r-1"],
                    ["Event": "MachineDetection"],
                ]
            case .jambonz: [["type": "amd_human_detected"], ["call_status": "resting"]]
            case .bandwidth: [["eventType": "novel"], ["eventType": nil]]
            case .vxml: []
            }
        for change in changes {
            let stage = try Stage(platform)
            let first = try stage.send(.answer)
            let again = try stage.send(.keys(""), changing: change, to: first.gatherURL)
            #expect(again.spoken == ["First."], "\(change)")
            let last = try stage.send(.keys(Stage.code), changing: change, to: again.gatherURL)
            #expect(last.target == Stage.verifiedTarget, "\(change)")
        }
    }

    @Test("Vonage's older input events count")
    func olderInput() throws {
        let stage = try Stage(.vonage)
        let url = try stage.send(.answer).gatherURL
        #expect(
            try stage.send(.proceed, changing: ["uuid": nil, "dtmf": Stage.code], to: url).target
                == Stage.verifiedTarget
        )
    }

    @Test("Vonage's fixed fallback URL finds the attempt in the URL that failed")
    func fixedFallback() throws {
        let stage = try Stage(.vonage)
        let url =
            stage.fixedURL.replacing(Example.originText, with: Stage.otherOrigin) + "?fallback=1"
        func attempt(_ failed: String) throws -> AttemptID? {
            try stage.receive(
                stage.request(.fallback(failed: failed), to: url),
                at: url,
                knowsCall: false
            ).failedAttempt
        }
        #expect(try attempt(stage.url) == stage.attempt)
        #expect(try attempt(stage.url.replacing("va_1", with: "va_2")) == nil)
        #expect(
            try stage.send(.fallback(failed: stage.url), to: url).gatherURL?.hasPrefix(
                Stage.otherOrigin
            ) == true
        )

        let step = try #require(Stage(.vonage).send(.answer).gatherURL)
        #expect(try attempt(step) == stage.attempt)
        let entry: [String: Any?] = [
            "uuid": NSNull(), "status": "input", "dtmf": ["digits": Stage.code],
        ]
        #expect(
            try stage.send(.fallback(failed: step), changing: entry, to: url).target
                == Stage.verifiedTarget
        )
    }

    @Test("a Bandwidth document has relative URLs and an absolute fallback")
    func namedFallback() throws {
        let stage = try Stage(.bandwidth)
        var received = try stage.receive(stage.request(.answer))
        received.fallbackOrigin = PublicOrigin(Stage.otherOrigin)
        let hold = try stage.hold(received, at: stage.url)
        let moved = try #require(hold.next).replacing(Example.originText, with: Stage.otherOrigin)
        #expect(
            hold.fallbackURL == moved + "&fallback=1" && !hold.text.contains(Example.originText)
        )
        #expect(
            try stage.send(.proceed, to: hold.fallbackURL, login: hold.fallbackLogin).gatherURL
                != nil
        )
    }

    @Test(
        "a Bandwidth retry gets the same bytes if only one of two nodes knows a fallback",
        arguments: [0, 1]
    )
    func unequalFallbacks(knowing: Int) throws {
        let stage = try Stage(.bandwidth)
        let documents = try [0, 1].map { node in
            var received = try stage.receive(stage.request(.answer))
            received.fallbackOrigin = node == knowing ? PublicOrigin(Stage.otherOrigin) : nil
            return try Document(stage.respond(to: received), from: stage.url)
        }
        #expect(documents[0].text == documents[1].text)
        #expect((documents[1].fallbackURL != nil) == (knowing == 0))
    }

    @Test("Bandwidth's code verifies at the fallback URL of its step")
    func stepFallback() throws {
        let stage = try Stage(.bandwidth)
        let first = try stage.send(.answer)
        let url =
            try #require(first.gatherURL).replacing(Example.originText, with: Stage.otherOrigin)
            + "&fallback=1"
        #expect(
            try stage.send(.keys(Stage.code), to: url, login: first.login).target
                == Stage.verifiedTarget
        )
    }

    @Test(
        "each synchronous event of a Bandwidth call asks for the code",
        arguments: [
            "initiate", "answer", "redirect", "recordComplete", "transferAnswer",
            "transferComplete", "bridgeComplete", "bridgeTargetComplete", "referComplete",
        ]
    )
    func synchronousEvents(type: String) throws {
        let stage = try Stage(.bandwidth)
        let first = try stage.send(.answer, changing: ["eventType": type])
        #expect(try stage.press(Stage.code, at: first).target == Stage.verifiedTarget)
    }

    @Test(
        "Telnyx's call goes on whether or not it runs the response to machine detection",
        arguments: [FlowKind.code, .approve],
        [false, true]
    )
    func detection(kind: FlowKind, isSynchronous: Bool) throws {
        for message in [Platform.Message.machine, .status("in-progress")] {
            let stage = try Stage(.telnyx, kind: kind)
            let before = isSynchronous ? nil : try stage.send(.answer)
            let reply = try stage.send(message, changing: ["AnsweredBy": "human"])
            #expect(stage.entries.last?.answeredBy == .human)
            #expect(try stage.press(stage.code, at: before ?? reply).target == Stage.verifiedTarget)
        }
    }

    @Test("a VoiceXML grammar's keys may have spaces between them")
    func spacedKeys() throws {
        let stage = try Stage(.vxml, code: "48*913")
        #expect(
            try stage.press("4 8 * 9 1 3", at: stage.send(.answer)).target == Stage.verifiedTarget
        )
    }

    @Test(
        "variables cannot form a template's tag",
        arguments: [Platform.telnyx, .signalwire]
    )
    func templates(platform: Platform) throws {
        for (a, b) in [("{{From}}", ""), ("{{#x}} Ltd", ""), ("{", "{To}}"), ("{{", "{To}}}")] {
            let stage = try Stage(platform, variables: ["a": a, "b": b]) {
                $0[.first] = Speech("{a}{b}")
            }
            let document = try stage.send(.answer)
            #expect(
                !document.text.contains("{{")
                    && document.spoken.joined().replacing("{ ", with: "{") == a + b
            )
        }
    }

    @Test(
        "jambonz takes no variable for a recording",
        arguments: ["https://bank.example/a.wav", " Acme: Ltd"]
    )
    func textLikeURL(value: String) throws {
        let stage = try Stage(.jambonz, variables: ["a": value]) { $0[.first] = Speech("{a}") }
        #expect(try stage.send(.answer).spoken == [". " + value])
    }
}
