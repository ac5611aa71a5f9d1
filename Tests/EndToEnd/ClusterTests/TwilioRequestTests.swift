@testable import TestSupport
import HTTP
import Testing

extension ClusterTests {
    @Suite("a request is taken for what it is")
    struct TwilioRequests {
        @Test("fragments, voices, messages and several origins can be configured")
        func setups() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing(/public: ("[^"]*")/) {
                        "public: [\($0.1), \"https://ivr.example\"]"
                    }
                }
                try cluster.start(
                    flows: """
                        ja: { kind: "code", language: "ja-JP", voice: "Polly.Mizuki", prompt: "コード",
                          other_call_prompt: "<さようなら>", connection_overrides: "rc=2&rp=ct,rt" }
                        """
                )
                let checked = try cluster.command("check-config", cluster.configuration(of: 1))
                #expect(checked.status == 0 && !checked.errors.contains("has no translation"))

                let target = Phone.verifiedTarget + "#rc=2&rp=ct,rt"
                let body =
                    #"{"flow":"ja","challenge":{"digits":"482913"},"targets":{"verified":"\#(target)"}}"#
                #expect(try cluster.open("va_1", at: 1, body: body).status == 201)
                let caller = Phone(cluster, "va_1")
                let gather = try caller.post()
                let say = #"<Say language="ja-JP" voice="Polly.Mizuki">"#
                #expect(
                    gather.text.contains(
                        #"?step=1#rc=2&amp;rp=ct,rt" method="POST">\#(say)コード</Say>"#
                    )
                )
                #expect(gather.redirect == "../twilio/va_1?poll=1#rc=2&rp=ct,rt")
                caller.origin = "https://ivr.example"
                #expect(try caller.press("000000").text.contains("\(say)コードが正しくありません"))
                #expect(try caller.press(LocalCluster.digits).redirect == target)
                #expect(
                    try Phone(cluster, "va_1", call: "CA2").post().text.contains(
                        "\(say)&lt;さようなら&gt;</Say><Hangup/>"
                    )
                )
                caller.origin = "https://other.example"
                #expect(try caller.post().status == 403)
            }
        }
    }
}
