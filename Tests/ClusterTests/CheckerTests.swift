import Configuration
import Digest
import FoundationEssentials
import HTTP
import Providers
import Testing
import Verification

private let (pin, wrongPIN) = ("48291357", "9081726")

extension LocalCluster {
    /// Adds this checker under the name `bank`.
    func configure(checker: FakeChecker, timeout: Int = 9000, at some: [Int]? = nil) throws {
        for node in some ?? numbers {
            try edit(configuration(of: node)) {
                $0.replacingFirst(
                    "flows: {",
                    with:
                        "checkers: { bank: { url: '\(checker.url)', timeout_ms: \(timeout) } }, flows: {"
                )
            }
        }
        let secret = "whsec_" + String(repeating: "abcd", count: 8)
        try edit(secretsFile) {
            $0.replacingFirst(
                "digest_key:",
                with: "checkers: { bank: { secrets: ['\(secret)'] } }, digest_key:"
            )
        }
    }

    fileprivate func start(_ checker: FakeChecker, timeout: Int = 9000) throws {
        try configure(checker: checker, timeout: timeout)
        try start(flows: "standing: { kind: 'code', checker: 'bank', digits: 8, min_digits: 4 }")
    }

    fileprivate func ask(_ attempt: String) throws { try ask(attempt, flow: "standing") }

    /// Fails if a file, a log or a response has a PIN or its digest.
    fileprivate func expectNoPIN(of attempts: [String], in responses: [Response]) throws {
        let key = try AttemptKeys(Secrets.load(secretsFile).digestKey)
        var forms = [pin, wrongPIN].map { Array($0.utf8) }
        for (digits, attempt) in forms.flatMap({ digits in attempts.map { (digits, $0) } }) {
            let digest = Array(key.digest(digits, of: try #require(AttemptID(attempt))).prefix(8))
            forms += [digest, Array(Hex.string(digest).utf8)]
        }
        var places = responses.map { Data($0.body) }
        for node in numbers where isRunning(node) {
            places.append(Data(try log(node).utf8))
            places += try files(of: node).map {
                try Data(contentsOf: URL(filePath: "\(dataDirectory(of: node))/\($0)"))
            }
        }
        // Files are allocated ahead, and searching their zeros is slow.
        for place in places.map({ $0.prefix(256 * 1024) }) {
            #expect(!forms.contains { place.firstRange(of: Data($0)) != nil })
        }
    }
}

extension ClusterTests {
    @Suite("digits checked by the user's service")
    struct Checkers {
        @Test("one entry at three nodes is one guess with one ID, and its retry is not checked")
        func oneEntry() throws {
            try withCluster(starts: false) { cluster in
                let checker = try FakeChecker()
                try cluster.start(checker)
                try cluster.ask("va_1")
                let phones = cluster.numbers.map { Phone(cluster, "va_1", at: $0) }
                #expect(try phones[0].post().text.contains("pound key"))
                #expect(phones[0].document.text.contains("step=1&amp;verdict_pin=1"))
                let sent = try phones.map { try $0.send("?step=1", ["Digits": wrongPIN]) }
                let first = try checker.next()
                #expect(
                    first.body?.type == "digits.check"
                        && first.request.headers.first("webhook-signature") != nil
                )
                #expect(
                    first.body?.data == [
                        "attempt": "va_1", "flow": "standing", "subject": "ann", "call": "CA1",
                        "digits": wrongPIN,
                    ]
                )
                first.answer(right: false)
                try eventually("the guess has counted") {
                    try cluster.attempt("va_1").tries_left == 2
                }
                try checker.serve()
                // On a slow machine a repeat may have asked too.
                let asked = checker.questions.count
                for _ in 1..<asked { try checker.next().answer(right: false) }
                #expect(Set(checker.questions.map(\.id)).count == 1)
                let answers =
                    try sent.map { try $0.answer() } + [phones[2].post("?step=1", ["Digits": pin])]
                #expect(
                    Set(answers.map(\.body)).count == 1 && answers[0].text.contains("not right")
                )

                checker.closeAll()
                let right = try phones[0].send("?step=2", ["Digits": pin])
                let second = try checker.next()
                second.answer(right: true)
                #expect(try right.answer().passes && second.id != first.id)
                let late = try phones[1].post("?step=3", ["Digits": wrongPIN])
                try checker.serve()
                #expect(checker.questions.count == asked + 1)
                _ = try cluster.callbacks("va_1", count: 4)
                let timeline = try cluster.get("/v1/attempts/va_1/timeline", at: 1)
                let codes = timeline.text.matches(of: /"code":"(\w+)"(,"checker":"bank")?/).map {
                    "\($0.1) \($0.2 != nil)"
                }
                #expect(codes == ["wrong true", "right true", "unchecked false"])
                try cluster.expectNoPIN(of: ["va_1"], in: answers + [late, timeline])
            }
        }

        @Test("another node asks again under the same ID when the first is killed")
        func killed() throws {
            try withCluster(starts: false) { cluster in
                let checker = try FakeChecker()
                try cluster.start(checker)
                try cluster.ask("va_1")
                let leader = try cluster.leader()
                let lost = try Phone(cluster, "va_1", at: leader).send("?step=1", ["Digits": pin])
                let first = try checker.next()
                withExtendedLifetime(lost) { cluster.kill(leader) }
                let retry = try Phone(cluster, "va_1", at: leader % 3 + 1).send(
                    "?step=1",
                    ["Digits": pin]
                )
                let second = try checker.next()
                second.answer(right: true)
                #expect(try retry.answer().passes && second.id == first.id)
            }
        }

        @Test("a node that has no checker and does not know the attempt keeps no PIN")
        func rollout() throws {
            try withCluster(
                timers: LocalCluster.quickTimers + ", request_hold_ms: 500",
                starts: false
            ) { cluster in
                try cluster.start(1)
                let held = try eventually("node 1 listens") {
                    try? Phone(cluster, "va_1").post("?step=1&verdict_pin=1", ["Digits": pin])
                }
                #expect(held.headers.first("verdict-pending") == "hold")
                try cluster.expectNoPIN(of: ["va_1"], in: [held])
            }
        }

        @Test(
            "a checker that withholds its verdict on wrong PINs sees four entries per allowed failure"
        )
        func withheldVerdicts() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let checker = try FakeChecker()
                try cluster.configure(checker: checker, timeout: 200)
                try cluster.start(
                    flows: "standing: { kind: 'code', checker: 'bank', max_failures: 2 }"
                )
                for number in 1...9 { try cluster.ask("va_\(number)") }
                for number in 1...9 {
                    let phone = Phone(cluster, "va_\(number)")
                    try phone.post()
                    for _ in 1...4 where phone.document.text.contains("<Gather") {
                        try phone.press("000000")
                    }
                    if number == 2 {
                        let subject = try cluster.get("/v1/subjects/ann", at: 1).text
                        #expect(subject.contains(#""locked":false"#), "two calls in an outage")
                    }
                }
                #expect(
                    try cluster.hasMetric(
                        #"verdict_checks_total{checker="bank",result="failed"} 8"#,
                        at: 1
                    )
                )
                try checker.serve()
                #expect((1...8).contains(checker.questions.count))
                #expect(try cluster.attempt("va_9").state == "rejected")
                #expect(try cluster.get("/v1/alerts", at: 1).text.contains("subject_locked"))
            }
        }

        @Test("a caller whom the agent sends back to the fixed URL has the next PIN checked")
        func backFromAgent() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let (checker, agent) = (try FakeChecker(), "https://bank.example/agent")
                try cluster.configure(checker: checker)
                try cluster.start(
                    flows:
                        "desk: { kind: 'code', checker: 'bank', agent_key: '0', agent_url: '\(agent)' }"
                )
                try cluster.ask("va_1", flow: "desk", #""call":"CA1","#)
                let (fixed, phone) = (Phone(cluster, ""), Phone(cluster, "va_1"))
                phone.document = try fixed.post()
                try phone.press("000000") { try checker.next().answer(right: false) }
                #expect(try phone.press("0").redirect?.hasPrefix(agent) == true)
                phone.document = try fixed.post()
                #expect(try fixed.post().body == phone.document.body)
                try phone.press("482913") { try checker.next().answer(right: true) }
                #expect(phone.document.passes)
            }
        }

        @Test("a guess counts although its sender has gone")
        func abandoned() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let checker = try FakeChecker()
                try cluster.start(checker)
                try cluster.ask("va_1")
                var connection: Connection? = try Phone(cluster, "va_1").send(
                    "",
                    ["Digits": wrongPIN]
                )
                let question = try checker.next()
                withExtendedLifetime(connection) {}
                connection = nil
                // The check delays no other request.
                try cluster.ask("va_2")
                question.answer(right: false)
                try eventually("the guess has counted") {
                    try cluster.attempt("va_1").tries_left == 2
                }
                try cluster.expectNoPIN(of: ["va_1"], in: [])
            }
        }

        @Test("anything but a 200 with a boolean is a failed check")
        func failures() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let checker = try FakeChecker()
                try cluster.start(checker, timeout: 1000)
                let bad: [(Int, String)?] = [
                    (201, #"{"right":true}"#), (200, #"{"right":"true"}"#), (200, #"{"right":1}"#),
                    nil,
                    (200, "true"), (200, #"{"right":false,"right":true}"#), (500, pin),
                    (200, #"{"right":true"#),
                ]
                for (place, reply) in bad.enumerated() {
                    let attempt = "va_\(place / 4)"
                    if place % 4 == 0 { try cluster.ask(attempt) }
                    let sent = try Phone(cluster, attempt).send(
                        "?step=\(place % 4 + 1)",
                        ["Digits": pin]
                    )
                    let question = try checker.next()
                    if let reply { question.answer(reply.0, reply.1) }
                    #expect(
                        try sent.answer().text.contains(
                            place % 4 < 3 ? "could not check" : "try again later"
                        )
                    )
                    #expect(try cluster.attempt(attempt).tries_left == 3)
                }
                let metrics = try cluster.get("/metrics", at: 1)
                #expect(
                    metrics.text.contains(
                        #"verdict_checks_total{checker="bank",result="failed"} 8"#
                    )
                )
                try cluster.expectNoPIN(of: ["va_0", "va_1"], in: [metrics])
            }
        }

        @Test(
            "the JSON API takes entries of any allowed length, and refuses a challenge or no subject"
        )
        func json() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                let checker = try FakeChecker()
                try cluster.start(checker)
                for (members, field) in [
                    ("", "subject"),
                    (#","subject":"a","challenge":{"digits":"1234"}"#, "challenge"),
                ] {
                    let refused = try cluster.open(
                        "va_1",
                        at: 1,
                        body: #"{"flow":"standing"\#(members)}"#
                    )
                    #expect(refused.status == 400 && refused.problem?.field == field)
                }
                try cluster.ask("va_1")
                let short = try cluster.report(
                    "va_1",
                    #"{"event":"digits","digits":"123#"}"#,
                    key: "a"
                )
                #expect(short.text.contains(#""digits":8,"min_digits":4,"tries_left":2"#))
                let body = #"{"event":"digits","digits":"4829#","call":"c","sequence":1}"#
                let connection = try Connection(port: cluster.httpPort(1))
                try connection.send(
                    Array(
                        ("POST /v1/attempts/va_1/callbacks HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer \(cluster.document.tokens.ingest)\r\n"
                            + "Content-Type: application/json\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)")
                            .utf8
                    )
                )
                let question = try checker.next()
                question.answer(right: true)
                #expect(
                    try connection.answer().text.contains("verified")
                        && question.body?.data["digits"] == "4829"
                )
            }
        }

        @Test(
            "without a majority the PIN is dropped, even for an unknown attempt, and asked for again"
        )
        func outage() throws {
            try withCluster(
                timers: LocalCluster.quickTimers + ", request_hold_ms: 2000",
                starts: false
            ) { cluster in
                let checker = try FakeChecker()
                try cluster.start(checker)
                try cluster.ask("va_1")
                for node in [2, 3] { cluster.kill(node) }
                try eventually("node 1 has no majority") {
                    try cluster.get("/readyz", at: 1).status == 503
                }
                let phone = Phone(cluster, "va_1")
                let held = try [phone, Phone(cluster, "va_2")].map {
                    try $0.post("?step=1", ["Digits": wrongPIN])
                }
                #expect(held.allSatisfy { $0.headers.first("verdict-pending") == "hold" })
                let key = try Phone(cluster, "va_3").post("?step=1", ["Digits": "9"])
                #expect(key.text.contains("digest="), "a single key may be a fraud report")
                let typed = try ["va_1", "va_2"].map {
                    try cluster.report($0, #"{"event":"digits","digits":"\#(wrongPIN)"}"#, key: "a")
                }
                #expect(typed.map(\.status) == [503, 503])
                try cluster.expectNoPIN(of: ["va_1", "va_2"], in: held + typed)
                for node in [2, 3] { try cluster.start(node) }
                try cluster.awaitReady()
                #expect(try phone.follow().text.contains("step=1"))
                let entered = try phone.send("?step=1", ["Digits": pin])
                let question = try checker.next()
                question.answer(right: true)
                #expect(try entered.answer().passes && question.body?.data["digits"] == pin)
            }
        }
    }
}
