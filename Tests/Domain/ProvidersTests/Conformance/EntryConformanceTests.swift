import Providers
import Testing
import Verification

@Suite("on every platform, an entry needs a person")
struct EntryConformanceTests {
    private func drawing(_ platform: Platform, _ kind: FlowKind) throws -> Stage {
        try Stage(platform, kind: kind) {
            $0.drawnDigits = 3
            for prompt in [Prompt.first, .retry, .incomplete] {
                $0[prompt] = Speech("Enter {drawn_digits}")
            }
        }
    }

    private func heard(_ document: Document) -> String {
        document.spoken.joined().filter(\.isNumber)
    }

    @Test("only a call's own drawn digits approve, also after a hold", arguments: Platform.allCases)
    func approve(platform: Platform) throws {
        let stage = try drawing(platform, .approve)
        let other = heard(try stage.send(.answer, call: "CA2"))
        var page = try stage.send(.answer)
        let own = heard(page)
        #expect(page.spoken == ["Enter " + own.map(String.init).joined(separator: ", ")])
        #expect(own.count == 3 && !page.isInterruptible)
        for keys in ["1", String(own.prefix(2)), other] { page = try stage.press(keys, at: page) }
        #expect(
            stage.entries.compactMap(\.check) == [.incomplete, .incomplete, .wrong]
                && heard(page) == own
        )
        let url = try #require(page.gatherURL)
        let entry = try stage.receive(
            stage.request(.keys(own), to: url, login: page.login),
            at: url
        )
        let held = try stage.hold(entry, at: url)
        try stage.send(.proceed, to: held.next, login: held.login)
        #expect(stage.view?.outcome?.verifiedCall == "CA1")
    }

    @Test("a mailbox hears no code, and leaves the person every try", arguments: Platform.allCases)
    func speak(platform: Platform) throws {
        let stage = try drawing(platform, .speak)
        let first = try stage.send(.answer)
        let code = try stage.press(heard(first), at: first)
        #expect(try heard(stage.press("5", at: code)).hasPrefix(stage.code))
        var page = try stage.send(.answer, call: "CA2")
        for _ in 0..<3 { page = try stage.press(heard(first), at: page, call: "CA2") }
        #expect(try page.endsCall && stage.send(.answer, call: "CA3").endsCall)
        #expect(stage.view?.triesLeft == 3)
        try stage.report(digits: stage.code)
        #expect(stage.view?.state == .verified)
    }

    @Test("wrong drawn digits are limited over all calls", arguments: [FlowKind.approve, .speak])
    func limit(kind: FlowKind) throws {
        let stage = try drawing(.twilio, kind)
        for call in ["CA1", "CA2", "CA3"] {
            #expect(stage.view?.state == .open)
            try stage.press("000", at: stage.send(.answer, call: call), call: call)
        }
        #expect(stage.view?.state == .rejected)
    }

    @Test(
        "drawn digits neither begin nor end with the fraud key or the agent key",
        arguments: ["*", "0", "5"]
    )
    func edges(agentKey: String) throws {
        let stage = try Stage(.twilio, kind: .approve) { $0.agentKey = agentKey }
        let draws = (0..<300).map {
            Example.keys.drawnDigits(3, for: "CA\($0)", of: stage.attempt, in: stage.flow)
        }
        let allowed = Set("012345678").subtracting(agentKey)
        #expect(
            Set(draws.compactMap(\.first)) == allowed && Set(draws.compactMap(\.last)) == allowed
        )
    }

    @Test(
        "a node that does not know the attempt tells the fraud key from a PIN",
        arguments: Platform.allCases,
        ["9", "4", "9999"]
    )
    func mark(platform: Platform, keys: String) throws {
        let stage = try Stage(platform) {
            ($0.hasFullPrompt, $0.offersFraudKey, $0.checker) = (true, true, "bank")
        }
        let page = try stage.send(.answer)
        let entry = try stage.receive(
            stage.request(.keys(keys), to: page.gatherURL, login: page.login)
        )
        #expect(entry.isPIN == (keys != "9"))
    }

    @Test("a guess at the code uses a try, although the same digits were pressed in the call")
    func pressedThenTyped() throws {
        let stage = try drawing(.twilio, .speak)
        try stage.press("000000", at: stage.send(.answer))
        try stage.report(digits: "000000", call: "CA1")
        #expect(stage.view?.triesLeft == 2)
    }

    @Test("the tones A to D are no keys", arguments: Platform.allCases)
    func letters(platform: Platform) throws {
        let stage = try Stage(platform, kind: .speak)
        var page = try stage.send(.answer)
        for tone in ["A", "B", "C", "D"] { page = try stage.press(tone, at: page) }
        #expect(page.endsCall && stage.entries.allSatisfy { $0.check == nil })
    }

    @Test(
        "a full prompt is heard before every entry",
        arguments: Platform.allCases,
        [Stage.code, "9"]
    )
    func fullPrompt(platform: Platform, keys: String) throws {
        let stage = try Stage(platform, variables: ["amount": "5 euros"]) {
            ($0.hasFullPrompt, $0.offersFraudKey, $0[.first]) = (
                true, true, Speech("Pay {amount}?")
            )
        }
        let first = try stage.send(.answer)
        try stage.report(digits: Stage.code)
        let second = try stage.press("000000", at: first)
        #expect(first.spoken + second.spoken == ["Pay 5 euros?", "Again.", "Pay 5 euros?"])
        #expect(!first.isInterruptible && !second.isInterruptible)
        if platform == .vxml {
            #expect(first.text.contains("</item><item>9</item></one-of></rule>"))
        }
        try stage.press(keys, at: second)
        #expect(
            stage.entries.compactMap(\.check) == [.ignored, .wrong, keys == "9" ? .fraud : .right]
        )
    }
}
