@testable import TestSupport
import FoundationEssentials
import HTTP
import Providers
import Testing

extension ClusterTests {
    @Suite("whole calls, played by verdict call")
    struct PlayedCalls {
        private static let faults = ["--retry", "--late", "--reorder", "--two-regions"]
        private static let (code, wrongCode) = (LocalCluster.digits, "111111")
        private static let target = "https://bank.example/ivr/ok"

        @Test("all flows pass on all platforms, without faults, with one, and with all")
        func matrix() throws {
            try withCluster { cluster in
                for (row, provider) in providerNames.enumerated() {
                    for (column, flow) in ["login", "app", "otp", "payment"].enumerated() {
                        let one = Self.faults[(row + column) % Self.faults.count]
                        for faults in [[], [one], Self.faults] {
                            let call = try cluster.play(provider, ["--flow", flow] + faults)
                            #expect(call.passed && call.state == "verified", "\(call)")
                            try check(faults, in: call, cluster)
                        }
                    }
                }
            }
        }

        /// The timeline must show the faults, or the options would prove nothing.
        private func check(_ faults: [String], in call: PlayedCall, _ cluster: LocalCluster) throws
        {
            let entries = try cluster.timeline(call.attempt, at: 1).entries
            #expect(entries.count { $0.state_before != $0.state_after } == 1, "\(call)")
            #expect(!entries.contains { $0.disposition == "mismatched" }, "\(call)")
            // An election makes requests move or wait in an intake, which changes what follows.
            guard call.isUndisturbed else { return }
            if faults.contains("--retry") {
                #expect(call.texts(of: "retry") == call.texts(of: "request"), "\(call)")
                #expect(call.transcript.contains { $0.result == "repeated, same bytes" }, "\(call)")
            }
            let regions = Set(call.transcript.filter { $0.kind == "request" }.map(\.region))
            #expect(regions.count == (faults.contains("--two-regions") ? 2 : 1), "\(call)")
            guard !["bandwidth", "vxml"].contains(call.provider) else { return }
            let requests = call.texts(of: "request")
            let ringing = try #require(requests.firstIndex(of: "status ringing"))
            let first = try #require(requests.firstIndex(of: "first request"))
            let ended = try #require(requests.firstIndex(of: "status completed"))
            let isReordered = faults.contains("--reorder")
            #expect((ringing > ended) == isReordered, "\(call)")
            #expect((ringing > first) == (isReordered || faults.contains("--late")), "\(call)")
            let recorded = try eventually("the status callback is in the timeline") {
                try cluster.timeline(call.attempt, at: 1).entries.first { $0.event == "ringing" }
            }
            #expect(recorded.disposition == (ringing > first ? "late" : "accepted"), "\(call)")
        }

        @Test("wrong codes, silence, fraud and a second call end alike on all platforms")
        func otherOutcomes() throws {
            try withCluster { cluster in
                for provider in providerNames {
                    try codes(provider, cluster)
                    try voicemail(provider, cluster)
                    let fraud = try cluster.play(provider, ["--flow", "payment", "--keys", "9"])
                    #expect(fraud.state == "rejected" && fraud.reason == "fraud", "\(fraud)")
                    #expect(fraud.heard.last?.contains("reported as fraud") == true, "\(fraud)")
                }
            }
        }

        private func codes(_ provider: String, _ cluster: LocalCluster) throws {
            func play(_ attempt: String, _ keys: String...) throws -> PlayedCall {
                #expect(try cluster.open(attempt, at: 1).status < 300)
                let keys = keys.joined(separator: ",")
                return try cluster.play(
                    provider,
                    ["--attempt", attempt, "--keys", keys, "--retry"]
                )
            }
            let right = try play("va_\(provider)", Self.wrongCode, "", Self.code + "#")
            #expect(right.passed && right.texts(of: "sent") == [Self.target], "\(right)")
            #expect(right.texts(of: "pressed") == [Self.wrongCode, Self.code], "\(right)")
            #expect(right.heard.contains { $0.hasPrefix("That code is not right") }, "\(right)")

            let second = try play("va_\(provider)", Self.code)
            #expect(second.state == "verified" && !second.passed, "\(second)")
            #expect(second.texts(of: "sent").isEmpty, "\(second)")

            let wrong = try play("va_wrong_\(provider)", "111111", "222222", "333333", Self.code)
            #expect(wrong.state == "rejected", "\(wrong)")
            #expect(wrong.texts(of: "sent") == ["https://bank.example/ivr/no"], "\(wrong)")
        }

        private func voicemail(_ provider: String, _ cluster: LocalCluster) throws {
            let attempt = "va_voicemail_\(provider)"
            #expect(try cluster.open(attempt, at: 1, body: #"{"flow":"otp"}"#).status == 201)
            // Standard input is empty.
            let call = try cluster.play(provider, ["--attempt", attempt])
            #expect(!call.passed && call.transcript.count { $0.kind == "silence" } == 4, "\(call)")
            let prompts = Set(call.heard).subtracting([
                "Please wait a moment.", "Thank you. Goodbye.",
            ])
            #expect(prompts == ["This is a verification call.", "Press 1 to hear your code."])

            let person = try cluster.play(provider, ["--flow", "otp", "--keys", "1,1"])
            let readings = person.heard.filter { $0.contains("Your code is") }
            #expect(readings.count == 2 && Set(readings).count == 1, "\(person)")
            #expect(person.state == "open", "\(person)")
        }

        @Test("the caller hears the attempt's language, and variables stay text")
        func prompts() throws {
            try withCluster(starts: false) { cluster in
                for node in cluster.numbers {
                    try cluster.edit(cluster.configuration(of: node)) {
                        $0.replacing(#"payee: "name""#, with: #"payee: "text""#)
                    }
                    try cluster.start(node)
                }
                try cluster.awaitReady()
                let payee = #"<Hangup/>"'&amp;]]>\ {amount} $(id)"#
                let words = ["--flow", "payment", "--variable", "amount=12.50 €"]
                for provider in providerNames {
                    let call = try cluster.play(
                        provider,
                        words + ["--language", "de", "--variable", "payee=\(payee)"]
                    )
                    let spoken =
                        provider == "jambonz"
                        ? payee.replacing(/[<>]/, with: " ").replacing("&", with: " und ") : payee
                    let prompt =
                        "Guten Tag, bitte prüfen Sie eine Zahlung. Sie zahlen 12 Euro und 50 Cent an \(spoken)."
                    #expect(call.passed && call.heard.contains(prompt), "\(call)")
                    #expect(call.heard.last == "Danke. Die Zahlung ist freigegeben.", "\(call)")
                    #expect(
                        Set(call.transcript.compactMap { $0.language?.prefix(2) }) == ["de"],
                        "\(call)"
                    )

                    let hostile = "payee=\u{1b}[2J\u{9b}0m\u{202e}\r\noutcome forged"
                    let run = try cluster.call(
                        words + ["--provider", provider, "--variable", hostile]
                    )
                    #expect(run.status == 0, "\(run)")
                    let lines = run.output.split(separator: "\n")
                    #expect(lines.count { $0.hasPrefix("outcome") } == 1, "\(run)")
                    #expect(run.output.contains(#"[2J\u009b0m\u202e"#), "\(run)")
                    #expect(!run.output.unicodeScalars.contains { $0.isControl && $0 != "\n" })
                }
            }
        }

        @Test("a transfer and drawn digits pass on all platforms, and one key reports fraud")
        func entriesForPeople() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let flows = """
                    flows: {
                      wire: { kind: "approve", drawn_digits: 3, prompt: "Order 250, {drawn_digits}." },
                      read: { kind: "speak", digits: 4, drawn_digits: 4, fraud_key: "9" },
                    """
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacingFirst("flows: {", with: flows)
                }
                try cluster.start(1)
                try cluster.awaitReady()
                for provider in providerNames {
                    for (flow, key) in [("transfer", "9#"), ("wire", "9"), ("read", "9#")] {
                        let call = try cluster.play(provider, ["--flow", flow])
                        #expect(call.passed, "\(call)")
                        let fraud = try cluster.play(provider, ["--flow", flow, "--keys", key])
                        #expect(fraud.reason == "fraud", "\(fraud)")
                    }
                }
                let call = try cluster.play(
                    "twilio",
                    ["--dial", "--flow", "wire", "--keys", "1,drawn"]
                )
                #expect(call.passed && call.texts(of: "pressed").map(\.count) == [1, 3], "\(call)")
            }
        }

        @Test("a call at Asterisk gets through the longest headers that a node writes")
        func longestHeaders() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let names = (0..<16).map { "v\($0)" }
                let words = String(repeating: "{fraud_key}", count: 90)
                let recording = "{ text: '\(words)', audio: 'https://bank.example/a' }"
                try cluster.start(
                    flows: """
                        long: {
                          kind: 'code', full_prompt: true, fraud_key: '*', language: 'ja-JP',
                          prompt: '\(names.map { "{\($0)}" }.joined(separator: " "))',
                          retry_prompt: \(recording), entry_prompt: \(recording),
                          variables: { \(names.map { "\($0): 'characters'," }.joined()) },
                        }
                        """
                )
                let value = "$" + String(repeating: "1", count: 255)
                let variables = names.map { #""\#($0)":"\#(value)""# }.joined(separator: ",")
                try cluster.begin("va_1", flow: "long", #""variables":{\#(variables)},"#)
                let keys = "\(Self.wrongCode),\(Self.code)"
                #expect(try cluster.play("asterisk", ["--attempt", "va_1", "--keys", keys]).passed)
            }
        }

        @Test("flows of any name pass, with their own keys, lengths and variables")
        func customFlows() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let flows = """
                    flows: {
                      pin: { kind: "code", digits: 1 },
                      push: { kind: "confirm" },
                      read: { kind: "speak", on_machine: "continue", digits: 4, code_prompt: "In 2026, 1 code: {code}." },
                      wire: { kind: "approve", on_machine: "continue", approve_key: "7", fraud_key: "1",
                        prompt: "{fraud_key} stops {order}, {approve_key} sends it." },
                    """
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacingFirst("flows: {", with: flows)
                }
                try cluster.start(1)
                try cluster.awaitReady()
                for flow in ["pin", "push", "read", "wire"] {
                    let call = try cluster.play("vxml", ["--flow", flow] + Self.faults)
                    #expect(call.passed, "\(call)")
                }
                try unknownApproveKey(cluster)
            }
        }

        /// The flow `wire` reports fraud with 1, so a guessed key would reject the attempt.
        private func unknownApproveKey(_ cluster: LocalCluster) throws {
            let remote = "\(cluster.directory)/remote"
            try FileManager.default.createDirectory(
                atPath: remote,
                withIntermediateDirectories: true
            )
            try FileManager.default.copyItem(
                atPath: cluster.clusterFile,
                toPath: "\(remote)/copy.json"
            )
            let call = ["call", "--cluster", "\(remote)/copy.json", "--flow"]
            func expectRefusal(_ flow: String) throws {
                let run = try cluster.command(call + [flow])
                #expect(run.status == 2 && run.errors.contains("--keys"), "\(run)")
                #expect(!run.output.contains("presses"), "\(run)")
            }
            try expectRefusal("wire")
            // The configuration of another cluster, beside the file, says nothing about this one.
            let other = try cluster.command("local", "init", "--dir", remote, "--base-port", "1100")
            #expect(other.status == 0, "\(other)")
            try expectRefusal("payment")
            for words in [["wire", "--keys", "7"], ["pin"], ["push"], ["read"]] {
                let run = try cluster.command(call + words)
                #expect(run.status == 0, "\(words): \(run)")
            }
        }

        @Test("a call goes on at another node when its node dies before the caller's keys")
        func killedNode() throws {
            try withCluster { cluster in
                let calls = try providerNames.map { provider in
                    #expect(try cluster.open("va_\(provider)", at: 1).status == 201)
                    return try TypedCall(["--provider", provider], "va_\(provider)", cluster)
                }
                for call in calls { try call.awaitOutput("Please enter your code.") }
                cluster.kill(1)
                for call in calls { call.type(Self.code) }
                for call in calls {
                    #expect(try call.child.exitStatus(within: .seconds(60)) == 0)
                    let output = call.child.output + call.child.errors
                    #expect(output.contains("node 1 us-east failed"), "\(output)")
                    #expect(output.contains("sends the call to \(Self.target)"), "\(output)")
                }
                #expect(try cluster.play("vonage", Self.faults).passed)

                for node in cluster.numbers { cluster.kill(node) }
                #expect(try cluster.call([]).status == 3)
            }
        }

        @Test("a waiting call learns of a confirmation, or gives up; bad input names its cause")
        func waitingAndBadInput() throws {
            try withCluster(nodes: 1) { cluster in
                for attempt in ["va_app", "va_nobody"] {
                    #expect(
                        try cluster.open(attempt, at: 1, body: #"{"flow":"app"}"#).status == 201
                    )
                }
                let waiting = try TypedCall(["--provider", "jambonz"], "va_app", cluster)
                try waiting.awaitOutput("Please confirm")
                let confirmed = try cluster.send(
                    "POST",
                    "/v1/attempts/va_app/callbacks",
                    at: 1,
                    token: cluster.document.tokens.ingest,
                    body: #"{"event":"outcome","outcome":"verified","channel":"app"}"#
                )
                #expect(confirmed.status == 200)
                #expect(try waiting.child.exitStatus() == 0, "\(waiting.child.errors)")

                let alone = try cluster.play("vxml", ["--attempt", "va_nobody", "--wait", "1"])
                #expect(!alone.passed, "\(alone)")
                #expect(alone.texts(of: "request").last == "status completed", "\(alone)")

                let mistakes: [([String], Int32, String)] = [
                    (["--provider", "skype"], 2, "not one of twilio"),
                    (["--keys", "12x"], 2, "--keys"),
                    (["--variable", "amount"], 2, "NAME=VALUE"),
                    (["--attempt", "a/b"], 2, "--attempt"),
                    (["--attempt", "va_app", "--language", "de"], 2, "--language"),
                    (["--attempt", "va_app", "--flow", "login"], 2, "flow is app"),
                    (["--attempt", "va_none"], 1, "404"),
                    (["--flow", "none"], 1, "no such flow"),
                    (["--variable", "a b=c"], 1, "variables"),
                    (["--attempt", "va_app", "--provider", "vxml", "--url-token", "0"], 1, "403"),
                ]
                for (words, status, cause) in mistakes {
                    let run = try cluster.call(words)
                    #expect(run.status == status && run.errors.contains(cause), "\(words): \(run)")
                }
            }
        }
    }
}
