import Testing
import Verification

private let star = [UInt8](repeating: 0x2A, count: 32)
private let agent = NextStep.redirect(url: "https://bank.example/agent")

extension Script {
    /// With one attempt of level 3 whose flow has an agent.
    fileprivate static func withAgent(
        _ kind: FlowKind,
        key: String = "*",
        change: (inout OpenAttempt) -> Void = { _ in }
    ) -> Script {
        var script = Script.newest()
        var flow = Script.flow(kind)
        flow.digest = FlowDigest(bytes: Array(repeating: 0xA0, count: 32))
        flow.call?.agentURL = "https://bank.example/agent"
        flow.call?.agentKey = key
        script.apply(.defineFlow(flow))
        script.open(kind) {
            ($0.flow, $0.agentKey) = (flow.digest, star)
            change(&$0)
        }
        return script
    }

    fileprivate mutating func report(
        _ event: EventKind,
        _ call: String = "CA1",
        change: (inout Callback) -> Void = { _ in }
    ) -> Answer? {
        var callback = callback(event, key: "key-\(index)", attempt: Script.id(1), call: call)
        callback.level = .newest
        change(&callback)
        return send(callback)?.answer
    }

    fileprivate var first: AttemptView? { machine.attempt(Script.id(1)) }
}

@Suite("the way to an agent", .inMemoryAndPaged)
struct AgentTests {
    @Test(
        "the key uses no try, has no proof, and leaves the outcome to the agent",
        arguments: [FlowKind.code, .speak, .approve]
    )
    func key(kind: FlowKind) {
        var script = Script.withAgent(kind)
        script.call()
        let press = script.request(star)
        let answer = script.send(press)?.answer
        #expect(answer?.next == agent && answer?.proof == nil && answer?.isCallVerified == false)
        #expect(
            script.machine.timeline(Script.id(1))?.map(\.isTransferred) == [false, false, true]
        )

        _ = script.report(.ended) { $0.status = .completed }
        script.advance(seconds: UInt64(Script.flow(kind).graceSeconds) + 1)
        script.apply(.tick)
        #expect(script.first?.state == .open && script.first?.triesLeft == 9)
        #expect(script.report(.outcome) { $0.outcome = .verified }?.state == .verified)
        let retry = script.again(press)
        #expect(script.send(retry)?.answer == answer)
    }

    @Test("an agent's outcome that names no call lets no other caller through")
    func otherCaller() {
        var script = Script.withAgent(.code)
        _ = script.report(.agent)
        _ = script.report(.ended) { $0.status = .completed }
        script.call("CA2")
        script.send(script.callback(.outcome, attempt: Script.id(1), call: nil, outcome: .verified))
        #expect(script.first?.state == .verified && script.first?.outcome?.verifiedCall == nil)
    }

    @Test("a key that arrives after its call's end transfers nobody")
    func lateKey() {
        var script = Script.withAgent(.code)
        _ = script.report(.ended) { $0.status = .completed }
        #expect(script.key(star)?.next == NextStep.none)
    }

    @Test("a poll repeats the fallback that its call was given")
    func fallback() {
        var script = Script.withAgent(.code)
        _ = script.report(.answered) { $0.publicOrigin = " https://b.example" }
        #expect(
            script.machine.pollAnswer(for: Script.id(1), call: "CA1")?.publicOrigin
                == " https://b.example"
        )
    }

    @Test("a key that could be the whole code is a guess")
    func oneDigitCode() {
        var script = Script.withAgent(.code, key: "0") { $0.codeShape = DigitsShape(rawValue: 1) }
        script.call()
        #expect(script.key(star)?.prompt == .retry && script.first?.triesLeft == 8)
    }

    @Test("neither an unprompted key nor another call than the entitled one gets there")
    func entitlement() {
        var script = Script.withAgent(.approve) { $0.call = "CA1" }
        #expect(script.key(star)?.prompt == .first)
        #expect(script.key(star, "CA2")?.prompt == .otherCall)
        #expect(script.report(.agent, "CA2")?.prompt == .otherCall)
        #expect(script.report(.agent)?.next == agent)
    }

    @Test("silence leads there, except for a machine or after the code was read out")
    func silence() {
        var script = Script.withAgent(.speak)
        func isOffered(_ call: String) -> Bool? {
            script.machine.pollAnswer(for: Script.id(1), call: call)?.offersAgent
        }
        for call in ["CA1", "CA2", "CA3"] { script.call(call) }
        script.key(Script.wrong, "CA2")
        _ = script.report(.answered, "CA3") { $0.answeredBy = .machine }
        #expect(["CA1", "CA2", "CA3"].map(isOffered) == [true, false, false])
    }

    @Test("a call whose agent's URL has failed is ended, not asked again")
    func failedURL() {
        var script = Script.withAgent(.code)
        #expect(script.report(.answered) { $0.isFallback = true }?.prompt == .first)
        #expect(script.report(.agent)?.next == agent)
        #expect(script.report(.answered) { $0.isFallback = true }?.prompt == .error)
    }

    @Test("without an agent, the event gets the current step")
    func noAgent() {
        var script = Script.newest()
        script.open(.code)
        #expect(script.report(.agent)?.next == .gather(digits: 6, triesLeft: 9, step: 1))
    }

    @Test("on the JSON API, one key of a prompted call has the code read out; all else is a guess")
    func keyThroughJSON() {
        var script = Script.withAgent(.speak)
        func press(_ call: String, length: UInt8) -> Answer? {
            var press = script.callback(
                .digits,
                key: "digits-\(script.index)",
                attempt: Script.id(1),
                call: call,
                digits: Script.wrong
            )
            (press.level, press.shape) = (.newest, DigitsShape(rawValue: length))
            return script.send(press)?.answer
        }
        script.call("CA2")
        _ = script.report(.answered)
        #expect(press("CA1", length: 1)?.spokenCode != nil && script.first?.triesLeft == 9)
        #expect(press("CA1", length: 6)?.spokenCode == nil && script.first?.triesLeft == 8)
        // A platform plays this call.
        for _ in 1...2 {
            #expect(press("CA2", length: 1)?.spokenCode == nil && script.first?.triesLeft == 8)
        }
    }
}
