@testable import TestSupport
@testable import VirtualNodes
import HTTP
import Testing

@Suite("a request is taken for what it is")
struct TwilioRequestTests {
    private func isAcknowledgement(_ response: Response) -> Bool {
        response.status == 200 && response.text == "<Response/>"
            && response.contentType == "text/xml; charset=utf-8"
    }

    @Test("a final status ends the call and uses no try, whatever verb's action it is")
    func finalStatus() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(flows: #"brief: { kind: "code", grace: 0 }"#)
            let rows: [[String: String?]] = [
                ["CallStatus": "completed", "DialCallStatus": "completed"],
                ["CallStatus": "completed", "Digits": "hangup"],
                [
                    "CallStatus": "completed", "Digits": "1",
                    "RecordingUrl": "https://a.example/r",
                ],
                ["CallStatus": "completed", "CallbackSource": "call-progress-events"],
            ]
            for (number, fields) in rows.enumerated() {
                let id = "va_\(number)"
                try cluster.begin(id, flow: "brief")
                let caller = Phone(cluster, id)
                try caller.post()
                #expect(isAcknowledgement(try caller.post("", fields)))
                try eventually("\(id) is abandoned", on: cluster.clock) {
                    try cluster.attempt(id).state == "abandoned"
                }
                #expect(try cluster.attempt(id).tries_left == 3)
            }
            // Digits from just before the hang-up count, and the call ends all the same.
            try cluster.begin("va_9", flow: "brief")
            try Phone(cluster, "va_9").post(
                "?step=1",
                ["CallStatus": "completed", "Digits": "000000"]
            )
            try eventually("va_9 is abandoned", on: cluster.clock) {
                try cluster.attempt("va_9").state == "abandoned"
            }
            #expect(try cluster.attempt("va_9").tries_left == 2)
            // Also from a gather of the bank's own, which names no step.
            try cluster.begin("va_8")
            try Phone(cluster, "va_8").post(
                "",
                ["CallStatus": "completed", "Digits": VirtualCluster.digits]
            )
            #expect(try cluster.attempt("va_8").state == "verified")
        }
    }

    @Test("callbacks about streams and recordings are no answered call; an inbound call is one")
    func otherSubjects() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            let caller = Phone(cluster, "va_1")
            let rows: [[String: String?]] = [
                ["CallStatus": nil, "StreamEvent": "stream-stopped", "StreamSid": "MZ1"],
                ["CallStatus": nil, "SiprecEvent": "siprec-stopped"],
                ["RecordingStatus": "completed"], ["TranscriptionStatus": "completed"],
            ]
            for fields in rows { #expect(isAcknowledgement(try caller.post("", fields))) }
            #expect(try cluster.timeline("va_1", at: 1).entries.count == 1)
            for status in ["ringing", "unheard-of", nil] {
                #expect(try caller.post("", ["CallStatus": status]).text.contains("<Gather"))
            }
            #expect(try cluster.timeline("va_1", at: 1).entries.count == 2)
        }
    }

    @Test("the timeline says that a machine answered, and a flow can hang up on it")
    func machine() throws {
        try withCluster(nodes: 1, starts: false) { cluster in
            try cluster.start(
                flows:
                    #"brief: { kind: "code", grace: 0 }, people: { kind: "code", on_machine: "hangup" }"#
            )
            try cluster.begin("va_1", flow: "brief")
            let voicemail = Phone(cluster, "va_1")
            #expect(
                try voicemail.post("", ["AnsweredBy": "machine_start"]).text.contains("<Gather")
            )
            try voicemail.hangUp()
            try eventually("nobody was reached", on: cluster.clock) {
                try cluster.attempt("va_1").state == "unreachable"
            }
            #expect(try cluster.callbacks("va_1", count: 2)[0].answered_by == "machine")

            try cluster.begin("va_2", flow: "people")
            let hangup = "<Response><Hangup/></Response>"
            #expect(try Phone(cluster, "va_2").post("", ["AnsweredBy": "fax"]).text == hangup)
            let detectedLater = Phone(cluster, "va_2", call: "CA2")
            try detectedLater.post()
            #expect(
                isAcknowledgement(
                    try detectedLater.post(
                        "",
                        ["CallStatus": nil, "AnsweredBy": "machine_end_beep"]
                    )
                )
            )
            #expect(try detectedLater.post("?poll=1").text == hangup)
            let person = Phone(cluster, "va_2", call: "CA3")
            try person.post("", ["AnsweredBy": "human"])
            #expect(try person.press(VirtualCluster.digits).passes)
        }
    }

    @Test("a call whose target is down is ended with a message, and is not asked for the code")
    func targetDown() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            let caller = Phone(cluster, "va_1")
            // The bank's own voice URL has failed: the fallback URL begins the attempt.
            try caller.post(
                "",
                ["ErrorCode": "11200", "ErrorUrl": "https://bank.example/ivr/start"]
            )
            #expect(try caller.press(VirtualCluster.digits).passes)
            let failure: [String: String?] = [
                "ErrorCode": "11200", "ErrorUrl": Phone.verifiedTarget,
            ]
            let told = try caller.post("", failure)
            #expect(told.text.hasSuffix("try again later.</Say><Hangup/></Response>"))
            #expect(try caller.post("", failure).body == told.body)
            #expect(try Phone(cluster, "va_1", call: "CA2").post("", failure).isTurnedAway)
        }
    }

    @Test("a live call never ends on a JSON error")
    func unreadable() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            let caller = Phone(cluster, "va_1")
            let rows: [(String, [String: String?])] = [
                ("?step=1", ["Digits": "hangup"]), ("?step=x", ["Digits": "000000"]),
                ("?digest=00", [:]),
            ]
            for (query, fields) in rows {
                #expect(try caller.post(query, fields).text.contains("<Gather"))
            }
            #expect(try cluster.timeline("va_1", at: 1).entries.count == 1)

            let lost = Phone(cluster, "va_2")
            #expect(try lost.post().status == 404)
            let atFallback = try lost.post(
                "",
                [
                    "ErrorCode": "11200",
                    "ErrorUrl": "https://a.example/v1/callbacks/twilio/va_2",
                ]
            )
            #expect(
                atFallback.status == 200
                    && atFallback.text.hasSuffix("</Say><Hangup/></Response>")
            )
        }
    }

    @Test("what a call hears follows from what that call has done")
    func prompts() throws {
        try withCluster(nodes: 1) { cluster in
            try cluster.begin("va_1")
            let first = Phone(cluster, "va_1")
            #expect(try first.post("?step=1", ["Digits": "000000"]).text.contains("not right"))
            #expect(try first.follow().text.contains("Please enter your code."))
            try first.hangUp()
            let redial = Phone(cluster, "va_1", call: "CA2")
            #expect(try redial.post().text.contains("Please enter your code."))
            #expect(try redial.press(VirtualCluster.digits).passes)

            // Without a challenge another service judges the digits.
            #expect(try cluster.open("va_2", at: 1, body: #"{"flow":"login"}"#).status == 201)
            #expect(
                try Phone(cluster, "va_2").post("?step=1", ["Digits": "000000"]).text.contains(
                    "Please wait"
                )
            )
        }
    }

}
