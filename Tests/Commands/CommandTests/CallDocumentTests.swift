import CallPlayback
import Client
import Testing

@Suite("the numbers in a call's document")
struct CallDocumentTests {
    private func document(_ verb: String) throws(DocumentError) -> CallDocument {
        try TwiMLClient(asterisk: "secret").document(
            Array("<Response>\(verb)</Response>".utf8),
            from: CallURL(origin: "https://voice.example.com", target: "/")
        )
    }

    @Test(
        "are refused if a player could not count to them or wait for them",
        arguments: [
            (#"<Gather numDigits="-1"/>"#, "the number of digits, -1, is negative"),
            (#"<Gather timeout="10000000000000000"/>"#, "a timeout must be 0 to 3600 seconds"),
            (#"<Gather timeout="-1"/>"#, "a timeout must be 0 to 3600 seconds"),
            (#"<Pause length="10000000000000000"/>"#, "a pause must be 0 to 3600 seconds"),
            (#"<Pause length="-1"/>"#, "a pause must be 0 to 3600 seconds"),
        ]
    )
    func refused(verb: String, message: String) {
        let error = #expect(throws: DocumentError.self) { try document(verb) }
        #expect(error?.description.hasPrefix(message) == true)
    }

    @Test("may be the largest that a node writes, or be left out")
    func accepted() throws {
        let verbs = #"<Pause length="255"/><Gather numDigits="255" timeout="255"/><Gather/>"#
        #expect(try document(verbs).steps.count == 3)
    }
}
