@testable import TestSupport
import Digest
import FoundationEssentials
import HTTP
import Testing

extension ClusterTests {
    @Suite("calls that Verdict places to verdict phone")
    struct TrialCalls {
        private static let number = "+12025550101"

        @Test("call --dial passes every flow with one ring, also when requests are repeated")
        func flows() throws {
            try withCluster { cluster in
                for flow in ["login", "app", "otp", "payment", "transfer"] {
                    for faults in [[], ["--retry", "--late", "--reorder", "--two-regions"]] {
                        let call = try cluster.play("twilio", ["--dial", "--flow", flow] + faults)
                        #expect(call.passed, "\(call)")
                        #expect(call.texts(of: "rings") == ["+12025550100 calls \(Self.number)"])
                        let entries = try cluster.timeline(call.attempt, at: 1).entries
                        #expect(entries.count { $0.event == "dial" } == 1, "\(call)")
                    }
                }
                let fraud = try cluster.play(
                    "twilio",
                    ["--dial", "--flow", "payment", "--keys", "9"]
                )
                #expect(fraud.state == "rejected" && fraud.reason == "fraud", "\(fraud)")
            }
        }

        @Test("the first example of dialing.md verifies a call in the flows of verdict init")
        func manualsExample() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let prod = cluster.directory + "/prod"
                let made = try cluster.command([
                    "init", "--dir", prod, "--cluster", "prod", "--node", "a=127.0.0.1",
                ])
                try #require(made.status == 0, "\(made.errors)")
                // Those files have no carrier, so their flows move to a cluster that has one.
                let section = /(?s)\n  flows: \{\n.*?\n  \},/
                let file = try cluster.text(prod + "/node-1/verdict.json5")
                let flows = try #require(file.firstMatch(of: section)).output
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing(section, with: flows)
                }
                try cluster.start(1)
                try cluster.awaitReady()

                let root = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
                let page = try cluster.text(root + "/docs/build/dialing.md")
                let example = try #require(page.firstMatch(of: /(?s)```json\n(.*?)```/)).1
                let phone = try cluster.phone("--keys", "482913", "--calls", "1")
                let opened = try cluster.open("va_1", at: 1, body: String(example))
                try #require(opened.status == 201, "\(opened.text)")
                #expect(try phone.exitStatus() == 0, "\(phone.errors)")
                try cluster.awaitShown("verified call", in: "va_1")
            }
        }

        @Test("several call --dial take turns, and use a phone that is running")
        func sharing() throws {
            try withCluster(nodes: 1) { cluster in
                let words = ["call", "--dial", "--flow", "payment"]
                let calls = try (1...3).map { try cluster.background("call-\($0)", words) }
                for call in calls { #expect(try call.exitStatus() == 0, "\(call.errors)") }

                let phone = try cluster.phone("--keys", "1", "--calls", "1")
                let second = try cluster.run("phone")
                #expect(second.status == 1 && second.errors.contains("another phone"), "\(second)")
                let call = try cluster.run(words)
                #expect(
                    call.status == 0 && call.errors.contains("running verdict phone"),
                    "\(call)"
                )
                #expect(!call.output.contains("hears"), "\(call)")
                #expect(try phone.exitStatus() == 0, "\(phone.errors)")
                #expect(phone.output.contains("The request is approved."), "\(phone.output)")
            }
        }

        @Test("the phone accepts dials during a call, and moves to the fallback URL")
        func queueAndFallback() throws {
            try withCluster { cluster in
                let phone = try TypedCall(running: ["phone", "--calls", "2"], as: "phone", cluster)
                try eventually("the phone listens") { phone.child.errors.contains("Waiting") }
                let node = try cluster.leader() % 3 + 1
                for attempt in ["va_1", "va_2"] {
                    let words = ["--digits", "482913", "--node", "\(node)"]
                    #expect(try cluster.dial(attempt, Self.number, words).contains("1: pending"))
                    try phone.awaitOutput("Please enter your code.")
                    try cluster.awaitShown("1: placed, carrier trial, call CA", in: attempt)
                }
                cluster.kill(node)
                phone.type("482913")
                phone.type("482913")
                #expect(try phone.child.exitStatus() == 0, "\(phone.child.errors)")
                #expect(phone.child.output.contains("digits (fallback URL)"))
                for attempt in ["va_1", "va_2"] {
                    try cluster.awaitShown("verified call", in: attempt)
                }
            }
        }

        @Test("attempt dial rings once for each key, and refused numbers end the attempt")
        func attemptCommands() throws {
            try withCluster(nodes: 1) { cluster in
                // Standard input is empty, so nobody presses a key.
                let silent = try cluster.phone("--calls", "1")
                #expect(
                    try cluster.dial("va_1", Self.number, ["--flow", "payment"] + Self.payment)
                        .contains("+*******0101")
                )
                #expect(try silent.exitStatus() == 0, "\(silent.errors)")

                let phone = try cluster.phone("--keys", "1")
                for expected in ["asked for dial 2\n", "already asked for dial 2\n"] {
                    let run = try cluster.run("attempt", "dial", "va_1", "--key", "k")
                    #expect(run.status == 0 && run.output == expected, "\(run)")
                }
                try cluster.awaitShown("verified call", in: "va_1")
                #expect(try cluster.run("attempt", "dial", "va_1").status == 1)
                let timeline = try cluster.run("attempt", "timeline", "va_1").output
                #expect(timeline.contains("dial 2: placed, carrier trial"), "\(timeline)")

                for last in 1...4 {
                    try cluster.dial("va_no_\(last)", "+1500555000\(last)", ["--generate"])
                    try cluster.awaitShown("not_placed", in: "va_no_\(last)")
                }
                #expect(phone.output.ranges(of: "rings:").count == 1, "\(phone.output)")

                #expect(try cluster.run("attempt", "dial", "va_1", "--key", "a\nb").status == 2)
                cluster.kill(1)
                let lost = try cluster.run("attempt", "dial", "va_1")
                #expect(lost.status == 3 && lost.errors.contains("--key dial-"), "\(lost)")
            }
        }

        private static let payment = ["--variable", "amount=1 EUR", "--variable", "payee=Shop"]

        @Test("the phone checks a create-call request, and takes only the nodes' URLs")
        func requests() throws {
            struct File: Decodable { var phone: [String: String] }
            try withCluster(nodes: 1) { cluster in
                let text = try cluster.text(cluster.clusterFile)
                let account = try JSONDecoder().decode(File.self, from: Data(text.utf8)).phone
                let credentials = "\(account["username"] ?? ""):\(account["password"] ?? "")"
                let origin = try cluster.member(1).public
                let url = "\(origin)/v1/callbacks/twilio/va_1"
                func create(_ changes: [String: String?], as user: String? = nil) throws -> Response
                {
                    let usual: [String: String?] = [
                        "To": Self.number, "From": "+15005550006", "Url": url,
                    ]
                    let form = usual.merging(changes) { $1 }.compactMap { name, value in
                        value.map { "\(name)=\(PercentEncoding.encode($0.utf8))" }
                    }
                    let basic = Base64.string(Array((user ?? credentials).utf8))
                    let connection = try Connection(port: UInt16(cluster.basePort))
                    try connection.send(
                        Wire.request(
                            "POST",
                            "/2010-04-01/Accounts/\(account["account"] ?? "")/Calls.json",
                            token: nil,
                            headers: [
                                ("Authorization", "Basic \(basic)"),
                                ("Content-Type", "application/x-www-form-urlencoded"),
                            ],
                            body: form.joined(separator: "&")
                        )
                    )
                    return try #require(try connection.receive().response)
                }
                let phone = try cluster.phone("--keys", LocalCluster.digits, "--calls", "1")
                let idle = try Connection(port: UInt16(cluster.basePort))
                try idle.send("POST /")

                #expect(try create([:], as: credentials + "x").status == 401)
                let own = "http://127.0.0.1:\(cluster.basePort)/v1/callbacks/twilio/va_1"
                let mistakes: [(String, String?, Int)] = [
                    ("To", nil, 21201), ("To", "sip:a", 21211), ("To", "+15005550004", 21216),
                    ("From", nil, 21213), ("From", "12", 21212), ("Url", nil, 21205),
                    ("Url", own, 21205), ("Url", "\(origin)/livez", 21205),
                    ("Url", url + "/../x", 21205), ("Url", url + "?a\r\nb", 21205),
                    ("FallbackUrl", own, 21205), ("StatusCallback", own, 21609),
                    ("StatusCallbackEvent", "dancing", 21626), ("SendDigits", "3x", 21206),
                ]
                for (name, value, code) in mistakes {
                    let response = try create([name: value])
                    #expect(response.status == 400 && response.text.contains("\(code)"), "\(name)")
                }

                // A backend may also place the call itself.
                #expect(try cluster.open("va_1", at: 1).status == 201)
                #expect(try create(["StatusCallback": url, "SendDigits": "W321"]).status == 201)
                #expect(try phone.exitStatus() == 0, "\(phone.errors)")
                #expect(phone.output.contains("extension ,321"))
                // A late callback is acknowledged from the intake, before it is in the log.
                let events: [String] = try eventually("the call's end is in the timeline") {
                    let events = try cluster.timeline("va_1", at: 1).entries.map(\.event)
                    return events.contains("ended") ? events : nil
                }
                #expect(events == ["opened", "answered", "digits", "ended"])
                withExtendedLifetime(idle) {}
            }
        }

        @Test(
            "without a phone in the cluster file, or with options that conflict, nothing is opened"
        )
        func mistakes() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                for words in [["--provider", "plivo"], ["--attempt", "va_1"], ["--call", "CA1"]] {
                    let run = try cluster.call(["--dial"] + words)
                    #expect(run.status == 2 && run.errors.contains(words[0]), "\(run)")
                }
                let other = try FakeCarrier(201, "{}")
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing(
                        "carriers: [",
                        with:
                            "carriers: [{name: 'main', provider: 'twilio', from: '+12025550100', api: '\(other.api)'},"
                    )
                }
                let refused = try cluster.call(["--dial"])
                #expect(
                    refused.status == 2 && refused.errors.contains(#"carrier "main""#),
                    "\(refused)"
                )
                try cluster.edit(cluster.clusterFile) {
                    $0.replacing(/"phone" : \{[^}]*\},/, with: "")
                }
                for words in [["call", "--dial"], ["phone"]] {
                    let run = try cluster.run(words)
                    #expect(run.status == 2 && run.errors.contains("cluster/up --fresh"), "\(run)")
                }
            }
        }
    }
}

extension LocalCluster {
    fileprivate func run(_ words: [String]) throws -> (
        status: Int32, output: String, errors: String
    ) {
        try command(words + ["--cluster", clusterFile])
    }

    fileprivate func run(_ words: String...) throws -> (
        status: Int32, output: String, errors: String
    ) {
        try run(words)
    }

    fileprivate func background(_ name: String, _ words: [String]) throws -> Child {
        let path = "\(directory)/\(name)"
        return try Child(
            words + ["--cluster", clusterFile],
            output: path + ".out",
            errors: path + ".err"
        )
    }

    /// Starts `verdict phone` and waits until it listens.
    fileprivate func phone(_ words: String...) throws -> Child {
        let phone = try background("phone-\(UUID().uuidString)", ["phone"] + words)
        try eventually("the phone listens") { phone.errors.contains("Waiting") }
        return phone
    }

    /// Opens an attempt with a dial, and returns what the command prints.
    @discardableResult
    fileprivate func dial(_ attempt: String, _ number: String, _ words: [String]) throws -> String {
        let flow = words.contains("--flow") ? [] : ["--flow", "login"]
        let opened = try run(["attempt", "open", attempt, "--dial", number] + flow + words)
        try #require(opened.status == 0, "\(opened)")
        return opened.output
    }

    fileprivate func awaitShown(_ text: String, in attempt: String) throws {
        try eventually("\(attempt) shows: \(text)") {
            try run("attempt", "show", attempt).output.contains(text)
        }
    }
}
