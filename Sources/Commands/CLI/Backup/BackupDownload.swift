import Findings
import Backup
import Client
import HTTP
import Raft
import Reactor
import Store

/// Fetches the chunks of a backup in order, with enough requests in flight to fill the link.
final class BackupDownload {
    /// A chunk has up to 256 KiB.
    private static let chunksInFlight = 2...32
    private static let logChunksPerStripe: UInt64 = 6
    /// Stands for the size of the log until its first chunk has arrived.
    private static let usualEntryBytes = 250.0
    private static let progressInterval = Duration.seconds(1)

    private let backup: String
    private let node: Int
    private let plan: BackupWriter.Plan
    private let pipeline: RequestPipeline
    private let progress = ProgressLine()
    private var window = TransferWindow(chunksInFlight)
    private let startedAt = ContinuousClock.now
    private var shownAt: ContinuousClock.Instant?
    private var bytes = 0
    private var entries: UInt64 = 0

    init(_ backup: String, of node: Int, _ plan: BackupWriter.Plan, _ pipeline: RequestPipeline) {
        self.backup = backup
        self.node = node
        self.plan = plan
        self.pipeline = pipeline
    }

    private var log: Range<UInt64> { plan.firstIndex.number..<plan.entry.index.number + 1 }

    func run(write: ([UInt8]) throws -> Void) throws {
        for file in plan.files {
            try fetch(
                ChunkSchedule(0..<UInt64(file.bytes), chunksPerStripe: 1),
                of: file.name,
                write
            )
        }
        try fetch(ChunkSchedule(log, chunksPerStripe: Self.logChunksPerStripe), of: nil, write)
        if shownAt != nil { progress.say("verifying the copy") }
    }

    /// Without a file, it fetches the log.
    private func fetch(
        _ schedule: ChunkSchedule,
        of file: String?,
        _ write: ([UInt8]) throws -> Void
    ) throws {
        var schedule = schedule
        var inFlight: [(range: Range<UInt64>, sentAt: UInt64)] = []
        while !schedule.isDone {
            while inFlight.count < window.chunks, let range = schedule.nextRequest() {
                if let file {
                    try pipeline.send(
                        .backupFile(backup, file: file, offset: Int(range.lowerBound))
                    )
                } else {
                    try pipeline.send(.backupLog(backup, from: range.lowerBound))
                }
                inFlight.append((range, Clock.monotonic()))
            }
            let response = try pipeline.next()
            guard response.status == 200, !response.body.isEmpty else {
                throw CommandFailure(.no, "node \(node): \(response.problemText)")
            }
            let (range, sentAt) = inFlight.removeFirst()
            window.arrived(afterNanoseconds: Clock.monotonic() - sentAt)
            var chunk = response.body
            let length =
                file == nil ? try BackupWriter.trim(&chunk, toEntries: range.count) : chunk.count
            if file != nil, length > range.count { chunk.removeLast(length - range.count) }
            schedule.arrived(chunk, length: UInt64(length), for: range)
            while let next = schedule.takeNext() {
                try write(next)
                bytes += next.count
            }
            if file == nil { entries = schedule.position - log.lowerBound }
            showProgress()
        }
    }

    private func showProgress() {
        let now = ContinuousClock.now
        guard now - (shownAt ?? startedAt) >= Self.progressInterval else { return }
        shownAt = now
        // In floating point, since the node can announce more than an integer holds.
        let fileBytes = plan.files.reduce(0) { $0 + Double($1.bytes) }
        let entryBytes =
            entries > 0 ? (Double(bytes) - fileBytes) / Double(entries) : Self.usualEntryBytes
        let total = fileBytes + entryBytes * Double(log.count)
        let left = (now - startedAt) / .seconds(1) * (total - Double(bytes)) / Double(bytes)
        let state = TransferProgress(
            bytes: bytes,
            of: Int(exactly: total.rounded(.down)) ?? .max,
            secondsLeft: Int(exactly: left.rounded(.down))
        )
        progress.tell("copying node \(node): \(state)")
    }
}
