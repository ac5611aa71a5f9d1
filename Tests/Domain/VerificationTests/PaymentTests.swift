import Testing
import Verification

private let terms = DialTerms(
    ringSeconds: 30,
    callsPerNumber: .init(count: 9, seconds: 9),
    callsPerHour: 9,
    feedOrigin: 1
)

extension Script {
    /// Sends a dial of the first attempt, whose carrier gives no usable response.
    fileprivate mutating func ring(_ dial: UInt8) {
        let origin = origin()
        let actions: [DialCommand.Action] = [
            .again(key: "\(dial)", flow: "code", terms), .claim(dial: dial, carrier: "main"),
            .finish(dial: dial, claim: origin.request, .unknown, detail: ""),
        ]
        for action in actions {
            apply(.dial(DialCommand(action, of: Script.id(1), origin: origin)))
        }
    }

    @discardableResult
    fileprivate mutating func report(_ event: EventKind, dial: UInt8, digits: [UInt8]? = nil)
        -> Answer?
    {
        var report = callback(
            event,
            attempt: Script.id(1),
            call: "CA\(dial)",
            sequence: index,
            digits: digits
        )
        (report.dial, report.level) = (dial, .newest)
        return send(report)?.answer
    }

    /// Opens an attempt in a flow with a full prompt and a fraud key.
    @discardableResult
    fileprivate mutating func pay(
        _ number: Int,
        checker: String = "bank",
        failures: UInt32? = 5,
        dials: Bool = false,
        level: FeatureLevel = .newest
    ) -> Applied {
        var flow = Script.flow(.code)
        flow.digest.bytes[0] = 100 + UInt8(checker.count)
        var call = CallSettings(level: level) { Speech("\($0)") }
        (call.checker, call.hasFullPrompt, call.offersFraudKey) = (checker, true, true)
        call.agentURL = "https://bank.example/agent"
        flow.call = call
        activate(level)
        apply(.defineFlow(flow))
        return open(.code, number) {
            ($0.level, $0.flow, $0.maxTries, $0.fraudKey) = (level, flow.digest, 3, Script.fraud)
            if dials { $0.dial = FirstDial(to: Destination(digest: [1], sealed: []), terms) }
            $0.challenge = checker.isEmpty ? [7] : nil
            $0.flowLimits.guessLimit = failures.map { GuessLimit(failures: $0, lockSeconds: 900) }
        }
    }

    /// - Returns: whether the checker saw the entry; without a `result` the node dies meanwhile.
    fileprivate mutating func enter(_ result: DigitsEntry?, to number: Int) -> Bool {
        var entry = request([1], to: number)
        entry.redact(as: .complete)
        guard case .reserved = apply(.callback(entry)) else { return false }
        entry.entry = result
        if result == nil { advance(seconds: 15) } else { send(again(entry)) }
        return true
    }

    /// - Returns: how many entries of one call the checker saw.
    fileprivate mutating func guess(_ result: DigitsEntry?, in number: Int, failures: UInt32) -> Int
    {
        guard case .opened = pay(number, failures: failures) else { return 0 }
        call(to: number)
        return (0..<8).count { _ in enter(result, to: number) }
    }

    fileprivate mutating func isRefused(_ number: Int, failures: UInt32? = 5) -> Bool {
        if case .refused(.subjectLocked) = pay(number, failures: failures) { true } else { false }
    }
}

@Suite("locks, rings and returns in a payment with a secret", .inMemoryAndPaged)
struct PaymentTests {
    @Test(
        "from level 5 on, the guess that locks the subject ends its attempt",
        arguments: [FeatureLevel.four, .newest]
    )
    func lockingGuess(level: FeatureLevel) {
        var script = Script.newest()
        for (number, guesses) in [(1, 3), (2, 2)] {
            script.pay(number, level: level)
            script.call(to: number)
            let seen = (0..<guesses).count { _ in script.enter(.wrong, to: number) }
            #expect(seen == guesses)
        }
        let state = script.machine.state(of: Script.id(2))
        #expect(state == (level == .four ? .open : .rejected))
    }

    @Test(
        "from level 5 on, silence takes a dialled call to the agent only after a key",
        arguments: [FeatureLevel.four, .newest]
    )
    func mailbox(level: FeatureLevel) {
        var script = Script.newest()
        script.pay(1, checker: "", dials: true, level: level)
        script.ring(1)
        let offers = [EventKind.answered, .digits].map {
            script.report($0, dial: 1, digits: $0 == .digits ? [1] : nil)
            return script.machine.pollAnswer(for: Script.id(1), call: "CA1")?.offersAgent
        }
        #expect(offers == [level == .four, true])
    }

    @Test(
        "a checker that gives no verdicts sees four times the limit in each lock period",
        arguments: [1, 2, 5] as [UInt32],
        [DigitsEntry.failed, nil]
    )
    func bound(failures: UInt32, result: DigitsEntry?) {
        var script = Script.newest()
        for period in [0, 20] {
            let seen = (1...10).map { script.guess(result, in: period + $0, failures: failures) }
            let isLocked = script.isRefused(99)
            #expect(seen.reduce(0, +) == 4 * failures && isLocked)
            script.advance(seconds: 900)
        }
    }

    @Test("two calls during the checker's outage lock nobody", arguments: [1, 2, 5] as [UInt32])
    func outage(failures: UInt32) {
        var script = Script.newest()
        for number in 1...2 { _ = script.guess(.failed, in: number, failures: failures) }
        _ = script.guess(.right, in: 3, failures: failures)
        #expect(script.machine.state(of: Script.id(3)) == .verified && script.alerts.isEmpty)
    }

    @Test(
        "other limits do not end it, and a waiting call hears no request",
        arguments: [nil, 0, 50] as [UInt32?]
    )
    func holds(other: UInt32?) {
        var script = Script.newest()
        script.pay(1, failures: 2)
        _ = script.guess(.wrong, in: 2, failures: 2)
        let isLocked = script.isRefused(3, failures: other)
        let answer = script.call()
        #expect(isLocked && answer?.state == .rejected)
    }

    @Test("checks that never left the node lock nobody")
    func notSent() {
        var script = Script.newest()
        for number in 1...9 { _ = script.guess(.notSent, in: number, failures: 2) }
        _ = script.guess(.right, in: 10, failures: 2)
        #expect(script.machine.state(of: Script.id(10)) == .verified)
    }

    @Test("the call of an earlier ring gets no free guesses")
    func earlierCall() {
        var script = Script.newest()
        script.pay(1, checker: "", dials: true)
        script.ring(1)
        for event in [EventKind.answered, .ended] { script.report(event, dial: 1) }
        script.ring(2)
        script.report(.ringing, dial: 2)
        for guess: UInt8 in [7, 8] { script.report(.digits, dial: 1, digits: [guess]) }
        #expect(script.machine.timeline(Script.id(1))?.compactMap(\.check) == [.ignored, .ignored])
    }

    @Test("a ring that reports late does not cut off the person on the line")
    func lateRing() {
        var script = Script.newest()
        script.pay(1, checker: "", dials: true)
        for dial: UInt8 in [1, 2] { script.ring(dial) }
        script.report(.answered, dial: 1)
        script.report(.ended, dial: 2)
        #expect(script.report(.digits, dial: 1, digits: [7])?.isCallVerified == true)
    }

    @Test("each return from the agent gets a new step, or the outcome")
    func returns() {
        var script = Script.newest()
        script.pay(1)
        script.call()
        var transfer = script.request()
        (transfer.event, transfer.key) = (.agent, CallbackKey(logged: "plivo/call/CA1/agent/-"))
        for step: UInt32 in [2, 3] {
            _ = script.enter(.failed, to: 1)
            script.send(script.again(transfer))
            #expect(script.call()?.next == .gather(digits: 6, triesLeft: 3, step: step))
        }
        script.send(script.again(transfer))
        script.send(script.callback(.cancel, attempt: Script.id(1)))
        #expect(script.call()?.state == .cancelled)
    }

    @Test("the retry of an unprompted fraud key is no report")
    func unpromptedReport() {
        var script = Script.newest()
        script.pay(1)
        var key = script.request([1])
        key.redact(as: .fraudKey)
        let answers = [script.send(key)?.answer, script.send(script.again(key))?.answer]
        #expect(answers[0] == answers[1] && script.alerts.isEmpty)
    }

    @Test("a fraud report under the key of a judged PIN is kept")
    func report() {
        var script = Script.newest()
        script.pay(1)
        script.call()
        var entry = script.request([1])
        for kind in [DigitsEntry.complete, .wrong, .fraudKey, .fraudKey] {
            entry.redact(as: kind)
            script.send(script.again(entry))
        }
        #expect(script.machine.timeline(Script.id(1))?.compactMap(\.check) == [.wrong, .fraud])
    }

    @Test("repeats under the key of an ignored entry do not tell whether it was the code")
    func ignoredGuess() {
        let results = [7, 8].map { (guess: UInt8) in
            var script = Script.newest()
            script.pay(1, checker: "")
            return [guess, 1, 2, 3, 4, 5].map { script.type([$0], key: "same")?.disposition }
        }
        #expect(results[0] == results[1])
    }
}
