import HTTP
import Providers
import Testing
import Verification

@Suite("a call that is held asks again, and its callback stays the same") struct TwilioHoldTests {
    let digest = (0..<32).map { UInt8($0 * 7) }
    let digestText = "00070e151c232a31383f464d545b626970777e858c939aa1a8afb6bdc4cbd2d9"

    private func receive(_ query: String, _ form: [(String, String)]) throws -> NormalizedCallback {
        try Example.provider().receive(
            Example.post("/v1/callbacks/twilio/va_1" + query, form),
            at: [Example.origin()]
        )
    }

    private func hold(_ callback: NormalizedCallback, digits: [UInt8]? = nil) throws -> String? {
        let twilio = try Example.provider()
        let origin = Origin(
            node: 1,
            region: "a",
            receivedAt: WallTime(milliseconds: callback.hold == nil ? 500 : 900),
            request: RequestID(node: 1, incarnation: 0, sequence: 0)
        )
        let taken = callback.callback(
            of: try Example.attempt(),
            provider: twilio.name,
            digits: digits,
            origin: origin
        )
        let response = twilio.hold(
            callback,
            as: taken,
            at: origin.receivedAt,
            flow: TwilioAnswerTests.flow
        )
        return response.map { String(decoding: $0.body, as: UTF8.self) }
    }

    private func document(_ query: String) -> String {
        #"<Response><Say language="en-US">Please wait a moment.</Say><Pause length="2"/>"#
            + #"<Redirect method="POST">../twilio/va_1"# + (query.isEmpty ? "?" : query + "&amp;")
            + "held=1-500-0</Redirect></Response>"
    }

    @Test("the voice URL is asked for again as it was")
    func voice() throws {
        let callback = try receive("", Example.document())
        #expect(try hold(callback) == document(""))
    }

    @Test("a poll keeps its place in the row: a hold is no silence of the caller")
    func poll() throws {
        let callback = try receive("?poll=2", Example.document())
        #expect(try hold(callback) == document("?poll=2"))
        #expect(try hold(receive("?step=4", Example.document())) == document("?poll=1"))
    }

    @Test("digits come again by their digest, under the same step: one try, however often held")
    func digits() throws {
        let first = try receive("?step=3", Example.document([("Digits", "482913")]))
        let held = try hold(first, digits: digest)
        #expect(held == document("?step=3&amp;digest=\(digestText)&amp;shape=6"))

        // As Twilio asks for that URL: without the digits, or with what it drags along.
        for dragged in [[], [("Digits", "482913")], [("Digits", "")]] {
            let again = try receive(
                "?step=3&digest=\(digestText)&shape=6",
                Example.document(dragged)
            )
            #expect(again.event == .digits && again.sequence == 3)
            #expect(again.digits == nil && again.digitsDigest == digest)
            #expect(try hold(again, digits: digest) == held)
        }
    }

    @Test("digits that no step numbers keep their digest, which numbers them")
    func digitsWithoutStep() throws {
        let first = try receive("", Example.document([("Digits", "12")]))
        #expect(try hold(first, digits: digest) == document("?digest=\(digestText)&amp;shape=2"))
        let again = try receive("?digest=\(digestText)", Example.document())
        #expect(again.event == .digits && again.sequence == nil && again.digitsDigest == digest)
    }

    @Test("a request that is held again keeps the time of its first receipt, and counts its holds")
    func history() throws {
        let again = try hold(receive("?held=1-500-0", Example.document()))
        #expect(
            again
                == #"<Response><Pause length="2"/><Redirect method="POST">../twilio/va_1?held=2-500-0</Redirect></Response>"#
        )
        let failed = ("ErrorUrl", Example.originText + "/v1/callbacks/twilio/va_1?held=2-500-0")
        #expect(
            try hold(receive("", Example.document([failed])))?.contains("?held=3-500-1<") == true
        )
    }

    @Test("a digest that was not handed out is not taken")
    func malformed() throws {
        for query in [
            "?digest=", "?digest=00", "?digest=\(digestText)&digest=\(digestText)",
            "?digest=zz" + digestText.dropFirst(2), "?poll=1&digest=\(digestText)",
        ] {
            let callback = try receive(query, Example.document())
            #expect(callback.event == .poll && callback.digitsDigest == nil)
            #expect(callback.unreadableField == "digest")
        }
    }

    @Test("a status callback has no document to hold it with")
    func status() throws {
        #expect(try hold(receive("", Example.status("completed"))) == nil)
    }
}
