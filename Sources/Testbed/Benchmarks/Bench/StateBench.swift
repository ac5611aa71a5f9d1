import CLI
import Client
import FoundationEssentials
import Harness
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
    /// A whole verification has about 2,000 bytes of entries.
    private static let attemptsPerCheckpoint = settings.checkpointBytes / 2000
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

    /// Fills an empty directory, or with `attempts` 0 starts on a filled one.
    ///
    /// - Returns: what was measured, for people.
    static func measure(_ directory: String, attempts: Int, days: Int) throws(CommandFailure)
        -> String
    {
        let remark = Allocator.avoidPauses() ? "" : "the allocator could not be tuned\n"
        do {
            return try remark
                + (attempts == 0 ? start(directory) : fill(directory, attempts, days: days))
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
        try store.openIndex(on: &disk) { _ in }
        try store.catchUpIndex(on: &disk, settings.index, machine.hash) { _ in }
        _ = try store.locateRecords(on: &disk, into: &machine)
        Allocator.releaseFreeMemory()
        let took = Clock.monotonic() - begun
        let after = residentBytes()
        let count = max(1, machine.settledCount)
        let searches = try search(&machine, store, &disk)
        return """
            \(count) attempts in \(store.runCount) data files of \(store.runBytes) bytes: loaded in \
            \(took / 1_000_000) ms, \(after - before) bytes of memory, \
            \((after - before) / count) per attempt
            \(searches)
            """
    }

    private static func fill(_ directory: String, _ attempts: Int, days: Int) throws -> String {
        var disk = try FileDisk(directory: directory)
        var store = try StateStore.open(on: &disk, cluster: cluster, node: node)
        guard store.manifest == nil else {
            throw CommandFailure(.no, "\(directory) is filled already; choose an empty directory")
        }
        var machine = StateMachine(hash: AttemptHash(key: 42))
        var history = CallHistory(
            count: attempts,
            days: days,
            until: Clock.wallMilliseconds(),
            in: &machine
        )
        var longest = (begin: Longest(), encode: Longest(), settle: Longest(), evict: Longest())
        let (progress, begun) = (ProgressLine(), Clock.monotonic())
        var toldSeconds: UInt64 = 0
        var (records, indexBytes) = (0, 0)
        var perRecord = (tenth: 0, all: 0)
        for number in 0..<attempts {
            let call = CallHistory.call(number)
            let attempt = AttemptID(call.attempt).map(RecordKey.attempt)
            for case let key? in [attempt, .subject(call.subject), .call(call.call)] {
                try load(key, &machine, store, &disk)
            }
            try history.play(number, in: &machine)
            if machine.dirtyCount >= attemptsPerCheckpoint || number == attempts - 1 {
                records += machine.dirtyRecordCount
                try checkpoint(&machine, &store, &disk, history.index, &longest)
                if let file = try rewriteIndexIfDue(&machine, &store, &disk) {
                    indexBytes += try disk.size(of: file)
                    perRecord.all = indexBytes / records
                    if number < attempts / 10 { perRecord.tenth = perRecord.all }
                }
            }
            let seconds = (Clock.monotonic() - begun) / 1_000_000_000
            if seconds > toldSeconds {
                toldSeconds = seconds
                progress.tell("\(number + 1) of \(attempts) verifications after \(seconds) s")
            }
        }
        if toldSeconds > 0 { progress.say("filled \(directory)") }
        let took = Clock.monotonic() - begun
        return """
            \(attempts) attempts in \(took / 1_000_000) ms, \(store.runCount) data files of \
            \(store.runBytes) bytes, \(residentBytes()) bytes resident
            \(store.runBytes / attempts) bytes of state per verification
            index bytes written per record: \(perRecord.tenth) in the first tenth, \(perRecord.all) in all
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

    /// - Returns: the name of the new index file.
    private static func rewriteIndexIfDue(
        _ machine: inout StateMachine,
        _ store: inout StateStore,
        _ disk: inout FileDisk
    ) throws -> String? {
        guard store.isRewriteDue(settings.index, lookups: machine.lookupCount) else { return nil }
        store.beginRewrite(settings.index, machine.hash)
        guard try store.completeRewrite(on: &disk, machine.hash)
        else { throw CommandFailure(.no, "the disk is full") }
        machine.useIndexFiles(store.indexFilters)
        for part in 0..<machine.placeParts {
            machine.releasePlaces(part: part) { store.isCovered($0.run) }
        }
        return store.indexFiles.last
    }

    private static func residentBytes() -> Int {
        guard let text = try? String(contentsOfFile: "/proc/self/statm", encoding: .utf8) else {
            return 0
        }
        let pages = text.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0
        return pages * 4096
    }
}
