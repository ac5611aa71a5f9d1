@testable import TestSupport
@testable import VirtualNodes
import FoundationEssentials
import HTTP
import Testing

@Suite("the walk")
struct WalkTests {
    private let redirect =
        #"<Response><Redirect method="POST">https://bank.example/ivr/ok</Redirect></Response>"#

    @Test("wrong digits use up tries; the right ones in another call come too late")
    func rejected() throws {
        try withCluster(nodes: 1) { cluster in
            #expect(try cluster.open("va_2", at: 1).status == 201)
            _ = try cluster.twilio(.voice(), of: "va_2", at: 1)
            for step in 1...2 {
                let answer = try cluster.twilio(
                    .gathered("000000", step: step),
                    of: "va_2",
                    at: 1
                )
                #expect(answer.text.contains("?step=\(step + 1)"), "\(answer.text)")
                let same = try cluster.twilio(
                    .gathered("000000", step: step),
                    of: "va_2",
                    at: 1
                )
                #expect(same.disposition == "repeated")
                #expect(same.body == answer.body)
            }
            let last = try cluster.twilio(.gathered("000000", step: 3), of: "va_2", at: 1)
            #expect(last.text.contains("https://bank.example/ivr/no"))
            let other = try cluster.twilio(
                .gathered(VirtualCluster.digits, call: 2),
                of: "va_2",
                at: 1
            )
            #expect(other.disposition == "late")
            #expect(other.body == last.body)
        }
    }

    @Test("a caller waits on the line at one node while the person confirms at another")
    func confirmed() throws {
        try withCluster { cluster in
            let opened = try cluster.send(
                "PUT",
                "/v1/attempts/va_3",
                at: 1,
                token: cluster.document.tokens.ingest,
                body: #"{"flow":"app","targets":{"verified":"https://bank.example/ivr/ok"}}"#
            )
            #expect(opened.status == 201, "\(opened.text)")
            let voice = try cluster.twilio(.voice(), of: "va_3", at: 2)
            #expect(voice.text.contains("Please confirm"), "\(voice.text)")
            #expect(voice.text.contains("../twilio/va_3?poll=1"))
            let before = try cluster.commitIndex(at: 2)
            let poll = try cluster.twilio(.polled(1), of: "va_3", at: 3)
            #expect(poll.text.contains("../twilio/va_3?poll=2"), "\(poll.text)")
            #expect(try cluster.commitIndex(at: 2) == before, "a poll is a read")

            let confirmed = try cluster.send(
                "POST",
                "/v1/attempts/va_3/callbacks",
                at: 1,
                token: cluster.document.tokens.ingest,
                headers: [("Idempotency-Key", "tap-1")],
                body: #"{"event":"outcome","outcome":"verified","channel":"app"}"#
            )
            #expect(confirmed.status == 200)
            #expect(confirmed.disposition == "accepted")
            #expect(confirmed.text.contains(#""state":"verified","terminal":true"#))
            try eventually("the waiting call is sent on", on: cluster.clock) {
                try cluster.twilio(.polled(2), of: "va_3", at: 2).text == redirect
            }
            let denied = try cluster.send(
                "POST",
                "/v1/attempts/va_3/callbacks",
                at: 3,
                token: cluster.document.tokens.ingest,
                headers: [("Idempotency-Key", "tap-2")],
                body: #"{"event":"outcome","outcome":"rejected","channel":"app"}"#
            )
            #expect(denied.disposition == "contradicted")
            #expect(denied.text.contains(#""state":"verified","terminal":true"#))
        }
    }

}
