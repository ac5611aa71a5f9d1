@testable import TestSupport
import Digest
import FoundationEssentials
import HTTP
import Testing

extension LocalCluster {
    fileprivate func verdict(_ words: String...) throws -> String {
        let result = try command(words + ["--cluster", clusterFile])
        try #require(result.status == 0, "\(result)")
        return result.output
    }

    /// What `verdict evidence verify` says about an attempt's export.
    func verifiedEvidence(of attempt: String) throws -> String {
        let (file, keys) = (directory + "/file", directory + "/keys")
        try Data(verdict("evidence", "export", attempt).utf8).write(to: URL(filePath: file))
        try Data(verdict("evidence", "keys").utf8).write(to: URL(filePath: keys))
        let result = try command("evidence", "verify", file, "--keys", keys)
        try #require(result.status == 0, "\(result)")
        return result.output
    }
}

extension Response {
    /// Checks the proof in a redirect; `binding` is the text that it hashes.
    func expectProof(of flow: String, binding: String) throws {
        let token = try #require(redirect?.firstMatch(of: /verdict_proof=[^.]*\.([^.]*)/))
        var encoded = String(token.1).replacing("-", with: "+").replacing("_", with: "/")
        while encoded.count % 4 != 0 { encoded += "=" }
        let claims = String(decoding: try #require(Data(base64Encoded: encoded)), as: UTF8.self)
        let hash = Hex.string(SHA256.hash(of: Array(binding.utf8)))
        #expect(claims.contains(#""flow":"\#(flow)","binding":"\#(hash)""#))
    }
}

extension ClusterTests {
    @Suite("approvals, alerts and protections")
    struct Approvals {
        private static let guarded = """
            guarded: { kind: 'approve', on_machine: 'continue', decimal_mark: '.',
            prompt: 'Pay {amount} to {payee}?', require_subject: true,
            max_attempts: { count: 2, seconds: 600 }, fraud_lock_seconds: 3600 }
            """

        @Test(
            "a menu's key at the fixed URL approves nothing, and the proof and evidence say what was approved"
        )
        func approval() throws {
            try withCluster { cluster in
                try cluster.pay("va_1", #""subject":"ann","call":"CA1","proof":true,"#)
                let asked = try Phone(cluster, "", at: 2).post("", ["Digits": "1"])
                #expect(
                    asked.text.contains(
                        "You are paying 9000 Euro to Shop.</Say><Gather"
                    )
                )
                #expect(try cluster.attempt("va_1").state == "open")
                #expect(
                    try Phone(cluster, "va_1", call: "CA2").post("?step=2", ["Digits": "1"])
                        .isTurnedAway
                )

                let passed = try Phone(cluster, "va_1", at: 3).post("?step=2", ["Digits": "1"])
                try passed.expectProof(
                    of: "payment",
                    binding: "4:va_1,3:ann,6:amount,9:9000 Euro,5:payee,4:Shop,"
                )
                let report = try cluster.verifiedEvidence(of: "va_1")
                for line in [
                    /flow +payment/, /language +en-US/,
                    /prompt +Hello.* You are paying 9000 Euro to Shop. Press 1/,
                    /prompt sent to +CA1/,
                ] {
                    #expect(report.contains(line), "\(report)")
                }
            }
        }

        @Test("evidence marks a variable that no prompt has spoken")
        func unspokenVariable() throws {
            try withCluster(nodes: 1) { cluster in
                try cluster.begin("va_1", flow: "login", #""variables":{"ref":"R1"},"#)
                let phone = Phone(cluster, "va_1")
                try phone.post()
                try phone.press(LocalCluster.digits)
                #expect(try cluster.verifiedEvidence(of: "va_1").contains(/\{ref\} unspoken +R1/))
            }
        }

        @Test(
            "the spoken amount outlasts a checkpoint; the proof binds the sent one, and the evidence has both"
        )
        func spokenAmount() throws {
            try withCluster(nodes: 1) { cluster in
                try cluster.pay("va_1", amount: "1,250.00 EUR", #""subject":"ann","proof":true,"#)
                let phone = Phone(cluster, "va_1")
                let asked = try phone.post().text
                #expect(asked.contains("paying 1250 euros to"))
                _ = try cluster.verdict("backup", "--to", cluster.directory + "/backup")
                cluster.kill(1)
                try cluster.start(1)
                try cluster.awaitReady()
                #expect(try phone.post().text == asked)
                try phone.press("1").expectProof(
                    of: "payment",
                    binding: "4:va_1,3:ann,6:amount,12:1,250.00 EUR,5:payee,4:Shop,"
                )
                let report = try cluster.verifiedEvidence(of: "va_1")
                #expect(report.contains("1,250.00 EUR") && report.contains("paying 1250 euros to"))
            }
        }

        @Test("reports reach the feed, the alerts and their readers, also after a restart")
        func alerts() throws {
            try withCluster { cluster in
                let stream = try FeedEventStream(cluster, of: "/v1/alerts", at: 2)
                let waiting = try cluster.startWaiting("/v1/alerts?wait=30", at: 3)
                for attempt in ["va_1", "va_2"] {
                    try cluster.pay(attempt)
                    let phone = Phone(cluster, attempt)
                    try phone.post()
                    if attempt == "va_2" {
                        try cluster.report(attempt, #"{"event":"outcome","outcome":"verified"}"#)
                    }
                    #expect(
                        try phone.press("9").text.contains("reported as fraud")
                            && !phone.document.passes
                    )
                }
                try stream.read(until: #""attempt":"va_2""#)
                #expect(stream.sequences == [0, 1])
                let first =
                    #""items":[{"sequence":0,"type":"fraud_reported","attempt":"va_1","flow":"payment","at":"#
                #expect(try waiting.receive().response?.text.contains(first) == true)
                try cluster.start(1)
                try cluster.awaitReady()
                let feed = try cluster.get("/v1/feed", at: 1).text
                #expect(
                    feed.contains(#""state":"rejected","reason":"fraud""#)
                        && feed.contains(#""state":"verified","region""#)
                )
                #expect(try cluster.get("/v1/alerts?limit=2", at: 1).text.contains(first))
                #expect(
                    try cluster.get("/v1/attempts/va_2", at: 1).text.contains("fraud_reported_at")
                )
                #expect(
                    try cluster.verdict("alerts", "--after", "0").hasSuffix(
                        "fraud_reported  payment  va_2\n"
                    )
                )
                #expect(try cluster.verdict("feed", "--limit", "1").hasSuffix("va_1  fraud\n"))
            }
        }

        @Test("a refused open names its limit and its end, at every node")
        func limits() throws {
            try withCluster(starts: false) { cluster in
                try cluster.start(flows: Self.guarded)
                for members in ["", #""subject":"","#] {
                    #expect(
                        try cluster.pay("va_0", flow: "guarded", members).problem?.field
                            == "subject"
                    )
                }
                for blank in [#"\u00a0"#, #"\u200b \u3000"#, #"\u3164"#] {
                    #expect(
                        try cluster.pay("va_0", amount: blank).problem?.field == "variables.amount"
                    )
                }
                let opens = try [1, 1, 2, 3].map {
                    try cluster.pay("va_\($0)", flow: "guarded", at: $0)
                }
                #expect(opens.map(\.status) == [201, 200, 201, 429])
                #expect(
                    opens[3].problem?.name == "attempt-limit"
                        && opens[3].text.contains("max_attempts")
                )
                #expect((1...600).contains(Int(opens[3].headers.first("retry-after") ?? "") ?? 0))
                let limit = "by max_attempts in guarded, until"
                #expect(try cluster.verdict("subject", "show", "ann").contains(limit))
                let inVain = try cluster.command([
                    "subject", "unlock", "ann", "--node", "2", "--cluster", cluster.clusterFile,
                ])
                #expect(
                    inVain.output.contains(limit)
                        && inVain.errors.contains("does not reset max_attempts")
                )

                let phone = Phone(cluster, "va_1")
                try phone.post()
                try phone.press("9")
                let locked = try cluster.pay("va_4", at: 2)
                #expect(
                    locked.problem?.name == "subject-locked" && locked.text.contains("locked_until")
                )
                #expect(try cluster.verdict("subject", "show", "ann").contains("for fraud, until"))
                for (subject, isMistyped) in [("Ann", true), ("ann", false)] {
                    let at = ["--node", "1", "--cluster", cluster.clusterFile]
                    let unlocked = try cluster.command(["subject", "unlock", subject] + at)
                    #expect(unlocked.status == 0)
                    #expect(unlocked.errors.contains("nothing was locked") == isMistyped)
                    #expect(unlocked.output.contains("a lock after a fraud report") != isMistyped)
                }
                try cluster.awaitLog("subject_of_attempt=va_2", at: 1)
                #expect(try cluster.pay("va_4", at: 3).status == 201)
            }
        }

    }
}
