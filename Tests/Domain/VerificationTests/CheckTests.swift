@testable import TestSupport
import Testing
import Verification

private let pinFlow: FlowDefinition = {
    var flow = Script.flow(.code)
    (flow.name, flow.digest) = ("pin", FlowDigest(bytes: Array(repeating: 77, count: 32)))
    flow.call?.checker = "bank"
    flow.call?.minDigits = 4
    flow.call?.agentURL = "https://bank.example/agent"
    flow.call?.agentKey = "0"
    return flow
}()

private let permit = Applied.reserved(CheckPermit(checker: "bank", flow: "pin", subject: "ann"))

extension Script {
    fileprivate static func checked(attempts: Int = 1, tries: UInt8 = 3, failures: UInt32 = 0)
        -> Script
    {
        var script = Script.newest()
        script.apply(.defineFlow(pinFlow))
        for number in 1...attempts {
            script.open(.code, number) {
                ($0.flow, $0.challenge, $0.codeShape, $0.maxTries) = (
                    pinFlow.digest, nil, nil, tries
                )
                $0.guessLimit = GuessLimit(failures: failures, lockSeconds: 0)
            }
        }
        return script
    }

    /// A call's entry at a step of its own.
    fileprivate mutating func entry(
        _ entry: DigitsEntry,
        _ call: String = "CA1",
        to number: Int = 1
    ) -> Callback {
        var callback = request([1], call, to: number)
        callback.redact(as: entry)
        return callback
    }

    /// Applies a new command about an entry, as the log would carry it.
    @discardableResult
    fileprivate mutating func commit(_ callback: Callback, as entry: DigitsEntry = .complete)
        -> Applied
    {
        var next = again(callback)
        next.entry = entry
        var bytes: [UInt8] = []
        Command.callback(next).encode(into: &bytes)
        #expect((try? Command(decoding: bytes)) == .callback(next))
        return apply(.callback(next))
    }

    /// Both commits of one entry.
    @discardableResult
    fileprivate mutating func check(_ result: DigitsEntry, _ call: String = "CA1") -> Answer? {
        let entry = entry(.complete, call)
        #expect(commit(entry) == permit)
        return commit(entry, as: result).answer
    }

    fileprivate var first: AttemptView? { machine.attempt(Script.id(1)) }
    fileprivate var failures: UInt32 { machine.subject("ann", at: time).failures }
    fileprivate var codes: [DigitsCheck] {
        machine.timeline(Script.id(1))?.compactMap(\.check) ?? []
    }
}

extension Applied {
    fileprivate var answer: Answer? {
        if case .decided(let decision) = self { decision.answer } else { nil }
    }
}

@Suite("digits that a checker judges", .inMemoryAndPaged)
struct CheckTests {
    @Test("entries are classified by the flow's lengths and its agent key")
    func classification() {
        let entries = ["123", "1234", "123456", "1234567", "12*4", "0", ""].map {
            pinFlow.entry(of: Array($0.utf8))
        }
        #expect(
            entries == [
                .incomplete, .complete, .complete, .incomplete, .incomplete, .agentKey, .incomplete,
            ]
        )
    }

    @Test("a wrong and then a right entry verify, and a retry is not checked again")
    func wrongThenRight() {
        var script = Script.checked()
        let entry = script.entry(.complete)
        #expect(script.commit(entry) == permit)
        let wrong = script.commit(entry, as: .wrong).answer
        #expect(wrong?.next == .gather(digits: 6, triesLeft: 2, step: 2) && wrong?.minDigits == 4)
        #expect(script.failures == 1)
        for repeated in DigitsEntry.allCases {
            #expect(script.commit(entry, as: repeated).answer == wrong)
        }
        #expect(script.check(.right)?.isCallVerified == true && script.failures == 0)
        let timeline = script.machine.timeline(Script.id(1)) ?? []
        #expect(
            timeline.map(\.what) == [
                .opened, .check, .callback(.digits), .check, .callback(.digits),
            ]
        )
        #expect(timeline.dropFirst().allSatisfy { $0.checker == "bank" })
    }

    @Test("a verdict counts only while its try is reserved")
    func unreserved() {
        var script = Script.checked()
        #expect(script.commit(script.entry(.complete), as: .right).answer?.prompt == .unchecked)
        let entry = script.entry(.complete)
        script.commit(entry)
        script.advance(seconds: 15)
        #expect(script.commit(entry, as: .right).answer?.prompt == .unchecked)
        #expect(script.first?.state == .open && script.first?.triesLeft == 3)
    }

    @Test("three failed checks are free, and the fourth leads to the agent")
    func failedChecks() {
        var script = Script.checked(failures: 5)
        for step: UInt32 in 2...4 {
            #expect(script.check(.failed)?.next == .gather(digits: 6, triesLeft: 3, step: step))
        }
        #expect(script.check(.failed)?.prompt == .agent)
        #expect(script.first?.state == .open && script.failures == 0)
        #expect(script.call("CA2")?.prompt == .agent)
        #expect(script.commit(script.entry(.complete, "CA2")).answer?.prompt == .agent)
    }

    @Test("without a call to transfer, the fourth failed check says why it ends")
    func lastFailure() {
        var script = Script.checked()
        for _ in 1...3 { #expect(script.check(.failed)?.isUnchecked == true) }
        let answer = script.type([1])?.answer
        #expect(answer?.next == .hangup && answer?.isUnchecked == true)
    }

    @Test("parallel entries hold the attempt's tries")
    func parallel() {
        var script = Script.checked(tries: 2)
        let entries = (1...3).map { script.entry(.complete, "CA\($0)") }
        #expect(entries.map { script.commit($0) == permit } == [true, true, false])
        for entry in entries { script.commit(entry, as: .wrong) }
        #expect(script.codes == [.unchecked, .wrong, .wrong] && script.first?.state == .rejected)
    }

    @Test("parallel attempts hold the subject's guesses, and a locked subject is not checked")
    func subjectLimit() {
        var script = Script.checked(attempts: 4, failures: 2)
        let entries = (1...4).map { script.entry(.complete, to: $0) }
        #expect(entries.prefix(3).map { script.commit($0) == permit } == [true, true, false])
        script.commit(entries[0], as: .failed)
        #expect(script.commit(entries[3]) == permit)
        for entry in entries { script.commit(entry, as: .wrong) }
        #expect(script.failures == 2)
        #expect(script.commit(script.entry(.complete)).answer?.state == .rejected)
        #expect(script.codes == [.unchecked, .locked])
    }

    @Test("a check whose node has died frees the guess after a while")
    func deadNode() {
        var script = Script.checked(attempts: 2, failures: 1)
        script.commit(script.entry(.complete, to: 2))
        script.advance(seconds: 15)
        #expect(script.check(.right)?.state == .verified)
    }

    @Test("a wrong guess counts even if the attempt was decided while it was checked")
    func lateVerdict() {
        var script = Script.checked()
        let entry = script.entry(.complete)
        script.commit(entry)
        script.send(script.callback(.cancel, key: "stop", attempt: Script.id(1), call: nil))
        #expect(script.commit(script.entry(.complete, "CA2")).answer?.state == .cancelled)
        for _ in 1...2 { script.commit(entry, as: .wrong) }
        #expect(script.failures == 1 && script.codes == [.unchecked, .wrong])
    }

    @Test("a call is live while the digits of its first request are checked")
    func liveWhileChecked() {
        var script = Script.checked()
        script.call("CA1")
        script.commit(script.entry(.complete, "CA2"))
        var outcome = script.callback(.outcome, key: "app", attempt: Script.id(1), call: nil)
        outcome.outcome = .verified
        script.send(outcome)
        #expect(script.first?.state == .verified && script.first?.outcome?.verifiedCall == nil)
    }

    @Test("a call that is told to call later has no entry that can still verify")
    func lateResultOfHeldCall() {
        var script = Script.checked()
        let entry = script.entry(.complete)
        script.commit(entry)
        for _ in 1...4 { script.check(.failed, "CA2") }
        #expect(script.machine.pollAnswer(for: Script.id(1), call: "CA1")?.prompt == .first)
        var hangsUp = script.entry(.complete)
        hangsUp.status = .completed
        #expect(script.commit(hangsUp).answer?.prompt == .error)
        #expect(script.commit(entry, as: .right).answer?.state == .open)
    }

    @Test("a repeat waits, may ask again three times, and shares the first result")
    func repeats() {
        var script = Script.checked(tries: 1, failures: 1)
        let entry = script.entry(.complete)
        #expect(script.apply(.callback(entry)) == permit)
        #expect(
            script.apply(.callback(entry)) == .beingChecked && script.commit(entry) == .beingChecked
        )
        for _ in 1...3 { #expect(script.commit(entry, as: .completeAgain) == permit) }
        let answer = script.commit(entry, as: .right).answer
        #expect(answer?.state == .verified && script.commit(entry, as: .wrong).answer == answer)
        #expect(script.failures == 0)
    }

    @Test(
        "no sequence of commands gets more than tries + 3 requests",
        arguments: 1...40 as ClosedRange<UInt64>
    )
    func bound(seed: UInt64) {
        var script = Script.checked()
        var random = SeededGenerator(seed: seed)
        let entries = (1...8).map { script.entry(.complete, "CA\($0)") }
        var requests = 0
        for _ in 1...80 {
            let kinds: [DigitsEntry] = [
                .complete, .complete, .completeAgain, .completeAgain, .failed, .wrong,
            ]
            let kind = kinds[Int(random.next() % (seed % 2 == 0 ? 4 : 6))]
            if script.commit(entries[Int(random.next() % 8)], as: kind) == permit { requests += 1 }
            script.advance(seconds: random.next() % 8)
        }
        #expect(requests <= 6 && (requests > 0 || seed % 2 == 1))
    }

    @Test("a verdict is dropped if a newer dial has replaced its call")
    func replacedCall() {
        var script = Script.checked()
        let terms = DialTerms(
            ringSeconds: 30,
            callsPerNumber: .init(count: 3, seconds: 600),
            callsPerHour: 5,
            feedOrigin: 7
        )
        script.open(.code, 2) {
            ($0.flow, $0.challenge) = (pinFlow.digest, nil)
            $0.dial = FirstDial(to: Destination(digest: [1], sealed: [1]), terms)
        }
        script.apply(
            .dial(
                DialCommand(
                    .claim(dial: 1, carrier: "main"),
                    of: Script.id(2),
                    origin: script.origin()
                )
            )
        )
        var first = script.request(nil, to: 2)
        first.dial = 1
        script.send(first)
        let entry = script.entry(.complete, to: 2)
        #expect(script.commit(entry) == permit)
        script.send(script.callback(.ended, attempt: Script.id(2), call: "CA1", status: .completed))
        let redial = DialCommand(
            .again(key: "a", flow: "pin", terms),
            of: Script.id(2),
            origin: script.origin()
        )
        #expect(script.apply(.dial(redial)) == .dialled(isNew: true, dial: 2))
        script.commit(entry, as: .right)
        #expect(script.machine.timeline(Script.id(2))?.compactMap(\.check) == [.ignored])
    }

    @Test("a digest that reaches the log is neither compared nor kept")
    func digest() {
        var script = Script.checked()
        let digest = [UInt8](repeating: 0xa5, count: 32)
        #expect(script.key(digest)?.prompt == .unchecked)
        #expect(script.machine.canonicalBytes.firstRange(of: digest) == nil)
    }
}
