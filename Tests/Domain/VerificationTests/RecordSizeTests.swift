import Testing
import Verification

@Suite("the size of a record", .inMemoryAndPaged)
struct RecordSizeTests {
    @Test("a call's ID is written once, and every callback keeps its key and times")
    func once() {
        var script = Script.newest()
        script.open(.code)
        let call = "CA0123456789abcdef0123456789abcdef"
        var sent: [Callback] = []
        for step in 0..<80 {
            // More calls and keys than the table of texts holds, and clocks that run back.
            var callback = script.request(
                step == 0 ? Script.right : [UInt8(step)],
                step < 6 ? call : "CB\(step % 20)"
            )
            if step % 7 == 6 { callback.key = CallbackKey(logged: "verdict/key/é\(step)") }
            callback.occurredAt = WallTime(milliseconds: step % 2 == 0 ? .max : 0)
            script.send(callback)
            sent.append(callback)
        }
        let record = script.machine.residentRecord(ordinal: 0) ?? []
        #expect(record.ranges(of: Array(call.utf8)).count == 1 && record.count < 80 * 80)
        let lines = (script.machine.timeline(Script.id(1)) ?? []).dropFirst()
        #expect(
            lines.map(\.key) == sent.map(\.key) && lines.map(\.occurredAt) == sent.map(\.occurredAt)
        )
    }
}
