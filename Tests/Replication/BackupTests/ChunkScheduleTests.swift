@testable import TestSupport
import Backup
import Store
import Testing

@Suite("chunks that are requested ahead")
struct ChunkScheduleTests {
    @Test("come out whole and in order, whatever their lengths", arguments: UInt64(1)...30)
    func order(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let source = (0..<random.below(20_000)).map { _ in UInt8(random.below(256)) }
        var schedule = ChunkSchedule(0..<UInt64(source.count), chunksPerStripe: 1 + seed % 6)
        var inFlight: [Range<UInt64>] = []
        var copy: [UInt8] = []
        while !schedule.isDone {
            while inFlight.count < 16, let range = schedule.nextRequest() { inFlight.append(range) }
            try #require(!inFlight.isEmpty)
            let range = inFlight.removeFirst()
            let chunk = source[Int(range.lowerBound)...].prefix(
                random.chance(percent: 2) ? 400 : 1 + random.below(9)
            )
            schedule.arrived(
                Array(chunk.prefix(range.count)),
                length: UInt64(chunk.count),
                for: range
            )
            while let next = schedule.takeNext() { copy += next }
        }
        #expect(copy == source)
    }

    @Test(
        "fill a long link, but build no queue on it or on a thin one",
        arguments: [(5, 31...41), (260, 4...4)]
    )
    func window(chunkMilliseconds: Int, expected: ClosedRange<Int>) {
        var window = TransferWindow(4...128)
        window.arrived(afterNanoseconds: UInt64(150 + chunkMilliseconds) * 1_000_000)
        for _ in 0..<500 {
            let latency = max(150 + chunkMilliseconds, window.chunks * chunkMilliseconds)
            window.arrived(afterNanoseconds: UInt64(latency) * 1_000_000)
        }
        #expect(expected.contains(window.chunks))
    }
}
