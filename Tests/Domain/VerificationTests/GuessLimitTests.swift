import Testing
import Verification

@Suite("the limit on guesses per subject", .inMemoryAndPaged)
struct GuessLimitTests {
    private let limit = GuessLimit(failures: 2, lockSeconds: 0)

    /// Two open attempts of one subject, with a wrong code each.
    private func locked(_ limit: GuessLimit) -> Script {
        var script = Script.upgraded()
        for number in 1...2 {
            script.open(number: number, limit: limit)
            script.guess(Script.wrong, number: number)
        }
        return script
    }

    @Test("at the limit even the right code is rejected, and opens are refused")
    func locks() {
        var script = locked(limit)
        #expect(script.ann.isLocked && script.ann.failures == 2)
        let decision = script.guess(Script.right, number: 1)
        #expect(decision?.answer.state == .rejected)
        #expect(script.timeline.compactMap(\.check) == [.wrong, .locked])
        let refused = script.open(number: 3, limit: limit)
        #expect(refused == .refused(.subjectLocked(SubjectLock(.sharedFailures, endsAt: nil))))
        script.open(number: 4, subject: "bob", limit: limit)
        #expect(script.machine.state(of: Script.id(3)) == nil)
        #expect(script.machine.state(of: Script.id(4)) == .open)
    }

    @Test("repeats and late codes are not counted, and a verification resets the count")
    func counts() {
        var script = Script.upgraded()
        script.open(number: 1, limit: limit)
        let wrong = script.callback(.digits, sequence: 99, digits: Script.wrong)
        script.send(wrong)
        script.send(script.again(wrong))
        #expect(script.ann.failures == 1)
        script.guess(Script.right, number: 1)
        script.guess(Script.wrong, number: 1)
        #expect(script.ann.failures == 0)
    }

    @Test("a verification by another channel does not end a lock")
    func otherChannel() {
        var script = locked(limit)
        script.outcome(.verified)
        #expect(script.state == .verified)
        #expect(script.ann.isLocked)
    }

    @Test("an unlock that is logged twice does not erase the failures in between")
    func unlock() {
        var script = locked(limit)
        let unlock = Command.unlock(Unlock(subject: "ann", request: script.origin().request))
        script.apply(unlock)
        #expect(!script.ann.isLocked)
        script.guess(Script.wrong, number: 1)
        script.apply(unlock)
        #expect(script.ann.failures == 1)
    }

    @Test("a lock with a time ends exactly then, and the count starts again")
    func lockTime() {
        var script = locked(GuessLimit(failures: 2, lockSeconds: 10))
        #expect(script.ann.lockedUntil?.milliseconds == script.milliseconds + 10_000)
        script.advance(milliseconds: 9_999)
        #expect(script.ann.isLocked)
        script.advance(milliseconds: 1)
        script.guess(Script.wrong, number: 1)
        #expect(script.ann.failures == 1 && script.state == .open)
    }

    @Test("an open with a higher limit ends no lock, and an empty subject has no limit")
    func changedLimit() {
        var script = locked(limit)
        script.open(number: 3, limit: GuessLimit(failures: 3, lockSeconds: 0))
        #expect(script.ann.isLocked && script.ann.failures == 2)
        script.open(number: 4, subject: "", limit: limit)
        for _ in 0..<3 { script.guess(Script.wrong, number: 4) }
        #expect(script.machine.state(of: Script.id(4)) == .open)
    }
}
