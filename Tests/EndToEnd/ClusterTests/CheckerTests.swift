@testable import TestSupport
import Configuration
import ConfigurationIO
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
        try configureChecker(url: checker.url, timeout: timeout, at: some)
    }

    fileprivate func start(_ checker: FakeChecker, timeout: Int = 9000) throws {
        try configure(checker: checker, timeout: timeout)
        try start(flows: "standing: { kind: 'code', checker: 'bank', digits: 8, min_digits: 4 }")
    }

    fileprivate func ask(_ attempt: String) throws { try ask(attempt, flow: "standing") }

    /// Fails if a file, a log or a response has a PIN or its digest.
    fileprivate func expectNoPIN(of attempts: [String], in responses: [Response]) throws {
        let secrets = try Secrets.load(secretsFile)
        try expectAbsent(pins: [pin, wrongPIN], of: attempts, in: responses, secrets: secrets) {
            node in
            try files(of: node).map {
                try Data(contentsOf: URL(filePath: "\(dataDirectory(of: node))/\($0)"))
            }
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

    }
}
