import HTTP
import Testing
@testable import TestSupport

extension ClusterTests {
    @Suite("changes while running")
    struct LiveChanges {
        private func reload(_ cluster: LocalCluster, _ node: Int = 1) throws -> Int32 {
            try cluster.command("reload", "\(cluster.child(node).process)").status
        }

        private func hashes(_ cluster: LocalCluster) throws -> Set<UInt64> {
            try Set(cluster.numbers.map { try cluster.gauge("verdict_configuration_hash", at: $0) })
        }

        @Test("a stated default and an omitted one differ neither in the status nor in the metrics")
        func statedDefault() throws {
            try withCluster { cluster in
                func change(at node: Int, to line: String) throws {
                    try cluster.edit(cluster.configuration(of: node)) {
                        $0.replacingFirst(#"bootstrap: "automatic","#, with: line)
                    }
                    try #require(try reload(cluster, node) == 0)
                }
                func differs() throws -> Bool {
                    try cluster.command("status", "--cluster", cluster.clusterFile).output
                        .contains("configuration differs")
                }
                try change(at: 1, to: #"bootstrap: "manual","#)
                try change(at: 2, to: "")
                try eventually("only node 3 differs") { try hashes(cluster).count == 2 }
                #expect(try differs())
                try change(at: 3, to: "")
                try eventually("the nodes agree") { try hashes(cluster).count == 1 && !differs() }
            }
        }

        @Test(
            "20 reloads, good and bad, with dials and checks in flight: none fails, none is repeated, and nobody is elected"
        )
        func underLoad() throws {
            try withCluster(timers: "heartbeat_ms: 100, election_timeout_ms: 4000", starts: false) {
                cluster in
                let carriers = try (0..<2).map { _ in try FakeCarrier(201, #"{"sid":"CA1"}"#) }
                let checkers = try (0..<2).map { _ in try FakeChecker() }
                try cluster.configure([carriers[0]], "max_calls_per_hour: 1000,")
                try cluster.configure(checker: checkers[0])
                try cluster.start(
                    flows: "pin: { kind: 'code', checker: 'bank', prompt: 'Version 0.' }"
                )
                let term = try cluster.view(of: 1).term
                var (version, dialled) = (0, [String]())
                for round in 0..<20 {
                    let (old, new, isGood) = (version % 2, (version + 1) % 2, round % 4 != 3)
                    let phone = Phone(cluster, "pin-\(round)", at: round % 3 + 1)
                    try cluster.ask("pin-\(round)", flow: "pin")
                    let entry = try phone.send("?step=1", ["Digits": LocalCluster.digits])
                    let question = try checkers[old].next()
                    for node in cluster.numbers {
                        dialled.append("+1500555\(1000 + dialled.count)")
                        try cluster.begin(
                            "dial-\(dialled.count)",
                            #""dial":{"to":"\#(dialled.last ?? "")"},"#,
                            at: node
                        )
                        let file = cluster.configuration(of: node)
                        let before = try cluster.text(file)
                        try cluster.edit(file) {
                            $0.replacing(
                                "'Version \(version).'",
                                with: "'Version \(version + 1).'\(isGood ? "" : ", tries: 0")"
                            )
                            .replacing(carriers[old].api, with: carriers[new].api).replacing(
                                checkers[old].url,
                                with: checkers[new].url
                            )
                        }
                        #expect(try reload(cluster, node) == (isGood ? 0 : 1))
                        if !isGood { try cluster.edit(file) { _ in before } }
                    }
                    #expect(
                        try phone.post().text.contains("Version \(version)."),
                        "an open attempt keeps its flow"
                    )
                    question.answer(right: true)
                    #expect(try entry.answer().passes)
                    try eventually("every dial has ended") {
                        for carrier in carriers { try carrier.serve() }
                        return try (dialled.count - 2...dialled.count).allSatisfy {
                            try cluster.get("/v1/attempts/dial-\($0)", at: 1).text.contains(
                                #""placed""#
                            )
                        }
                    }
                    if isGood { version += 1 }
                }
                #expect(carriers.flatMap(\.requests).compactMap { $0["To"] }.sorted() == dialled)
                #expect(
                    carriers.allSatisfy { !$0.requests.isEmpty }
                        && checkers.flatMap(\.questions).count == 20
                )
                #expect(try cluster.view(of: 1).term == term && hashes(cluster).count == 1)

                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing("'+1876'", with: "'+1500'").replacing(
                        "bank.example",
                        with: "b.example"
                    )
                }
                #expect(try reload(cluster) == 0 && hashes(cluster).count == 2)
                #expect(
                    try cluster.open("blocked", at: 1, body: #"{"dial":{"to":"+15005552000"}}"#)
                        .problem?.field == "dial.to"
                )
                #expect(try cluster.open("elsewhere", at: 1).status == 400)
            }
        }

        @Test(
            "a rollout strands neither an attempt of a renamed checker, nor a dial that the leader does not allow yet"
        )
        func rollout() throws {
            try withCluster(starts: false) { cluster in
                let (carrier, checker) = try (FakeCarrier(201, #"{"sid":"CA1"}"#), FakeChecker())
                try cluster.configure([carrier])
                try cluster.configure(checker: checker)
                try cluster.start(flows: "pin: { kind: 'code', checker: 'bank' }")
                try cluster.ask("pin", flow: "pin")
                try cluster.edit(cluster.secretsFile) { $0.replacing("bank:", with: "core:") }
                let follower = try cluster.leader() % 3 + 1
                for node in [follower] + cluster.numbers.filter({ $0 != follower }) {
                    try cluster.edit(cluster.configuration(of: node)) {
                        $0.replacing(/bank([:'])/) { "core\($0.1)" }.replacing(
                            "['+1']",
                            with: "['+49']"
                        )
                    }
                    #expect(try reload(cluster, node) == 0)
                    if node == follower {
                        try cluster.begin("dial", #""dial":{"to":"+493023125000"},"#, at: node)
                    }
                }
                try eventually("the dial is placed") {
                    try carrier.serve()
                    return carrier.requests.count == 1
                }
                let entry = try Phone(cluster, "pin").send(
                    "?step=1",
                    ["Digits": LocalCluster.digits]
                )
                try checker.next().answer(right: true)
                #expect(try entry.answer().passes)
            }
        }

        @Test("each token's last use is shown, and follows the token through a reload")
        func tokenUse() throws {
            try withCluster(nodes: 1) { cluster in
                func lastUse(_ place: Int) throws -> UInt64 {
                    try cluster.gauge(
                        #"verdict_token_last_used_timestamp_seconds{client="ingest",token="\#(place)"}"#,
                        at: 1
                    )
                }
                try cluster.begin("va_1")
                let used = try lastUse(1)
                try cluster.edit(cluster.secretsFile) {
                    $0.replacingFirst("ingest: [", with: "ingest: ['the-next-ingest-token', ")
                }
                #expect(
                    try reload(cluster) == 0 && used > 0 && lastUse(1) == 0 && lastUse(2) == used
                )
            }
        }

        @Test("a preview needs no cluster and no secrets, and refuses what an open would")
        func preview() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing("secrets.json5", with: "missing")
                }
                let preview = ["flow", "preview", "--config", cluster.configuration(of: 1)]
                let cases: [([String], Int32, String)] = [
                    (
                        ["transfer", "--variable", "amount=1,250.00 €"], 0,
                        "paying 1250 euros to {payee}."
                    ),
                    (["transfer", "--language", "de"], 0, "drücken Sie die 9"),
                    (["otp"], 0, "Your code is 1, 2, 3, 4, 5, 6."),
                    (["login"], 0, "Please wait a moment."),
                    (
                        ["payment", "--variable", "amount=5k"], 2,
                        "variables.amount: has an unknown currency"
                    ),
                    (["logon"], 2, "no flow logon"),
                ]
                for (words, status, text) in cases {
                    let run = try cluster.command(preview + words)
                    #expect(
                        run.status == status && (run.output + run.errors).contains(text),
                        "\(run)"
                    )
                }
            }
        }

        @Test("each test number gives its cause in every kind of flow")
        func testNumbers() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.add(flows: #"drawn: { kind: "approve", drawn_digits: 3 }"#)
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacing(/kind: "\w+"/) { "\($0.output), grace: 1" }
                }
                try cluster.start(1)
                try cluster.awaitReady()
                let path = cluster.directory + "/phone"
                let phone = try Child(
                    ["phone", "--cluster", cluster.clusterFile],
                    output: path + ".out",
                    errors: path + ".err"
                )
                defer { phone.end() }
                try eventually("the phone listens") { phone.errors.contains("Waiting for calls") }
                let (code, payment) = (
                    #""challenge":{"generate":true},"#,
                    #""variables":{"amount":"5 EUR","payee":"Shop"},"#
                )
                var expected: [String: String] = [:]
                for (flow, members) in [
                    "login": code, "otp": "", "app": "", "drawn": "", "payment": payment,
                    "transfer": code + payment,
                ] {
                    var causes = [
                        "", "busy", "no_answer", "machine", "hung_up",
                        flow == "app" ? "reported" : "wrong_code",
                    ]
                    if ["drawn", "payment", "transfer"].contains(flow) { causes.append("fraud") }
                    for (digit, cause) in causes.enumerated() {
                        try cluster.ask(
                            "\(flow)-\(digit)",
                            flow: flow,
                            members + #""dial":{"to":"+1500555020\#(digit)"},"#
                        )
                        expected["\(flow)-\(digit)"] =
                            cause.isEmpty ? #""verified_call":"CA"# : #""cause":"\#(cause)""#
                    }
                }
                for (attempt, member) in expected {
                    let text = try cluster.get(
                        "/v1/attempts/\(attempt)?wait=30",
                        at: 1,
                        within: .seconds(40)
                    ).text
                    try #require(text.contains(member), "\(text) \(phone.errors)")
                }
            }
        }
    }
}
