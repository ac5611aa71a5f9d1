import Testing
import Verification

@Suite("index records in the store")
struct IndexRecordTests {
    private func checkpoint(_ script: inout Script, _ store: TestStore) {
        store.begin(&script.machine)
        store.finish(&script.machine)
    }

    private func loads(for command: Command, _ script: borrowing Script) -> Int {
        var (bytes, places): ([UInt8], [RecordPlace]) = ([], [])
        command.encode(into: &bytes)
        script.machine.unloaded(forCommand: bytes, into: &places)
        return places.count { $0.isIndex }
    }

    @Test("a restart has the state of the checkpoint's start, also after one was abandoned")
    func restart() throws {
        var script = Script.upgraded()
        let store = TestStore()
        script.verify(0..<4)
        script.apply(.webhook(WebhookCommand(.register, name: "crm")))
        store.begin(&script.machine, encoding: 100_000)
        store.abandon(&script.machine)
        let expected = script.machine.canonicalBytes
        store.begin(&script.machine)
        script.verify(4..<8)
        store.finish(&script.machine)
        var restored = try store.restored(hash: script.machine.hash)
        store.loadAll(into: &restored)
        #expect(restored.canonicalBytes == expected)
        #expect(restored.allFeedItems.count == 4)
        #expect(restored.attemptIDs(ofCall: "CA1") == (0..<4).map { Script.id($0) })
        #expect(restored.webhook("crm")?.cursor == 4)
    }

    @Test("a command names the evicted records that it needs")
    func neededRecords() {
        var script = Script.upgraded()
        script.open(number: 1, call: "CA1")
        checkpoint(&script, TestStore())
        script.machine.evictAll()
        var open = script.opening(Script.id(2), subject: "ann")
        (open.level, open.call) = (.two, "CA1")
        let cases: [(Command, Int)] = [
            (.open(open), 2),
            (.callback(script.callback(.digits, digits: Script.wrong)), 2),
            (.callback(script.callback(.outcome, call: nil, outcome: .verified)), 1),
            (.callback(script.callback(.ringing)), 1),
            (.unlock(Unlock(subject: "ann", request: open.origin.request)), 1),
            (.tick, 0),
        ]
        for (command, expected) in cases {
            let count = loads(for: command, script)
            #expect(count == expected, "\(command)")
        }
    }

    @Test(
        "compaction drops subjects and calls with the details, and pages with the outcomes",
        arguments: [(nil, 1), (50, 0)] as [(UInt64?, Int)]
    )
    func compaction(forgetAfter: UInt64?, kept: Int) throws {
        var script = Script.upgraded()
        let store = TestStore()
        func compact(_ script: inout Script) throws -> Int {
            script.machine.evictAll()
            script.machine.beginMerge()
            defer { script.machine.endMerge() }
            for place in script.machine.unloadedPlaces where place.isIndex {
                if case .forgotten = try script.machine.copy(of: store.read(place)[...], at: place)
                {
                    _ = script.machine.dropped(place)
                }
            }
            return script.machine.unloadedPlaces.count { $0.isIndex }
        }
        script.verify(0..<3)
        checkpoint(&script, store)
        script.advance(seconds: 100)
        script.keep(details: 10, outcomes: forgetAfter)
        // A restart would go back to before the setting.
        let beforeCheckpoint = try compact(&script)
        checkpoint(&script, store)
        let afterCheckpoint = try compact(&script)
        #expect(beforeCheckpoint == 3 && afterCheckpoint == kept)
    }

    @Test("a subject's chain and a call's list start again after they expire", .inMemoryAndPaged)
    func expiry() {
        var script = Script.upgraded()
        script.verify(0..<2)
        #expect(script.machine.hit(Script.id(1), subject: "ann")?.previousOfSubject == Script.id(0))
        script.advance(seconds: 100)
        script.keep(details: 10, outcomes: nil)
        #expect(script.ann.newestAttempt == nil)
        script.verify(2..<3)
        #expect(script.machine.hit(Script.id(2), subject: "ann")?.previousOfSubject == nil)
        #expect(script.machine.attemptIDs(ofCall: "CA1") == [Script.id(2)])
    }

    @Test("a call keeps its newest attempts, led by the one that serves it", .inMemoryAndPaged)
    func fullCall() {
        var script = Script.upgraded()
        for number in 0..<34 { script.open(number: number, call: "CA1") }
        let expected = ([33] + Array(2..<33)).map { Script.id($0) }
        #expect(script.machine.attemptIDs(ofCall: "CA1") == expected)
    }

    @Test("the new commands decode to themselves, and never at level 1 or cut short")
    func commands() throws {
        var script = Script.upgraded()
        script.apply(.webhook(WebhookCommand(.register, name: "crm")))
        var open = script.opening()
        (open.level, open.salt) = (.two, Salt(high: 3, low: .max))
        open.guessLimit = GuessLimit(failures: 100, lockSeconds: 900)
        let state = script.machine.webhook("crm")
        var progress = WebhookState.Progress(from: try #require(state))
        progress.retries = [.init(sequence: 300, tries: 2, dueAt: WallTime(milliseconds: 9))]
        (progress.cursor, progress.finished, progress.deadLetters) = (400, [1, 2], [3])
        progress.lastFailure = .init(reason: "status 500", at: WallTime(milliseconds: 8))
        let actions: [WebhookState.Action] = [
            .register, .progress(progress), .pause, .resume, .replayDeadLetters,
            .discardDeadLetters, .rewind(to: 200),
        ]
        let request = open.origin.request
        var commands: [Command] = [
            .open(open), .feedOrigin(.max), .unlock(Unlock(subject: "änn", request: request)),
            .webhook(WebhookCommand(.pause, name: "crm", request: request)),
        ]
        commands += actions.map { .webhook(WebhookCommand($0, name: "crm")) }
        for command in commands {
            var bytes: [UInt8] = []
            command.encode(into: &bytes)
            #expect(try Command(decoding: bytes) == command)
            #expect(throws: CommandDecodeError.unsupportedVersion(2)) {
                try Command(decoding: bytes, upTo: .one)
            }
            for length in bytes.indices {
                #expect(throws: CommandDecodeError.self) { try Command(decoding: bytes[..<length]) }
            }
        }
    }
}
