import CLI
import Client
import FoundationEssentials
import Testing

@Suite("a timeline for people")
struct TimelineTests {
    @Test("the time of receipt is shown where it is not about that of the log")
    func receipt() throws {
        let text = """
            {"attempt": "va_1", "entries": [
              {"index": 1, "at": "2026-11-30T10:00:00.000Z", "received_at": "2026-11-30T09:59:59.000Z"},
              {"index": 2, "at": "2026-11-30T10:00:09.000Z", "received_at": "2026-11-30T10:00:01.500Z"},
              {"index": 3, "at": "2026-11-30T10:01:00.000Z"}]}
            """
        let timeline = try JSONDecoder().decode(Timeline.self, from: Data(text.utf8))
        let lines = timeline.table.split(separator: "\n")
        #expect(lines.count == 4)
        #expect(!lines[1].contains("received") && !lines[3].contains("received"))
        #expect(
            lines[2].contains("2026-11-30T10:00:09.000Z, received 2026-11-30T10:00:01.500Z"),
            "\(lines[2])"
        )
    }

    @Test("an entry after the outcome says how late it was")
    func lateness() throws {
        let text = """
            {"attempt": "va_1", "entries": [
              {"index": 1, "at": "2026-11-30T10:00:00.000Z", "state_before": "open", "state_after": "verified"},
              {"index": 2, "at": "2026-11-30T10:02:09.000Z", "state_before": "verified", "state_after": "verified"}]}
            """
        let timeline = try JSONDecoder().decode(Timeline.self, from: Data(text.utf8))
        let lines = timeline.table.split(separator: "\n")
        #expect(!lines[1].contains("after") && lines[2].hasSuffix("  2 min after the outcome"))
    }

    @Test("the notes name a transfer to an agent, and the keys of an approval")
    func notes() throws {
        let text = """
            {"attempt": "va_1", "kind": "approve", "entries": [
              {"index": 1, "at": "", "event": "digits", "code": "agent_key", "transferred": true},
              {"index": 2, "at": "", "event": "agent", "transferred": true},
              {"index": 3, "at": "", "event": "digits", "code": "right"}]}
            """
        let timeline = try JSONDecoder().decode(Timeline.self, from: Data(text.utf8))
        let lines = timeline.table.split(separator: "\n")
        #expect(lines[1].hasSuffix("  asked for an agent, transferred to an agent"))
        #expect(lines[2].hasSuffix("  transferred to an agent"))
        #expect(lines[3].hasSuffix("  approval key"))
    }

    @Test("drawn digits are called neither a key nor a code", arguments: ["approve", "speak"])
    func drawnDigits(kind: String) throws {
        let text = """
            {"attempt": "va_1", "kind": "\(kind)", "entries": [
              {"index": 1, "at": "", "event": "digits", "code": "wrong", "answer": {"digits": 3}},
              {"index": 2, "at": "", "event": "answered", "code": "locked"}]}
            """
        let timeline = try JSONDecoder().decode(Timeline.self, from: Data(text.utf8))
        let lines = timeline.table.split(separator: "\n")
        #expect(lines[1].hasSuffix("  wrong digits") && lines[2].hasSuffix("  subject locked"))
    }
}
