@testable import TestSupport
import HTTP
import Providers
import Testing

extension ClusterTests {
    @Suite("how calls end, played by verdict call on all platforms")
    struct CallEndings {
        private static let agent = "https://bank.example/ivr/agent"
        private static let code = LocalCluster.digits
        private static let flows = """
            plain: {kind: "code", verified_prompt: "Yes.", rejected_prompt: "No.", expired_prompt: "Too late."},
            star: {kind: "code", agent_url: "\(agent)", agent_key: "*"},
            zero: {kind: "code", agent_url: "\(agent)", agent_key: "0"},
            recorded: {kind: "code", prompt: {audio: "https://bank.example/ask.wav?a=1&b=2", text: "Your code + #, 100% café."},
              verified_prompt: {audio: "https://bank.example/yes.wav", text: "Recorded yes."}}
            """

        private func withFlows(_ scenario: (LocalCluster) throws -> Void) throws {
            try withCluster(starts: false) { cluster in
                try cluster.start(flows: Self.flows)
                try scenario(cluster)
            }
        }

        @Test("each outcome without a target has its last words")
        func closingPrompts() throws {
            try withFlows { cluster in
                for provider in providerNames {
                    let body = #"{"flow":"plain","expires_in":10,"challenge":{"generate":true}}"#
                    #expect(try cluster.open("va_\(provider)", at: 1, body: body).status == 201)
                }
                for provider in providerNames {
                    let verified = try cluster.play(provider, ["--flow", "plain", "--retry"])
                    #expect(verified.passed && verified.heard.last == "Yes.", "\(verified)")
                    let rejected = try play(provider, "plain", "111111,222222,333333", cluster)
                    #expect(
                        rejected.state == "rejected" && rejected.heard.last == "No.",
                        "\(rejected)"
                    )
                    try eventually("the attempt expires") {
                        try cluster.attempt("va_\(provider)").terminal
                    }
                    let expired = try cluster.play(provider, ["--attempt", "va_\(provider)"])
                    #expect(
                        expired.state == "expired" && expired.heard == ["Too late."],
                        "\(expired)"
                    )
                }
            }
        }

        @Test("silence or the agent key leads to the agent, and silence without one to a goodbye")
        func agents() throws {
            try withFlows { cluster in
                for provider in providerNames {
                    let alone = try play(provider, "plain", "", cluster)
                    #expect(alone.heard.last?.contains("Goodbye") == true, "\(alone)")
                    #expect(alone.texts(of: "sent").isEmpty && alone.state == "open", "\(alone)")
                    for (flow, keys) in [("star", ""), ("star", "*"), ("zero", "0")] {
                        let call = try play(provider, flow, keys, cluster)
                        #expect(
                            call.texts(of: "sent") == [Self.agent] && call.state == "open",
                            "\(call)"
                        )
                        #expect(
                            call.transcript.count { $0.kind == "silence" }
                                == (keys.isEmpty ? 3 : 0),
                            "\(call)"
                        )
                        #expect(call.heard.last?.contains("agent") == true, "\(call)")
                        #expect(call.texts(of: "returned") == (provider == "vxml" ? ["agent"] : []))
                        #expect(try cluster.attempt(call.attempt).tries_left == 3)
                    }
                    #expect(try play(provider, "zero", Self.code, cluster).passed)
                }
            }
        }

        @Test("a recording is printed as its text, and a spoken code as one line")
        func recordingsAndCodes() throws {
            try withFlows { cluster in
                for provider in providerNames {
                    let recorded = try play(provider, "recorded", Self.code, cluster)
                    #expect(
                        recorded.heard.contains("Your code + #, 100% café.")
                            && recorded.heard.last == "Recorded yes.",
                        "\(recorded)"
                    )
                    let spoken = try cluster.play(provider, ["--flow", "otp"])
                    #expect(
                        spoken.passed
                            && spoken.heard.contains {
                                $0.contains(/Your code is (\d, ){5}\d\. Enter/)
                            },
                        "\(spoken)"
                    )
                    #expect(!spoken.texts(of: "pause").contains("1"), "\(spoken)")
                }
            }
        }

        @Test("Bandwidth and Vonage calls go on at their fallback URL when their node dies")
        func fallback() throws {
            try withCluster { cluster in
                let calls = try ["bandwidth", "vonage"].map { provider in
                    try cluster.begin("va_\(provider)")
                    return try TypedCall(["--provider", provider], "va_\(provider)", cluster)
                }
                for call in calls { try call.awaitOutput("Please enter your code.") }
                cluster.kill(1)
                for call in calls {
                    call.type("111111\n" + Self.code)
                    #expect(try call.child.exitStatus(within: .seconds(60)) == 0)
                    let output = call.child.output + call.child.errors
                    #expect(output.contains("digits (fallback URL)"), "\(output)")
                    // Later documents lead to the living node.
                    #expect(output.ranges(of: "(fallback URL)").count == 1, "\(output)")
                }
            }
        }

        private func play(
            _ provider: String,
            _ flow: String,
            _ keys: String,
            _ cluster: LocalCluster
        ) throws -> PlayedCall {
            let attempt = "va_\(provider)_\(flow)_\(keys.count)"
            let body = #"{"flow":"\#(flow)","challenge":{"digits":"\#(Self.code)","max_tries":3}}"#
            try #require(cluster.open(attempt, at: 1, body: body).status == 201)
            return try cluster.play(provider, ["--attempt", attempt, "--keys", keys, "--retry"])
        }
    }
}
