import Client
import FoundationEssentials
import Journal
import Raft
import Reactor
import Replica
import Store
import Verification

/// What many decided attempts cost.
///
/// Memory, the time of a start and of a look-up, and the longest step of the loop that
/// a checkpoint takes. Done with the production state machine and state store on real files, without a
/// log.
enum StateBench {
    private static let cluster = "bench"
    private static let node = NodeID(1)
    /// As a node has them.
    private static let settings = ReplicaConfiguration.StateSettings()
    private static let attemptsPerCheckpoint = settings.checkpointAttempts
    private static let encodedPerTurn = settings.encodedPerTurn
    private static let settledPerTurn = settings.settledPerTurn
    private static let cacheBytes = settings.cacheBytes

    /// The times that a kind of step took.
    struct Longest {
        private var times = LatencyHistogram()
        mutating func measure<Result>(_ body: () throws -> Result) rethrows -> Result {
            let start = Clock.monotonic()
            defer { times.add(nanoseconds: Clock.monotonic() - start) }
            return try body()
        }
        /// Median, 99.9th percentile and maximum, in microseconds.
        var text: String {
            "\(times.quantile(0.5) / 1000) \(times.quantile(0.999) / 1000) \(times.maximum / 1000)"
        }
    }

    private static let flow = FlowDefinition(
        digest: FlowDigest(bytes: [UInt8](repeating: 7, count: 32)),
        name: "login",
        kind: .code,
        prompt: "Please enter your code.",
        retryPrompt: "That was wrong.",
        language: "en-US",
        digits: 6,
        maxTries: 3,
        graceSeconds: 30,
        expirySeconds: 600,
        waitSeconds: 2
    )

    /// Fills an empty directory, or with `attempts` 0 starts on a filled one.
    ///
    /// - Returns: what was measured, for people.
    static func measure(_ directory: String, attempts: Int) throws(CommandFailure) -> String {
        let remark = Allocator.avoidPauses() ? "" : "the allocator could not be tuned\n"
        do {
            return try remark + (attempts == 0 ? start(directory) : fill(directory, attempts))
        } catch {
            throw CommandFailure(wrapping: error, prefix: "\(directory): ")
        }
    }

    private static func start(_ directory: String) throws -> String {
        let before = residentBytes()
        let begun = Clock.monotonic()
        var disk = try FileDisk(directory: directory)
        var store = try StateStore.open(on: &disk, cluster: cluster, node: node)
        guard let manifest = store.manifest else { return "no checkpoint in \(directory)\n" }
        var machine = try StateMachine(
            restoring: manifest.head,
            limits: VerificationLimits(),
            hash: AttemptHash(key: manifest.hashKey)
        )
        machine.reservePlaces(manifest.runs.reduce(0) { $0 + $1.records })
        try store.forEachRecord(on: &disk, machine.hash) { place, _ in machine.place(place) }
        let took = Clock.monotonic() - begun
        let after = residentBytes()
        let count = max(1, machine.settledCount)
        // A directory that an earlier release filled has no index.
        let searches = machine.level > .one ? try search(&machine, store, &disk) : ""
        return """
            \(count) attempts in \(store.runCount) data files of \(store.runBytes) bytes: loaded in \
            \(took / 1_000_000) ms, \(after - before) bytes of memory, \
            \((after - before) / count) per attempt
            \(searches)
            """
    }

    private static func fill(_ directory: String, _ attempts: Int) throws -> String {
        var disk = try FileDisk(directory: directory)
        var store = try StateStore.open(on: &disk, cluster: cluster, node: node)
        var machine = StateMachine(hash: AttemptHash(key: 42))
        var index: UInt64 = 0
        var longest = (begin: Longest(), encode: Longest(), settle: Longest(), evict: Longest())
        let begun = Clock.monotonic()
        func apply(_ command: Verification.Command) {
            index += 1
            _ = machine.apply(
                command,
                at: EntryIndex(index),
                time: LogTime(milliseconds: 1_700_000_000_000 + index / 10)
            )
        }
        index += 1
        machine.activate(
            .two,
            at: EntryIndex(index),
            time: LogTime(milliseconds: 1_700_000_000_000)
        )
        var definition = flow
        definition.call = CallSettings(speech: flow.speech)
        apply(.defineFlow(definition))
        for number in 0..<attempts {
            guard let id = AttemptID("va_\(number)-5f3a9c21") else { continue }
            let origin = Origin(
                node: 1,
                region: "us-east",
                receivedAt: WallTime(milliseconds: 1_700_000_000_000),
                request: RequestID(node: 1, incarnation: 99, sequence: index)
            )
            var open = OpenAttempt(
                attempt: id,
                flow: flow.digest,
                subject: subject(number),
                expiresInSeconds: 600,
                challenge: [UInt8](repeating: 3, count: 32),
                maxTries: 3,
                targets: [Target(state: .verified, url: "https://bank.example/ivr/ok")],
                origin: origin
            )
            open.level = .two
            open.salt = Salt(high: index, low: index)
            open.guessLimit = GuessLimit(failures: 100, lockSeconds: 0)
            apply(.open(open))
            let call = StateBench.call(number)
            var callback = Callback(
                attempt: id,
                key: CallbackKey(provider: "twilio", call: call, event: .digits, sequence: 1),
                provider: "twilio",
                call: call,
                event: .digits,
                sequence: 1,
                digits: [UInt8](repeating: 3, count: 32),
                status: nil,
                outcome: nil,
                channel: "voice",
                occurredAt: WallTime(milliseconds: 1_700_000_000_000),
                origin: origin
            )
            callback.level = .two
            apply(.callback(callback))
            guard machine.dirtyCount >= attemptsPerCheckpoint || number == attempts - 1 else {
                continue
            }
            try checkpoint(&machine, &store, &disk, index, &longest)
        }
        let took = Clock.monotonic() - begun
        return """
            \(attempts) attempts in \(took / 1_000_000) ms, \(store.runCount) data files of \
            \(store.runBytes) bytes, \(residentBytes()) bytes resident
            µs per step (p50, p99.9, max): begin \(longest.begin.text), encode \(longest.encode.text), \
            settle \(longest.settle.text), evict \(longest.evict.text)

            """
    }

    private static func checkpoint(
        _ machine: inout StateMachine,
        _ store: inout StateStore,
        _ disk: inout FileDisk,
        _ index: UInt64,
        _ longest: inout (begin: Longest, encode: Longest, settle: Longest, evict: Longest)
    ) throws {
        var written: [WrittenRecord] = []
        longest.begin.measure {
            written.reserveCapacity(machine.dirtyRecordCount)
            store.beginCheckpoint(
                of: &machine,
                at: EntryID(term: Term(1), index: LogIndex(index)),
                terms: [TermRun(term: Term(1), first: LogIndex(1))]
            )
        }
        var isComplete = false
        while !isComplete {
            isComplete = longest.encode.measure {
                let isComplete = machine.encodeCheckpoint(maxBytes: encodedPerTurn)
                store.write(machine.takeEncoded(), into: &written)
                if isComplete { store.sealCheckpoint() }
                return isComplete
            }
            while let batch = longest.encode.measure({ store.nextBatch(mayPublish: true) }) {
                for operation in batch.operations { try disk.perform(operation) }
                _ = store.completed(batch.number, .success(()))
            }
        }
        var next = 0
        while next < written.count {
            let end = min(next + settledPerTurn, written.count)
            longest.settle.measure { store.settle(written[next..<end], in: &machine) }
            next = end
        }
        longest.settle.measure {
            machine.endCheckpoint()
            written = []
        }
        while longest.evict.measure({ machine.evict(keeping: cacheBytes) }) {}
    }

    private static func residentBytes() -> Int {
        guard let text = try? String(contentsOfFile: "/proc/self/statm", encoding: .utf8) else {
            return 0
        }
        let pages = text.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
        return pages * 4096
    }
}
