import Testing
import Verification

private let verifiedTarget = NextStep.redirect(url: "https://bank.example/ivr/ok")

@Suite("which call and which key count at level 3", .inMemoryAndPaged)
struct ApprovalTests {
    @Test("digits without a call approve nothing, even while a call hears the request")
    func noCall() {
        var script = Script.newest()
        script.open(.approve)
        script.type(Script.right)
        script.call()
        for digits in [Script.right, Script.fraud, Script.wrong] { script.type(digits) }
        #expect(script.state == .open && script.view?.triesLeft == 9 && script.alerts.isEmpty)
    }

    @Test("an IVR on the JSON API approves after answered, or after it was told to ask again")
    func json() {
        for isAnswered in [true, false] {
            var script = Script.newest()
            script.open(.approve)
            let asked = isAnswered ? script.answered() : script.digits(Script.right, step: 1)
            #expect(
                asked?.answer.next == .gather(digits: 1, triesLeft: 9, step: isAnswered ? 1 : 2)
            )
            #expect(script.digits(Script.right, step: 2)?.answer.next == verifiedTarget)
        }
    }

    @Test(
        "a call that has not heard the code does not pass when it is typed",
        arguments: [nil, "CA2"]
    )
    func silentCall(named: String?) {
        var script = Script.newest()
        script.open(.speak) { $0.call = named }
        script.call()
        script.key(Script.wrong)
        script.ended()
        script.call("CA2")
        script.type(Script.right)
        #expect(script.state == .verified && script.view?.outcome?.verifiedCall == nil)
    }

    @Test("nor does it pass when the code's report names it")
    func namedSilentCall() {
        var script = Script.newest()
        script.open(.speak)
        script.call("CA2")
        script.key(Script.wrong, "CA2")
        script.call()
        #expect(script.digits(Script.right, step: 9)?.answer.next == .hangup)
        #expect(script.state == .verified && script.view?.outcome?.verifiedCall == nil)
    }

    @Test("a redial that hears the code passes")
    func redial() {
        var script = Script.newest()
        script.open(.speak)
        for call in ["CA1", "CA2"] {
            script.call(call)
            script.key(Script.wrong, call)
        }
        script.ended()
        script.type(Script.right)
        #expect(script.view?.outcome?.verifiedCall == "CA2")
    }

    @Test("a machine's tone ends its call", arguments: [FlowKind.speak, .approve])
    func machine(kind: FlowKind) {
        var script = Script.newest()
        script.open(kind)
        script.call()
        var detection = script.callback(.answered, key: "detection")
        (detection.level, detection.answeredBy) = (.newest, .machine)
        script.send(detection)
        let answer = script.key(Script.right)
        #expect(answer?.next == .hangup && answer?.spokenCode == nil && script.state == .open)
        script.ended()
        script.advance(seconds: 30)
        script.apply(.tick)
        #expect(script.state == .unreachable)
    }

    @Test("another call neither stops the grace period nor fills the attempt for the named one")
    func outsider() {
        var script = Script.newest { $0.callbacksPerAttempt = 4 }
        script.open(.approve) { $0.call = "CA1" }
        for number in 2..<9 { script.call("CA\(number)") }
        #expect(script.view?.counts.callbacks == 4)
        script.call()
        script.ended()
        script.call("CA9")
        #expect(script.machine.nextDeadline == script.time.advanced(bySeconds: 30))
        #expect(script.key(Script.right)?.next == verifiedTarget)
    }

    @Test("a call whose prompt cannot be recorded is ended")
    func full() {
        var script = Script.newest { $0.callsPerAttempt = 1 }
        script.open(.approve)
        script.call()
        #expect(script.call("CA2") == nil)
        #expect(script.machine.pollAnswer(for: Script.id, call: "CA2")?.prompt == .error)
        #expect(script.machine.pollAnswer(for: Script.id, call: "CA1")?.prompt == .first)
    }

    @Test(
        "the newest open takes the call over, unless its client may not use the open attempt's flow"
    )
    func fixedURL() {
        var script = Script.newest()
        script.open(.code, 1)
        script.call()
        script.open(.approve, 2) { $0.call = "CA1" }
        #expect(script.machine.attemptIDs(ofCall: "CA1").first == Script.id(2))
        func limited(_ open: inout OpenAttempt) {
            (open.call, open.isClientLimited, open.origin.client) = ("CA1", true, "shop")
        }
        #expect(script.open(.code, 3, change: limited) == .refused(.callInUse))
        script.call(to: 2)
        script.key(Script.right, to: 2)
        script.open(.code, 3, change: limited)
        #expect(script.machine.attemptIDs(ofCall: "CA1").first == Script.id(3))
    }

    @Test("commands decode to themselves, and never at level 2")
    func commands() throws {
        var script = Script.newest()
        var open = script.opening()
        (open.level, open.isClientLimited, open.flowLimits.fraudLockSeconds) = (.newest, true, 60)
        open.flowLimits.maxAttempts = .init(count: 5, seconds: 600)
        open.flowLimits.guessLimit = GuessLimit(failures: 5, lockSeconds: 900)
        var status = script.request()
        status.isNotification = true
        for command in [Command.open(open), .callback(status), .defineFlow(Script.flow(.speak))] {
            var bytes: [UInt8] = []
            command.encode(into: &bytes)
            #expect(try Command(decoding: bytes) == command)
            #expect(throws: CommandDecodeError.unsupportedVersion(FeatureLevel.newest.number)) {
                try Command(decoding: bytes, upTo: .two)
            }
        }
    }

    @Test("a proof binds the flow, the subject and the variables")
    func proof() {
        var script = Script.newest()
        script.open(.approve) { $0.variables = [Variable(name: "amount", value: "15 €")] }
        script.call()
        let proof = script.key(Script.right)?.proof
        // printf '4:va_1,3:ann,6:amount,6:15 €,' | sha256sum
        #expect(
            proof?.binding?.text
                == "40e602bd0fc568c5fc9bf8c4a11eafbf61ba97d78e9622086a6e5a3426a481eb"
        )
        #expect(proof?.flow == "approve")
    }
}

@Suite("fraud reports", .inMemoryAndPaged)
struct FraudTests {
    @Test(
        "a report rejects, is acknowledged before the target, and has its reason everywhere",
        arguments: [FlowKind.approve, .speak]
    )
    func inTime(kind: FlowKind) {
        var script = Script.newest()
        script.open(kind)
        script.call()
        let answer = script.key(Script.fraud)
        #expect(answer?.isFraud == true && answer?.prompt == .fraud && answer?.spokenCode == nil)
        #expect(answer?.next == .redirect(url: "https://bank.example/ivr/no"))
        #expect(script.items(.outcomes).map(\.isFraud) == [true])
        #expect(script.alerts == ["0 fraud_reported va_1"] && !script.ann.isLocked)
    }

    @Test("late reports raise one alert, even in a full attempt, and their calls never pass")
    func late() {
        var script = Script.newest { $0.callbacksPerAttempt = 3 }
        script.open(.approve) { $0.call = nil }
        for call in ["CA1", "CA2"] { script.call(call) }
        script.key(Script.right)
        script.advance(seconds: 86_400)
        for call in ["CA2", "CA1"] {
            let answer = script.key(Script.fraud, call)
            #expect(answer?.prompt == .lateFraud && answer?.isCallVerified == false)
            #expect(script.machine.pollAnswer(for: Script.id, call: call) == answer)
        }
        #expect(script.state == .verified && script.items(.outcomes).map(\.isFraud) == [false])
        #expect(script.alerts == ["0 fraud_reported va_1"])
        let reported = script.time
        script.advance(seconds: 10)
        script.apply(.clock(.confirm(script.time, request: nil)))
        script.keep(details: 1, outcomes: nil)
        #expect(script.view?.isCompact == true && script.view?.fraudReportedAt == reported)
    }

    @Test("a node answers alone only what a report on its way cannot change")
    func localAnswers() {
        var script = Script.newest()
        script.open(.approve)
        script.call()
        script.outcome(.verified)
        let requests = [
            script.request(Script.right), script.request(Script.fraud), script.request(nil, "CA2"),
        ]
        #expect(
            requests.map { script.machine.lateDecision(on: $0)?.answer.prompt } == [
                nil, .lateFraud, .otherCall,
            ]
        )
    }

    @Test("a report under a used key is no mismatch")
    func usedKey() {
        var script = Script.newest()
        script.open(.approve)
        script.answered()
        script.digits(Script.right, step: 1)
        #expect(script.digits(Script.fraud, step: 1)?.answer.acknowledgesFraud == true)
        #expect(script.digits(Script.fraud, step: 1)?.disposition == .repeated)
        #expect(script.alerts.count == 1)
    }

    @Test(
        "even a late report locks every flow until its time is over, or an unlock",
        arguments: [false, true]
    )
    func lock(isUnlocked: Bool) {
        var script = Script.newest()
        script.open(.approve) { $0.flowLimits.fraudLockSeconds = 100 }
        script.open(.code, 2) { $0.flowLimits.guessLimit = GuessLimit(failures: 5, lockSeconds: 0) }
        script.call()
        script.cancel()
        script.key(Script.fraud)
        let lock = SubjectLock(.fraud, endsAt: script.time.advanced(bySeconds: 100))
        #expect(script.alerts == ["0 fraud_reported va_1", "1 subject_locked va_1"])
        #expect(script.key(Script.right, to: 2)?.state == .rejected)
        script.advance(milliseconds: 99_999)
        #expect(script.open(.confirm, 3) == .refused(.subjectLocked(lock)))
        if isUnlocked {
            script.apply(.unlock(Unlock(subject: "ann", request: script.origin().request)))
        } else {
            script.advance(milliseconds: 1)
        }
        script.open(.confirm, 3)
        #expect(script.machine.state(of: Script.id(3)) == .open)
    }

    @Test("a lock outlasts the retention time")
    func retention() {
        var script = Script.newest()
        script.keep(details: 10, outcomes: nil)
        script.open(.approve) { $0.flowLimits.fraudLockSeconds = 5000 }
        script.call()
        script.key(Script.fraud)
        script.advance(seconds: 4000)
        script.apply(.tick)
        #expect(script.ann.isLocked)
    }
}
