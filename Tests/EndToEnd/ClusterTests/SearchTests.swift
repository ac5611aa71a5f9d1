@testable import TestSupport
import Digest
import Glibc
import HTTP
import Testing

extension LocalCluster {
    /// Restarts all nodes from a checkpoint that has everything so far.
    fileprivate func restartFromCheckpoints() throws {
        let index = try commitIndex(at: leader())
        for number in 0..<220 {
            try #require(try open("filler-\(index)-\(number)", at: 1, body: "{}").status == 201)
        }
        for node in numbers { try awaitCheckpoint(beyond: index, at: node) }
        for node in numbers { kill(node) }
        for node in numbers { try start(node) }
        try awaitReady()
    }
}

extension ClusterTests {
    @Suite("searches and the guess limit")
    struct Searches {
        private static let ada = #""subject":"ada","#

        @Test("a paused node drops an unlock whose client has given up", arguments: [1, 3])
        func abandonedUnlock(nodes: Int) throws {
            try withCluster(nodes: nodes, starts: false) { cluster in
                try cluster.start(subjects: "max_failures: 1")
                try cluster.begin("va_1", Self.ada)
                try cluster.guess("000000", "va_1")
                let (target, token) = ("/v1/subjects/ada/unlock", cluster.document.tokens.operate)
                try cluster.signal(1, SIGSTOP)
                let connection = try cluster.connect(1)
                try connection.send(Wire.request("POST", target, token: token))
                connection.finishSending()
                try cluster.signal(1, SIGCONT)
                let refusal = try connection.answer()
                #expect(refusal.status == 400 && refusal.text.contains("nothing was unlocked"))
                #expect(try cluster.subject("ada").locked)

                #expect(try cluster.send("POST", target, at: 1, token: token).status == 200)
                #expect(try !cluster.subject("ada").locked)
            }
        }

        @Test("subjects are any text, and differ if their bytes do")
        func subjects() throws {
            try withCluster(nodes: 1) { cluster in
                let subjects = [
                    "+1 555/01?a=b&c#%", "\u{e9}", "e\u{301}", "\u{301}", "..", "a/unlock", "名前",
                    String(repeating: "\u{e9}", count: 128),
                ]
                for (number, subject) in subjects.enumerated() {
                    try cluster.begin("va_\(number)", #""subject":""# + subject + #"","#)
                    try cluster.guess("000000", "va_\(number)")
                }
                let at = ["--cluster", cluster.clusterFile]
                for (number, subject) in subjects.enumerated() {
                    #expect(try cluster.find("subject=\(escaped(subject))") == ["va_\(number)"])
                    let state = try cluster.subject(subject)
                    #expect(state.subject.utf8.elementsEqual(subject.utf8) && state.failures == 1)
                    let found = try cluster.command(["attempt", "find", "--subject", subject] + at)
                    #expect(found.output.contains("\nva_\(number) "), "\(found)")
                    let unlocked = try cluster.command(["subject", "unlock", subject] + at)
                    #expect(unlocked.output.hasSuffix("failures  0\nlocked    no\n"), "\(unlocked)")
                }
                #expect(
                    try cluster.get("/v1/subjects/+1", at: 1).text
                        == #"{"subject":"+1","failures":0,"locked":false}"#
                )
            }
        }

        @Test("exactly 100 concurrent guesses are judged, and the lock outlasts restarts")
        func limit() throws {
            try withCluster(starts: false) { cluster in
                try cluster.configure(state: "cache_mib: 0, checkpoint_attempts: 100")
                for node in cluster.numbers { try cluster.start(node) }
                try cluster.awaitReady()
                let attempts = (0..<40).map { "va_\($0)" }
                for attempt in attempts { try cluster.begin(attempt, Self.ada) }
                try cluster.begin("early", Self.ada + #""call":"CA7","#)
                var guesses: [any TestConnection] = []
                for attempt in attempts {
                    for node in cluster.numbers {
                        let phone = Phone(cluster, attempt, at: node)
                        guesses.append(try phone.send("?step=\(node)", ["Digits": "00000\(node)"]))
                    }
                }
                for guess in guesses { #expect(try guess.receive().response?.status == 200) }

                try cluster.restartFromCheckpoints()
                let entries = try attempts.flatMap { try cluster.timeline($0, at: 1).entries }
                #expect(entries.count { $0.code == "wrong" && $0.disposition == "accepted" } == 100)
                try cluster.guess(LocalCluster.digits, "early", at: 2)
                let last = try #require(try cluster.timeline("early", at: 3).entries.last)
                #expect(last.code == "locked" && last.state_after == "rejected")
                for node in cluster.numbers {
                    let state = try cluster.subject("ada", at: node)
                    #expect(state.failures == 100 && state.locked && state.locked_until == nil)
                    let refused = try cluster.open("new", at: node, body: #"{"subject":"ada"}"#)
                    #expect(refused.status == 429 && refused.problem?.name == "subject-locked")
                }
                #expect(
                    try cluster.find("subject=ada", limit: 7) == ["early"] + attempts.reversed()
                )
                #expect(try cluster.find("call=CA7") == ["early"])

                try cluster.restartFromCheckpoints()
                let unlocked = try cluster.send(
                    "POST",
                    "/v1/subjects/ada/unlock",
                    at: cluster.leader() % 3 + 1,
                    token: cluster.document.tokens.operate
                )
                #expect(unlocked.text == #"{"subject":"ada","failures":0,"locked":false}"#)
                try cluster.begin("new", Self.ada, at: 3)
                try cluster.guess("000000", "new")
                #expect(try cluster.subject("ada").failures == 1)
                try cluster.guess(LocalCluster.digits, "new")
                #expect(try cluster.attempt("new").state == "verified")
                #expect(try cluster.subject("ada").failures == 0)
            }
        }

        @Test("a timed lock says when it ends, and ends by itself")
        func timed() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.start(subjects: "max_failures: 1, lock_seconds: 3600, max_locks: 0")
                try cluster.begin("va_1", Self.ada)
                try cluster.guess("000000", "va_1")
                let state = try cluster.subject("ada")
                #expect(state.locked && state.locked_until.flatMap { RFC3339.parse($0) } != nil)
                let body = #"{"subject":"ada"}"#
                #expect(try cluster.open("va_2", at: 1, body: body).status == 429)

                let clock = try WrongClock(in: cluster.directory)
                try clock.advance(hours: 2)
                try cluster.start(1, variables: clock.variables)
                try cluster.awaitReady()
                try eventually("the lock ends") { try !cluster.subject("ada").locked }
                try eventually("an open is accepted") {
                    try cluster.open("va_2", at: 1, body: body).status == 201
                }
                #expect(try cluster.subject("ada").failures == 0)
            }
        }

        @Test("the commands find attempts and unlock a subject, which no log line names")
        func commands() throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.start(subjects: "max_failures: 1")
                func run(_ line: String) throws -> (status: Int32, output: String, errors: String) {
                    let words = line.split(separator: " ").map { String($0) }
                    return try cluster.command(words + ["--cluster", cluster.clusterFile])
                }
                let open = "--subject lovelace --digits 482913 --call"
                for number in 1...2 {
                    #expect(try run("attempt open va_\(number) \(open) CA\(number)").status == 0)
                }
                #expect(
                    try run("attempt find --call CA1 --json").output.contains(
                        #"[{"attempt":"va_1""#
                    )
                )
                let first = try run("attempt find --open --limit 1").output
                let cursor = try #require(first.firstMatch(of: /--cursor \w+/)).0
                #expect(first.contains("\nva_2 ") && !first.contains("va_1"))
                #expect(try run("attempt find --open \(cursor)").output.contains("\nva_1 "))
                #expect(try run("attempt find --call CA3").output == "no attempts found\n")
                for options in [
                    "", "--open --call CA1", "--call é", "--subject=", "--open --limit 0",
                ] {
                    #expect(try run("attempt find \(options)").status == 2, "\(options)")
                }

                try cluster.guess("000000", "va_1")
                #expect(
                    try run("subject show lovelace").output.contains("yes, until it is unlocked")
                )
                #expect(try run("attempt open va_3 \(open) CA3").status == 1)
                #expect(try run("subject unlock lovelace").status == 0)
                #expect(try run("attempt open va_3 \(open) CA3").status == 0)
                try cluster.awaitLog("unlock_subject", at: 1)
                let log = try cluster.log(1)
                #expect(!log.contains("lovelace") && !log.contains(escaped("lovelace")))
            }
        }
    }
}
