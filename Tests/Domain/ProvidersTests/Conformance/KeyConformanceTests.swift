import HTTP
import Providers
import Testing
import Verification

@Suite("on every platform, a key counts only from the call that heard the prompt")
struct KeyConformanceTests {
    private static let kinds = [FlowKind.approve, .speak]

    @Test(
        "only a request for a code can be cut short",
        arguments: Platform.allCases,
        kinds + [.code]
    )
    func wholePrompt(platform: Platform, kind: FlowKind) throws {
        let first = try Stage(platform, kind: kind).send(.answer)
        #expect(first.spoken == ["First."] && first.gatherURL != nil)
        #expect(first.isInterruptible == (kind == .code))
    }

    @Test(
        "a menu's key gets the prompt, before and after it was given",
        arguments: Platform.signed,
        kinds
    )
    func strayKey(platform: Platform, kind: FlowKind) throws {
        let stage = try Stage(platform, kind: kind)
        let first = try stage.send(.keys("1"))
        let second = try stage.send(.keys("9"))
        #expect(first.spoken + second.spoken == ["First.", "First."])
        #expect(stage.entries.map(\.check) == [.ignored, .ignored])
        #expect(stage.view?.state == .open && stage.view?.triesLeft == 3)
        try stage.press("1", at: second)
        #expect(stage.entries.last?.check == (kind == .approve ? .right : .keyPress))
    }

    @Test("another call's gather is no prompt", arguments: Platform.signed, kinds)
    func otherGather(platform: Platform, kind: FlowKind) throws {
        let stage = try Stage(platform, kind: kind)
        let asked = try stage.press("1", at: stage.send(.answer), call: "CA2")
        #expect(asked.spoken == ["First."] && stage.view?.state == .open)
    }

    @Test("a status callback is no prompt", arguments: [Platform.twilio, .signalwire, .telnyx])
    func status(platform: Platform) throws {
        let stage = try Stage(platform, kind: .approve)
        let other = try stage.send(.answer, call: "CA2")
        try stage.send(.status("in-progress"))
        #expect(try stage.press("1", at: other).spoken == ["First."] && stage.view?.state == .open)
    }

    @Test("a call that the open did not name is turned away", arguments: Platform.allCases, kinds)
    func namedCall(platform: Platform, kind: FlowKind) throws {
        let stage = try Stage(platform, kind: kind, call: "CA1")
        let other = try stage.send(.answer, call: "CA2")
        #expect(other.endsCall && other.spoken == [stage.flow.speech(.otherCall).text])
        #expect(try stage.send(.answer).spoken == ["First."])
        stage.pass(seconds: 600)
        #expect(try stage.send(.answer, call: "CA2").text == other.text)
    }

    @Test(
        "a late fraud report is acknowledged, and its call does not pass",
        arguments: Platform.allCases
    )
    func lateReport(platform: Platform) throws {
        let stage = try Stage(platform, kind: .speak) {
            $0.offersFraudKey = true
            $0[.lateFraud] = Speech("Too late.")
        }
        let code = try stage.press("1", at: stage.send(.answer))
        try stage.report(digits: stage.code)
        #expect(stage.view?.outcome?.verifiedCall == "CA1")
        let last = try stage.press("9", at: code)
        #expect(last.endsCall && last.spoken == ["Too late."])
        #expect(!last.text.contains("'verified'") && stage.view?.fraudReportedAt != nil)
    }

    @Test(
        "a call ends, whatever it keeps entering",
        arguments: Platform.allCases,
        ["1", "", "4 8<"]
    )
    func ends(platform: Platform, keys: String) throws {
        let stage = try Stage(platform, kind: .speak)
        var document = try stage.send(.answer)
        for _ in 0..<11 where !document.endsCall { document = try stage.press(keys, at: document) }
        #expect(document.endsCall)
    }

    @Test(
        "at the fixed URL, a failed URL names its attempt",
        arguments: [Platform.twilio, .vonage]
    )
    func failedURL(platform: Platform) throws {
        let stage = try Stage(platform)
        func attempt(_ failed: String) throws -> AttemptID? {
            let request = try stage.request(.fallback(failed: failed), to: stage.fixedURL)
            return try stage.receive(request, knowsCall: false).failedAttempt
        }
        #expect(try attempt(stage.url) == stage.attempt)
        #expect(try attempt(#require(stage.send(.answer).gatherURL)) == stage.attempt)
        #expect(try attempt("https://bank.example/ivr/\(stage.attempt)") == nil)
        #expect(try platform == .twilio || attempt(stage.url + "0") == nil)
    }
}
