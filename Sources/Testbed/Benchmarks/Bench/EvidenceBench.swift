import CLI
import Client
import Harness
import Verification

/// Measures the size of evidence files, and the time to export and to verify them.
enum EvidenceBench {
    /// Exports up to `samples` random outcomes, each over a new connection.
    static func measure(_ client: ClusterClient, samples: Int) throws -> String {
        let keys = try TrustedKeys(parsing: client.keys())
        let size = try SignedCheckpoint(parsing: client.checkpoint()[...]).head.size
        guard let first = try client.page(from: 0, limit: 1)?.page.items.first?.sequence,
            first < size
        else { throw CommandFailure(.no, "the cluster has no outcomes; run verdict bench first") }
        // All IDs come first, so that an export does not find its feed page just loaded.
        let attempts = try (0..<samples).compactMap { _ in
            try client.page(from: .random(in: first..<size), limit: 1)?.page.items.first?.attempt
        }
        var (exports, checks) = (LatencyHistogram(), LatencyHistogram())
        var (proofBytes, fileBytes) = (0, 0)
        for attempt in attempts {
            let bytes = try timed(&exports) { try client.evidence(of: attempt) }
            var file = try timed(&checks) {
                let file = try EvidenceFile(parsing: bytes)
                _ = try file.verify(with: keys)
                return file
            }
            file.extra = []
            (proofBytes, fileBytes) = (
                max(proofBytes, file.bytes.count), max(fileBytes, bytes.count)
            )
        }
        return """
            \(attempts.count) files of \(size) outcomes, at most \(fileBytes) bytes; \
            proof and signatures at most \(proofBytes) bytes
            ms to export (p50, p99): \(text(exports))
            ms to verify (p50, p99): \(text(checks))
            """
    }

    private static func timed<Value>(_ times: inout LatencyHistogram, _ work: () throws -> Value)
        rethrows -> Value
    {
        let start = ContinuousClock.now
        defer { times.add(nanoseconds: UInt64((ContinuousClock.now - start) / .nanoseconds(1))) }
        return try work()
    }

    private static func text(_ times: LatencyHistogram) -> String {
        "\(milliseconds(times.quantile(0.5))) \(milliseconds(times.quantile(0.99)))"
    }
}
