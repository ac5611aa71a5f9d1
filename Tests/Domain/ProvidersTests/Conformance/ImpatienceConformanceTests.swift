import Providers
import Testing
import Verification

@Suite("on every platform, a caller need not wait for silence")
struct ImpatienceConformanceTests {
    private func payment(
        _ platform: Platform,
        fraudKey: String = "9",
        checker: String = "",
        code: String = Stage.code
    ) throws
        -> Stage
    {
        try Stage(platform, code: code, variables: ["amount": "5 euros"]) {
            ($0.hasFullPrompt, $0.offersFraudKey, $0.fraudKey, $0.checker) = (
                true, true, fraudKey, checker
            )
            ($0[.first], $0[.entry]) = (Speech("Pay {amount}?"), Speech("Enter."))
        }
    }

    @Test(
        "a pause and the whole request come first, and keys count during the instructions",
        arguments: Platform.allCases,
        ["9", "*"]
    )
    func instructions(platform: Platform, fraudKey: String) throws {
        let stage = try payment(platform, fraudKey: fraudKey)
        let first = try stage.send(.answer)
        #expect(
            first.played == ["2s", "Pay 5 euros?", "Enter."]
                && first.spokenInFull == ["Pay 5 euros?"]
        )
        let second = try stage.press("000000", at: first)
        #expect(
            second.played == ["Again.", "Pay 5 euros?", "Enter."] && second.spokenInFull.count == 2
        )
        try stage.press(fraudKey, at: second)
        #expect(stage.view?.outcome?.isFraud == true)
    }

    @Test(
        "the fraud key without # counts only the second time",
        arguments: [Platform.twilio, .asterisk, .vonage, .bandwidth]
    )
    func loneKey(platform: Platform) throws {
        let timeout: [String: Any?] =
            switch platform {
            case .vonage: ["dtmf": ["digits": "9", "timed_out": true] as [String: Any]]
            case .bandwidth: ["terminatingDigit": nil]
            default: ["FinishedOnKey": ""]
            }
        let stage = try payment(platform)
        var last = try stage.send(.answer)
        for _ in 0..<Dialogue.maxSilentPolls { last = try stage.stayQuiet(at: last) }
        let again = try stage.send(.keys("9"), changing: timeout, to: last.gatherURL)
        #expect(
            again.spoken.dropFirst() == ["Pay 5 euros?", "Enter."] && stage.view?.triesLeft == 3
        )
        // The platform's retry is no repeat.
        try stage.send(.keys("9"), changing: timeout, to: last.gatherURL)
        #expect(stage.view?.state == .open && stage.view?.counts.callbacks == 2)
        try stage.send(.keys("9"), changing: timeout, to: again.gatherURL)
        #expect(stage.view?.outcome?.isFraud == true)
    }

    @Test(
        "a pause after a supplied code's first digit reports no fraud",
        arguments: Platform.allCases,
        ["964622", "9"]
    )
    func pause(platform: Platform, next: String) throws {
        let timeouts: [Platform: [String: Any?]] = [
            .twilio: ["FinishedOnKey": ""], .asterisk: ["FinishedOnKey": ""],
            .bandwidth: ["terminatingDigit": ""],
            .vonage: ["dtmf": ["digits": "9", "timed_out": true] as [String: Any]],
        ]
        let stage = try payment(platform, code: "964622")
        let again = try stage.send(
            .keys("9"),
            changing: timeouts[platform] ?? [:],
            to: stage.send(.answer).gatherURL
        )
        #expect(stage.view?.state == .open && stage.view?.unconfirmedFraudAt != nil)
        try stage.press(next, at: again)
        #expect(next == "9" ? stage.view?.outcome?.cause == .fraud : stage.view?.state == .verified)
    }

    @Test(
        "a node that does not know the attempt tells * from a PIN",
        arguments: Platform.allCases,
        ["*", "9"]
    )
    func star(platform: Platform, keys: String) throws {
        let stage = try payment(platform, fraudKey: "*", checker: "bank")
        let page = try stage.send(.answer)
        #expect(
            try stage.receive(stage.request(.keys(keys), to: page.gatherURL, login: page.login))
                .isPIN == (keys != "*")
        )
    }

    @Test(
        "a pause takes the key that is left over from a wrong entry",
        arguments: Platform.allCases
    )
    func surplusKey(platform: Platform) throws {
        let stage = try Stage(platform)
        #expect(try stage.press("448291", at: stage.send(.answer)).played == ["2s", "Again."])
    }

    @Test(
        "the fraud key without # counts if the call cannot be asked again",
        arguments: [false, true]
    )
    func loneKeyWithoutRepeat(isHeld: Bool) throws {
        let stage = try payment(.twilio)
        let url = try #require(stage.send(.answer).gatherURL)
        var fields = stage.platform.fields(.keys("9"), call: "CA1")
        fields["FinishedOnKey"] = ""
        let entry = try stage.receive(stage.platform.request(fields, to: url), at: url)
        try stage.press(stage.code, at: stage.send(.answer, call: "CA2"), call: "CA2")
        _ =
            try isHeld
            ? stage.stayQuiet(at: stage.hold(entry, at: url))
            : Document(stage.respond(to: entry), from: url)
        #expect(stage.view?.state == .verified && stage.view?.fraudReportedAt != nil)
    }

    @Test("drawn digits never end in the agent key, and only a flow with that key takes the others")
    func drawnDigits() throws {
        func stage(agentKey: String) throws -> Stage {
            try Stage(.twilio, kind: .approve) {
                ($0.drawnDigits, $0.agentKey, $0[.first]) = (3, agentKey, Speech("{drawn_digits}"))
            }
        }
        let usual = try stage(agentKey: "").send(.answer).spoken.joined().filter(\.isNumber)
        let (reserving, other) = try (
            stage(agentKey: String(usual.suffix(1))), stage(agentKey: "*")
        )
        let redrawn = try reserving.send(.answer).spoken.joined().filter(\.isNumber)
        #expect(redrawn.count == 3 && redrawn.last != usual.last && redrawn.last != "9")
        for stage in [reserving, other] { try stage.press(redrawn, at: stage.send(.answer)) }
        #expect(reserving.view?.state == .verified && other.view?.triesLeft == 2)
    }

    @Test(
        "a long text is split between words or characters",
        arguments: [Platform.twilio, .plivo],
        ["1250 ", "円1250"]
    )
    func longText(platform: Platform, word: String) throws {
        let text = String(repeating: word, count: 700)
        let parts = try Stage(platform) { $0[.first] = Speech(text) }.send(.answer).spoken
        #expect(parts.joined() == text && parts.allSatisfy { $0.utf8.count <= 1500 })
        #expect(parts.dropLast().allSatisfy { $0.hasSuffix("1250") })
    }
}
