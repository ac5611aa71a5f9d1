import Testing
import Verification

extension Script {
    /// Verified attempts of one subject, each with a call of its own.
    fileprivate static func verified(_ count: Int) -> Script {
        var script = Script.newest()
        for number in 1...count {
            script.open(.code, number) {
                $0.subject = "ann-8472"
                $0.variables = [Variable(name: "payee", value: "Example Shop")]
            }
            script.key(Script.right, "CA-of-ann-\(number)", to: number)
        }
        return script
    }

    @discardableResult
    fileprivate mutating func erase(_ numbers: Int..., subject: String? = nil) -> Applied {
        let command = Command.erase(
            Erasure(numbers.map(Script.id), subject: subject, request: origin().request)
        )
        var bytes: [UInt8] = []
        command.encode(into: &bytes)
        #expect((try? Command(decoding: bytes)) == command)
        return apply(command)
    }

    fileprivate func holds(_ text: String) -> Bool {
        (machine.canonicalBytes + machine.encodeHead()).firstRange(of: Array(text.utf8)) != nil
    }

    /// The subject's attempts, newest first.
    fileprivate var chain: [String] {
        var (found, next) = ([String](), machine.subject("ann-8472", at: time).newestAttempt)
        while let hit = next.flatMap({ machine.hit($0, subject: "ann-8472") }) {
            found.append(hit.view.attempt.text + (hit.view.isErased ? " erased" : ""))
            next = hit.previousOfSubject
        }
        return found
    }
}

@Suite("erasure", .inMemoryAndPaged)
struct ErasureTests {
    @Test("a subject's bytes leave the state, and its outcomes stay")
    func subject() {
        var script = Script.verified(3)
        let items = script.machine.feedItems(page: 0, in: 0..<2)
        let texts = ["ann-8472", "CA-of-ann", "Example Shop", "bank.example"]
        for text in texts { #expect(script.holds(text) == true) }
        #expect(script.erase(1, 2) == .erased(count: 2) && script.chain == ["va_3"])
        #expect(
            script.erase(2, 3) == .erased(count: 1) && script.erase(1, 2, 3) == .erased(count: 0)
        )
        for text in texts { #expect(script.holds(text) == false, "\(text)") }
        #expect(script.machine.feedItems(page: 0, in: 0..<2) == items)
        #expect(script.machine.attempt(Script.id(2))?.state == .verified)
        #expect(script.open(.code, 2) == .refused(.detailsRemoved))
        #expect(script.key(Script.right, "CA-of-ann-2", to: 2)?.isCallVerified == false)
        script.open(.code, 4) { $0.subject = "ann-8472" }
        #expect(script.chain == ["va_4"])
    }

    @Test("older attempts stay reachable through one that was erased alone")
    func single() {
        var script = Script.verified(3)
        script.erase(2)
        script.erase(3)
        #expect(
            script.chain == ["va_3 erased", "va_2 erased", "va_1"] && !script.holds("CA-of-ann-2")
        )
        #expect(script.erase(subject: "ann-8472") == .refused(.attemptOpen))
        #expect(script.erase(1, 2, 3) == .erased(count: 1) && script.chain.isEmpty)
        #expect(script.erase(subject: "ann-8472") == .erased(count: 0) && !script.holds("ann-"))
    }

    @Test("a replica that has read an erased attempt back from disk keeps the same digest")
    func digest() {
        let digests = [false, true].map { isPaged in
            Script.$isPaged.withValue(isPaged) {
                var script = Script.verified(1)
                for _ in 1...2 {
                    script.erase(1)
                    // The next entry's checkpoint has the erased record.
                    script.apply(.tick)
                }
                let late = DialCommand(
                    .finish(dial: 1, claim: nil, .unknown, detail: ""),
                    of: Script.id(1),
                    origin: script.origin()
                )
                script.apply(.dial(late))
                return script.machine.digest.fingerprint
            }
        }
        #expect(digests[0] == digests[1])
    }

    @Test("an open or unknown attempt stops the whole command")
    func refusals() {
        var script = Script.verified(1)
        script.open(.code, 2)
        #expect(
            script.erase(1, 2) == .refused(.attemptOpen)
                && script.erase(1, 9) == .refused(.unknownAttempt)
        )
        #expect(script.chain == ["va_1"] && script.machine.retention.lastErasure == nil)
    }

    @Test("a shared call's record expires when it would have without the erasure")
    func sharedCallExpires() {
        var script = Script.verified(1)
        script.keep(details: 1000, outcomes: nil)
        script.open(.code, 2) { ($0.subject, $0.call) = ("bob", "CA-of-ann-1") }
        script.advance(seconds: 900)
        script.erase(1)
        let afterErasure = script.machine.attemptIDs(ofCall: "CA-of-ann-1")
        script.advance(seconds: 800)
        script.apply(.tick)
        let atEnd = script.machine.attemptIDs(ofCall: "CA-of-ann-1")
        #expect(afterErasure == [Script.id(2)] && atEnd.isEmpty)
    }

    @Test("an attempt past its retention period does not keep a shared call from being erased")
    func sharedWithExpired() {
        var script = Script.newest()
        script.keep(details: 1000, outcomes: nil)
        for number in [1, 2] {
            script.open(.code, number) { ($0.subject, $0.call) = ("bob", "CA-of-bob") }
            script.advance(seconds: 900)
            script.apply(.tick)
        }
        script.advance(seconds: 110)
        script.apply(.tick)
        #expect(script.holds("CA-of-bob") == true)
        #expect(script.erase(2) == .erased(count: 1))
        #expect(script.holds("CA-of-bob") == false)
    }

    @Test("a call that another attempt shares keeps that one, and a number's count goes")
    func sharedRecords() {
        var script = Script.verified(1)
        script.open(.code, 2) { ($0.subject, $0.call) = ("bob", "CA-of-ann-1") }
        let terms = DialTerms(
            ringSeconds: 30,
            callsPerNumber: .init(count: 1, seconds: 600),
            callsPerHour: 5,
            feedOrigin: 7
        )
        let dial = FirstDial(to: Destination(digest: Array("number".utf8), sealed: [1]), terms)
        script.open(.code, 3) { $0.dial = dial }
        script.send(script.callback(.cancel, key: "stop", attempt: Script.id(3), call: nil))
        script.erase(1, 3)
        #expect(
            script.machine.attemptIDs(ofCall: "CA-of-ann-1") == [Script.id(2)]
                && !script.holds("number")
        )
    }
}
