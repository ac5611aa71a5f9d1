import Testing
import Verification

private let salt = Salt(high: 1, low: 2)

extension Script {
    /// With one attempt; two wrong codes lock its subject.
    fileprivate static func opened(
        _ kind: FlowKind,
        limits: VerificationLimits = .init(),
        change: (inout OpenAttempt) -> Void = { _ in }
    ) -> Script {
        var script = Script(limits: limits)
        script.open(kind, change: change)
        return script
    }

    /// Every kind has the same name, as if the configuration had changed.
    @discardableResult
    fileprivate mutating func open(_ kind: FlowKind, change: (inout OpenAttempt) -> Void) -> Applied
    {
        var flow = Script.flow("keys", kind)
        flow.digest = FlowDigest(bytes: [kind.rawValue])
        flow.call = CallSettings(level: .newest) { Speech("\($0)") }
        apply(.defineFlow(flow))
        var open = opening(flow: flow, subject: "ann", targets: [], stated: [])
        (open.level, open.salt, open.codeShape) = (.newest, salt, DigitsShape(rawValue: 6))
        open.guessLimit = GuessLimit(failures: 2, lockSeconds: 0)
        if kind == .approve { open.fraudKey = Script.fraud }
        change(&open)
        return apply(.open(open))
    }

    /// A platform asks for the call's prompt, unless it has done so.
    fileprivate mutating func prompt(_ call: String = "CA1") {
        var prompt = callback(.answered, call: call)
        prompt.key = CallbackKey(provider: "plivo", call: call, event: .answered, sequence: nil)
        prompt.provider = "plivo"
        if machine.knownAnswer(to: prompt) == nil { send(prompt) }
    }

    /// Digits from a platform, after its prompt; with a status they end the call too.
    @discardableResult
    fileprivate mutating func press(
        _ digits: [UInt8] = Script.wrong,
        step: UInt64,
        call: String = "CA1",
        status: EndStatus? = nil,
        origin: String? = nil
    ) -> Decision? {
        prompt(call)
        var press = callback(.digits, call: call, sequence: step, digits: digits, status: status)
        press.key = CallbackKey(provider: "plivo", call: call, event: .digits, sequence: step)
        (press.provider, press.publicOrigin) = ("plivo", origin)
        return send(press)
    }

    fileprivate mutating func lockSubject() {
        open(number: 2, limit: GuessLimit(failures: 2, lockSeconds: 0))
        for _ in 0..<2 { guess(Script.wrong, number: 2) }
    }

    fileprivate mutating func pass(seconds: UInt64) {
        elapse(seconds: seconds)
    }

    fileprivate var checks: [DigitsCheck] { timeline.compactMap(\.check) }
}

@Suite("flows that read the code out", .inMemoryAndPaged)
struct SpeakTests {
    @Test("only a key press gets the code, and it is no guess even if it is the code")
    func keyPress() {
        var script = Script.opened(.speak)
        let greeting = script.answered()?.answer
        #expect(greeting?.prompt == .first && greeting?.spokenCode == nil)
        for step in 1...UInt32(5) {
            let answer = script.press(step == 2 ? Script.right : Script.wrong, step: UInt64(step))?
                .answer
            #expect(answer?.spokenCode == GeneratedCode(salt: salt, length: 6))
            #expect(answer?.next == .gather(digits: 6, triesLeft: 3, step: step + 1))
        }
        #expect(script.ann.failures == 0 && script.view?.generatedCode == nil)
        #expect(script.machine.pollAnswer(for: Script.id, call: "CA1")?.spokenCode == nil)
        script.digits(Script.right, step: 1)
        #expect(script.state == .verified)
    }

    @Test("a guess that repeats a key press costs a try, and never gets the code")
    func relayed() {
        var script = Script.opened(.speak)
        script.press(step: 1)
        let answer = script.digits(Script.wrong, step: 1)?.answer
        #expect(answer?.state == .open && answer?.spokenCode == nil)
        #expect(script.checks == [.keyPress, .wrong] && script.ann.failures == 1)
    }

    @Test("other keys at one step are handled alike, whether or not the first was the code")
    func sameStep() {
        var script = Script.opened(.speak)
        script.press(Script.right, step: 1)
        for key in 1...UInt8(6) { script.press([key], step: 1) }
        #expect(script.checks.count == 7)
    }

    @Test("a retry gets the code and the origin of the first delivery")
    func retry() {
        var script = Script.opened(.speak)
        let first = script.press(step: 1, origin: "https://us.example")
        script.press(step: 2)
        let again = script.press(step: 1, origin: "https://eu.example")
        #expect(again?.disposition == .repeated && again?.answer == first?.answer)
        #expect(again?.answer.publicOrigin == "https://us.example")
    }

    @Test("after a spoken code only the expiry decides")
    func noGrace() {
        var script = Script.opened(.speak)
        script.press(step: 1)
        script.ended()
        script.ended(.busy, call: "CA2")
        script.pass(seconds: 599)
        #expect(script.state == .open)
        script.pass(seconds: 1)
        #expect(script.state == .expired)
    }

    @Test("a key press that ends the call gets no code, so the grace period runs", arguments: 0...2)
    func hangsUp(order: Int) {
        var script = Script.opened(.speak)
        if order == 1 { script.ended() }
        let decision = script.press(step: 1, status: .completed)
        #expect(decision?.disposition == .accepted && decision?.answer.spokenCode == nil)
        if order == 2 {
            script.answered(call: "CA2")
            script.ended(call: "CA2")
        }
        script.pass(seconds: 30)
        #expect(script.state == .abandoned)
    }

    @Test("a full attempt still reads the code out, and takes it")
    func bound() {
        var limits = VerificationLimits()
        limits.callbacksPerAttempt = 3
        var script = Script.opened(.speak, limits: limits)
        for step in 1...UInt64(4) { #expect(script.press(step: step)?.answer.spokenCode != nil) }
        let ends = (5...6).map { script.press(step: $0, status: .completed)?.disposition }
        #expect(ends == [.accepted, nil])
        script.digits(Script.right, step: 1)
        #expect(script.state == .verified)
    }

    @Test("a lock after the reading rejects the code, and a late key press claims nothing")
    func locked() {
        var script = Script.opened(.speak)
        script.press(step: 1)
        script.lockSubject()
        script.digits(Script.right, step: 1)
        let late = script.press(Script.right, step: 2)
        #expect(script.state == .rejected && script.checks == [.keyPress, .locked, .keyPress])
        #expect(late?.disposition == .late && late?.answer.spokenCode == nil)
    }
}

@Suite("flows that ask for approval", .inMemoryAndPaged)
struct ApproveTests {
    @Test("wrong keys use tries, and do not count against the subject")
    func wrongKeys() {
        var script = Script.opened(.approve)
        for step in 1...UInt64(2) { script.press(step: step) }
        #expect(script.view?.triesLeft == 1 && script.ann.failures == 0)
        let answer = script.press(Script.right, step: 3)?.answer
        #expect(answer?.state == .verified && answer?.prompt == .approved)
    }

    @Test("an approval does not clear the subject's wrong codes")
    func keepsFailures() {
        var script = Script.upgraded()
        script.open(number: 2)
        script.guess(Script.wrong, number: 2)
        script.open(.approve) { _ in }
        script.press(Script.right, step: 1)
        #expect(script.state == .verified && script.ann.failures == 1)
    }

    @Test("a fraud report rejects, and outlasts the retention time", arguments: [false, true])
    func report(isLocked: Bool) {
        var script = Script.opened(.approve)
        script.prompt()
        if isLocked { script.lockSubject() }
        let answer = script.press(Script.fraud, step: 1)?.answer
        #expect(answer?.state == .rejected && answer?.prompt == .fraud)
        #expect(script.checks == [.fraud])
        script.pass(seconds: RetentionSettings.defaultRetentionSeconds + 1)
        #expect(script.view?.isCompact == true && script.view?.outcome?.isFraud == true)
        let later = script.machine.pollAnswer(for: Script.id, call: "CA1")
        #expect(later?.prompt == .fraud && later?.index == answer?.index)
    }

    @Test("a locked subject cannot approve")
    func locked() {
        var script = Script.opened(.approve)
        script.lockSubject()
        script.press(Script.right, step: 1)
        #expect(script.state == .rejected && script.view?.outcome?.isFraud == false)
    }

    @Test("a late fraud report shows in the timeline, and changes no outcome")
    func late() {
        var script = Script.opened(.approve)
        script.press(Script.right, step: 1)
        let late = script.press(Script.fraud, step: 1)
        #expect(late?.disposition == .contradicted && script.checks == [.right, .fraud])
        #expect(script.state == .verified && script.view?.outcome?.isFraud == false)
    }

    @Test("the state digest tells a fraud report from another rejection")
    func digest() {
        let fingerprints = [Script.fraud, Script.right].map { key in
            var script = Script.opened(.approve)
            script.prompt()
            script.lockSubject()
            script.press(key, step: 1)
            return script.machine.digest.fingerprint
        }
        #expect(fingerprints[0] != fingerprints[1])
    }
}

@Suite("repeated opens with generated codes and variables", .inMemoryAndPaged)
struct ChosenChallengeTests {
    private func differs(_ applied: Applied) -> [String]? {
        if case .opened(isNew: false, _) = applied { return [] }
        guard case .refused(.openedDifferently(let names)) = applied else { return nil }
        return names
    }

    @Test(
        "another salt or other keys change nothing",
        arguments: [FlowKind.code, .speak, .approve]
    )
    func otherSalt(kind: FlowKind) {
        let stated: OpenAttempt.Stated = kind == .code ? .generate : []
        var script = Script.opened(kind) { $0.stated = stated }
        let again = script.open(kind) {
            ($0.stated, $0.salt, $0.challenge) = (stated, .zero, Script.wrong)
            $0.fraudKey?.append(1)
        }
        guard case .opened(isNew: false, let view) = again else {
            Issue.record("\(again)")
            return
        }
        #expect(view.generatedCode?.salt == (kind == .code ? salt : nil))
        if kind == .approve {
            script.press(Script.right, step: 1)
        } else {
            script.digits(Script.right, step: 1)
        }
        #expect(script.state == .verified)
    }

    @Test(
        "only the client's own digits are compared when the flow's kind has changed",
        arguments: [FlowKind.speak, .approve]
    )
    func changedKind(kind: FlowKind) {
        var script = Script.opened(.code) { $0.challenge = nil }
        var results = [script.open(kind) { _ in }]
        script = Script.opened(kind)
        results.append(script.open(.code) { $0.challenge = nil })
        results.append(script.open(.code) { _ in })
        #expect(results.map(differs) == [[], [], ["challenge"]])
    }

    @Test("generate, the language and the bytes of variables are compared")
    func stated() {
        var script = Script.opened(.code) { $0.variables = [Variable(name: "to", value: "\u{E9}")] }
        let again = script.open(.code) {
            ($0.stated, $0.language) = (.generate, "fr")
            $0.variables = [Variable(name: "to", value: "e\u{301}")]
        }
        #expect(differs(again) == ["challenge", "language", "variables"])
    }

    @Test("the commitment binds the variables")
    func commitment() {
        let leaves = ["1", "2"].map { amount in
            var script = Script.opened(.approve) {
                $0.variables = [Variable(name: "amount", value: amount)]
            }
            script.cancel()
            return script.machine.allFeedItems.first?.leaf
        }
        #expect(leaves[0] != leaves[1])
    }
}
