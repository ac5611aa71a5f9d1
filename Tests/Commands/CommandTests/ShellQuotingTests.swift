import CLI
import Testing

@Suite("words of a suggested command")
struct ShellQuotingTests {
    @Test("an ID stays bare, since scripts read it", arguments: ["va_1", "pay:2026-12.7"])
    func bare(id: String) { #expect(id.shellQuoted == id) }

    @Test("what a shell would split or expand is quoted")
    func quoted() {
        #expect("my cluster/$HOME".shellQuoted == "'my cluster/$HOME'")
        #expect("it's".shellQuoted == #"'it'\''s'"#)
    }
}
