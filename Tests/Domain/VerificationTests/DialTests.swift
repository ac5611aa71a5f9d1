import Testing
import Verification

private let terms = DialTerms(
    ringSeconds: 30,
    callsPerNumber: .init(count: 3, seconds: 600),
    callsPerHour: 5,
    feedOrigin: 7
)

extension Script {
    fileprivate static func dialled(_ kind: FlowKind = .code) -> Script {
        var script = Script.newest()
        script.dial(kind)
        return script
    }

    @discardableResult
    fileprivate mutating func dial(_ kind: FlowKind = .code, _ attempt: Int = 1, number: UInt8 = 1)
        -> Applied
    {
        open(kind, attempt) {
            $0.dial = FirstDial(to: Destination(digest: [number], sealed: [number, 0]), terms)
        }
    }

    /// Applies the command as the log would carry it.
    @discardableResult
    fileprivate mutating func commit(_ action: DialCommand.Action) -> Applied {
        let command = Command.dial(DialCommand(action, of: Script.id(1), origin: origin()))
        var bytes: [UInt8] = []
        command.encode(into: &bytes)
        #expect((try? Command(decoding: bytes)) == command)
        return apply(command)
    }

    fileprivate mutating func claim(_ carrier: String = "main") {
        commit(.claim(dial: UInt8(dials.count), carrier: carrier))
    }

    fileprivate mutating func finish(_ result: DialResult, dial: Int? = nil) {
        let dial = dials[(dial ?? dials.count) - 1]
        commit(.finish(dial: dial.number, claim: dial.claim?.request, result, detail: ""))
    }

    @discardableResult
    fileprivate mutating func redial(_ key: String = "a", _ kind: FlowKind = .code) -> Applied {
        commit(.again(key: key, flow: "\(kind)", terms))
    }

    /// A call's first request, at the URL of a dial.
    @discardableResult
    fileprivate mutating func ring(_ call: String, dial: UInt8?) -> Answer? {
        var first = request(nil, call)
        first.dial = dial
        return send(first)?.answer
    }

    fileprivate mutating func end(_ call: String) {
        send(callback(.ended, attempt: Script.id(1), call: call, status: .noAnswer))
    }

    fileprivate mutating func wait(seconds: UInt64) {
        advance(seconds: seconds)
        apply(.tick)
    }

    fileprivate var first: AttemptView? { machine.attempt(Script.id(1)) }
    fileprivate var dials: [Dial] { first?.dialing?.dials ?? [] }
    fileprivate var statuses: [Dial.Status] { dials.map(\.status) }
}

@Suite("dials", .inMemoryAndPaged)
struct DialTests {
    @Test("a repeated open adds no dial, and only the first claim wins")
    func once() {
        var script = Script.dialled()
        guard case .opened(isNew: false, _) = script.dial() else {
            Issue.record("not repeated"); return
        }
        #expect(script.dial(number: 2) == .refused(.openedDifferently(differs: ["dial"])))
        #expect(script.open(.code) == .refused(.openedDifferently(differs: ["dial"])))
        script.claim("main")
        script.claim("spare")
        #expect(script.machine.pendingDials.map(\.dial.claim?.carrier) == ["main"])
        // A leader that has not seen the claim.
        script.commit(.finish(dial: 1, claim: nil, .refused(triesNext: true), detail: ""))
        #expect(script.statuses == [.pending])
    }

    @Test(
        "the next ring avoids a carrier whose placed call has failed",
        arguments: [EndStatus.failed, .noAnswer]
    )
    func brokenTrunk(end: EndStatus) {
        var script = Script.newest()
        script.open(.code) {
            $0.dial = FirstDial(to: Destination(digest: [1], sealed: [1, 0]), terms)
        }
        script.claim()
        script.finish(.placed(call: "CA1"))
        script.send(script.callback(.ended, attempt: Script.id(1), call: "CA1", status: end))
        script.redial()
        let route = script.machine.pendingDial(of: Script.id(1))?.route(among: [0, 1]) {
            ["main", "spare"][$0]
        }
        #expect(route == (end == .failed ? [1, 0] : [0, 1]))
    }

    @Test("a refusal leads to the next carrier, and the last one ends the attempt")
    func failover() {
        var script = Script.dialled()
        script.claim("main")
        script.finish(.refused(triesNext: true))
        script.finish(.refused(triesNext: true), dial: 1)
        #expect(
            script.machine.pendingDials.map(\.tried) == [["main"]]
                && script.statuses == [.refused, .pending]
        )
        script.claim("spare")
        script.finish(.refused(triesNext: false))
        #expect(
            script.first?.state == .unreachable && script.first?.outcome?.dialFailure == .notPlaced
        )
        #expect(
            script.items(.outcomes).map(\.dialFailure) == [.notPlaced]
                && script.machine.pendingDials.isEmpty
        )
        #expect(script.machine.dialLedger.results.map(\.carrier) == ["main", "spare"])
    }

    @Test(
        "an unknown dial is not repeated, and ends the attempt unless its call reports",
        arguments: [false, true]
    )
    func unknown(reports: Bool) {
        var script = Script.dialled()
        script.claim()
        script.finish(.unknown)
        script.wait(seconds: 94)
        #expect(
            script.statuses == [.unknown] && script.machine.pendingDials.isEmpty
                && script.first?.state == .open
        )
        if reports {
            #expect(script.ring("CA1", dial: 1)?.prompt == .first && script.statuses == [.placed])
        }
        script.wait(seconds: 1)
        #expect(
            script.first?.state == (reports ? .open : .unreachable)
                && script.first?.outcome?.dialFailure != .notPlaced
        )
    }

    @Test("a refusal that comes after the dial was taken for unknown causes no failover")
    func lateRefusal() {
        var script = Script.dialled()
        script.claim()
        script.finish(.unknown)
        script.finish(.refused(triesNext: true))
        #expect(script.statuses == [.refused] && script.machine.pendingDials.isEmpty)
    }

    @Test(
        "only the newest dial's call is served, also if it overtakes the response",
        arguments: [FlowKind.code, .approve]
    )
    func servedCall(kind: FlowKind) {
        var script = Script.dialled(kind)
        #expect(script.ring("early", dial: 1)?.prompt == .otherCall)
        script.claim()
        #expect(script.ring("CA1", dial: 1)?.prompt == .first)
        script.finish(.placed(call: "other"))
        #expect(script.machine.dialLedger.results.map(\.status) == [.placed])
        #expect(
            script.ring("twin", dial: 1)?.prompt == .otherCall
                && script.ring("CA9", dial: nil)?.prompt == .otherCall
        )
        #expect(script.key(Script.right, "CA9")?.prompt == .otherCall)
        #expect(script.machine.timeline(Script.id(1))?.last?.check == .ignored)
        #expect(script.redial("a", kind) == .refused(.dialConflict(.live)))

        script.end("CA1")
        #expect(script.redial("a", kind) == .dialled(isNew: true, dial: 2))
        #expect(script.redial("b", kind) == .refused(.dialConflict(.pending)))
        script.claim()
        script.finish(.placed(call: "CA2"))
        script.wait(seconds: 31)
        #expect(
            script.key(Script.right, "CA1")?.prompt == .otherCall && script.first?.triesLeft == 9
        )
        script.ring("CA2", dial: nil)
        #expect(script.key(Script.right, "CA2")?.isCallVerified == true)
        #expect(script.redial("a", kind) == .dialled(isNew: false, dial: 2))
        #expect(script.redial("c", kind) == .refused(.dialConflict(.decided)))
    }

    @Test(
        "a decision stops a dial, and a call that rings afterwards hears no prompt",
        arguments: [false, true]
    )
    func decision(isClaimed: Bool) {
        var script = Script.dialled()
        if isClaimed { script.claim() }
        script.send(script.callback(.outcome, attempt: Script.id(1), call: nil, outcome: .verified))
        script.claim()
        #expect(
            script.statuses == [isClaimed ? .unknown : .refused]
                && script.machine.pendingDials.isEmpty
        )
        #expect(
            script.ring("CA1", dial: 1)?.prompt == .handled
                && script.first?.outcome?.verifiedCall == nil
        )
    }

    @Test("a call that has not been answered is not the verified one")
    func ringing() {
        var script = Script.dialled()
        script.claim()
        script.finish(.placed(call: "CA1"))
        script.send(script.callback(.outcome, attempt: Script.id(1), call: nil, outcome: .verified))
        #expect(
            script.first?.outcome?.verifiedCall == nil
                && script.ring("CA1", dial: 1)?.prompt == .handled
        )
    }

    @Test("a dial that nobody claims ends its attempt, and an unused claim is given back")
    func neverSent() {
        var script = Script.dialled()
        script.claim()
        script.finish(.notSent)
        #expect(script.machine.pendingDials.map(\.dial.claim) == [nil])
        script.wait(seconds: 120)
        #expect(script.first?.outcome?.dialFailure == .notPlaced && script.statuses == [.refused])
    }

    @Test("calls are limited per number and per hour; repeats, refusals and failovers are free")
    func limits() {
        var script = Script.dialled()
        let start = script.time
        script.dial()
        script.claim()
        script.finish(.refused(triesNext: true))
        script.claim("spare")
        script.finish(.unknown)
        script.advance(seconds: 10)
        script.redial()
        script.dial(.code, 2)
        #expect(
            script.dial(.code, 3)
                == .refused(
                    .dialLimit(
                        .perNumber(terms.callsPerNumber),
                        until: start.advanced(bySeconds: 600)
                    )
                )
        )
        #expect(script.machine.attempt(Script.id(3)) == nil)
        script.wait(seconds: 590)
        for attempt in 3...4 { script.dial(.code, attempt, number: UInt8(attempt == 3 ? 1 : 2)) }
        guard case .refused(.dialLimit(.perHour(5), let end)) = script.dial(.code, 5, number: 3)
        else { Issue.record("not refused"); return }
        script.advance(milliseconds: end.milliseconds - script.milliseconds - 1)
        #expect(script.dial(.code, 5, number: 3) == .refused(.dialLimit(.perHour(5), until: end)))
        script.advance(milliseconds: 1)
        script.dial(.code, 5, number: 3)
        #expect(
            script.machine.attempt(Script.id(5)) != nil && end >= start.advanced(bySeconds: 3600)
        )
    }

    @Test(
        "a waiting dial or a failover is refused once its subject is locked",
        arguments: [false, true]
    )
    func lockedWhileWaiting(isFailover: Bool) {
        var script = Script.dialled()
        if isFailover { script.claim() }
        script.open(.approve, 2) { $0.flowLimits.fraudLockSeconds = 600 }
        script.call("CA5", to: 2)
        script.key(Script.fraud, "CA5", to: 2)
        if isFailover { script.finish(.refused(triesNext: true)) }
        script.claim("spare")
        #expect(script.statuses.last == .refused && script.dials.last?.claim == nil)
        #expect(script.first?.outcome?.dialFailure == .notPlaced && !script.machine.hasPendingDials)
    }

    @Test("a call is served whose dial was claimed only after the backup")
    func restored() {
        var script = Script.dialled()
        script.finish(.unknown)
        script.ring("CA1", dial: 1)
        #expect(script.statuses == [.placed] && script.dials.first?.call != nil)
    }

    @Test("a subject who has reported fraud is not called again")
    func locked() {
        var script = Script.dialled()
        script.claim()
        script.finish(.unknown)
        script.open(.approve, 2) { $0.flowLimits.fraudLockSeconds = 600 }
        script.call("CA5", to: 2)
        script.key(Script.fraud, "CA5", to: 2)
        guard case .refused(.subjectLocked) = script.redial() else {
            Issue.record("called"); return
        }
    }
}
