import Testing
import Verification

extension Script {
    /// Opens an attempt of level 4, in a flow with a full prompt and a fraud key.
    @discardableResult
    fileprivate mutating func pay(_ number: Int, checker: String = "bank", failures: UInt32? = 5)
        -> Applied
    {
        var flow = Script.flow(.code)
        flow.digest.bytes[0] = 100 + UInt8(checker.count)
        var call = CallSettings(level: .four) { Speech("\($0)") }
        (call.checker, call.hasFullPrompt, call.offersFraudKey) = (checker, true, true)
        flow.call = call
        activate(.four)
        apply(.defineFlow(flow))
        return open(.code, number) {
            ($0.level, $0.flow, $0.maxTries, $0.fraudKey) = (.four, flow.digest, 3, Script.fraud)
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

@Suite("a subject's lock at level 4", .inMemoryAndPaged)
struct LockTests {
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
