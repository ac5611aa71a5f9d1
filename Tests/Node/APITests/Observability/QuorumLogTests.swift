import Raft
import NodeCore
import Telemetry
import Testing
import Verification

@Suite("The log of lost quorums")
struct QuorumLogTests {
    /// One observation a second, `+` for able; returns `L` for each loss and `R` for each recovery.
    private func logged(_ seconds: String) -> String {
        var text = ""
        let log = Log(level: .warning, format: .logfmt, clock: { WallTime(milliseconds: 0) }) {
            text += String(decoding: $0, as: UTF8.self).contains("cannot commit") ? "L" : "R"
        }
        var quorum = QuorumLog()
        for (second, state) in seconds.enumerated() {
            let now = Instant(nanoseconds: UInt64(second) * 1_000_000_000)
            quorum.observe(canCommit: state == "+", at: now, log: log)
        }
        return text
    }

    @Test("an outage gets one line at each end; a start and an election get none")
    func lines() {
        #expect(logged("-----++--++-+") == "")
        #expect(logged("+--------") == "L")
        #expect(logged("+---+++-----+") == "LRLR")
        #expect(logged("------------+") == "LR")
    }
}
