import Replica
import Testing

@Suite("How much is fetched at a time")
struct PieceSizeTests {
    /// Pings behind pieces on a link that carries so many bytes a second.
    ///
    /// - Returns: how long the last one waited.
    private func ping(
        _ count: Int,
        _ pieces: inout PieceSize,
        bytesPerSecond: UInt64,
        roundTrip: UInt64 = 1_000_000
    ) -> UInt64 {
        var wait: UInt64 = 0
        for _ in 0..<count {
            wait = UInt64(pieces.bytes) * 1_000_000_000 / bytesPerSecond
            pieces.pingTook(wait + roundTrip, electionTimeout: 1_000_000_000)
        }
        return wait
    }

    @Test(
        "on a slow link no piece keeps heartbeats waiting for long; on a fast one they are as large as may be"
    )
    func slowLink() {
        var pieces = PieceSize()
        pieces.begins(roundTrip: 1_000_000)
        // 1 Mbit/s.
        #expect(ping(10, &pieces, bytesPerSecond: 125_000) <= 250_000_000)
        #expect(pieces.bytes >= PieceSize.least)
        _ = ping(10, &pieces, bytesPerSecond: 100_000_000)
        #expect(pieces.bytes == PieceSize.largest)
    }

    @Test("a long way is no slow link")
    func longWay() {
        var pieces = PieceSize()
        pieces.begins(roundTrip: 400_000_000)
        _ = ping(10, &pieces, bytesPerSecond: 100_000_000, roundTrip: 400_000_000)
        #expect(pieces.bytes == PieceSize.largest)
    }
}
