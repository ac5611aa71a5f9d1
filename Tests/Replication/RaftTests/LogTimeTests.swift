import Raft
import Testing

@Suite("Time in the log")
struct LogTimeTests {
    /// Times of all entries.
    private static func times(_ solo: Solo) -> [UInt64] {
        let last = solo.raft.lastIndex
        return solo.raft.entries(from: LogIndex(1), through: last, maxBytes: 1 << 20)
            .map(\.time.milliseconds)
    }

    @Test("is the leader's clock, from its first proposal on")
    func wall() {
        let solo = Solo()
        solo.becomeLeader()
        for time in [5000, 5000, 5003, 9000] as [UInt64] {
            #expect(solo.propose(["a"], wall: time) == nil)
        }
        #expect(LogTimeTests.times(solo) == [0, 5000, 5000, 5003, 9000])
    }

    @Test("never runs back, also where another node takes over")
    func takeover() {
        let solo = Solo([1, 1])
        solo.becomeLeader()
        let last = LogTimeTests.times(solo)[1]
        for time in [0, .max, 3] as [UInt64] { _ = solo.propose(["a"], wall: time) }
        #expect(LogTimeTests.times(solo).suffix(4) == [last, last, .max, .max])
    }
}
