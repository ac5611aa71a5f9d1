@testable import TestSupport
import Digest
import FoundationEssentials
import Glibc
import HTTP
import Testing

extension ClusterTests {
    @Suite("what is never told")
    struct Silence {
        @Test(
            "no secret and no digit is in a log, whatever is sent or misconfigured",
            arguments: ["logfmt", "json"]
        )
        func logs(format: String) throws {
            try withCluster(nodes: 1, starts: false) { cluster in
                try cluster.edit(cluster.configuration(of: 1)) {
                    $0.replacingFirst(
                        "  allowed_targets:",
                        with:
                            "  log: { level: \"debug\", format: \"\(format)\" },\n  allowed_targets:"
                    )
                }
                try cluster.add(clients: ["ivr": "scopes: ['report'], expires_at: '2020-01-01'"])
                try cluster.start(1)
                try cluster.awaitReady()
                let secrets = try secrets(of: cluster)
                #expect(secrets.count == 8)

                #expect(try cluster.open("va_1", at: 1).status == 201)
                #expect(try cluster.twilio(.voice(), of: "va_1", at: 1).status == 200)
                for digits in ["000000", LocalCluster.digits] {
                    let answer = try cluster.twilio(
                        .gathered(digits, step: digits == "000000" ? 1 : 2),
                        of: "va_1",
                        at: 1
                    )
                    #expect(answer.disposition == "accepted")
                }
                let answers = try misplaced(in: cluster, secrets)
                for answer in answers {
                    #expect((400..<500).contains(answer.status), "\(answer.text)")
                    expectSilence(answer.text, secrets, "an answer")
                }
                try reloadMisplaced(secrets, in: cluster)

                let log = try cluster.log(1)
                #expect(log.split(separator: "\n").count > 5)
                expectSilence(log, secrets, "the log")
                let metrics = try cluster.get("/metrics", at: 1, token: nil)
                #expect(metrics.status == 200)
                expectSilence(metrics.text, secrets, "the metrics")
                let timeline = try cluster.timelineResponse("va_1", at: 1)
                #expect(timeline.status == 200)
                expectSilence(timeline.text, secrets, "the timeline")
                #expect(cluster.isRunning(1))
            }
        }

        @Test("no secret and no digit is in a response, a data file or a backup")
        func files() throws {
            try withCluster(nodes: 2, starts: false) { cluster in
                try cluster.add(clients: ["ivr": "scopes: ['report']"])
                try cluster.configure(state: "checkpoint_attempts: 100")
                for node in cluster.numbers { try cluster.start(node) }
                try cluster.awaitReady()
                let (code, wrong, late) = ("73519086427351", "90817263549081", "56473829105647")
                let secrets = try secrets(of: cluster).dropFirst() + [code, wrong, late]
                var responses = [
                    try cluster.open(
                        "va_1",
                        at: 1,
                        body:
                            #"{"flow":"login","proof":true,"challenge":{"digits":"\#(code)"},"targets":{"verified":"https://bank.example/ivr/ok"}}"#
                    ),
                    try cluster.twilio(.gathered(wrong), of: "va_1", at: 2),
                    try cluster.twilio(.gathered(code, step: 2), of: "va_1", at: 1),
                    // This one goes through the intake.
                    try cluster.send(
                        "POST",
                        "/v1/attempts/va_1/callbacks",
                        at: 1,
                        token: LocalCluster.token(of: "ivr"),
                        body: #"{"event":"digits","call":"CA2","sequence":1,"digits":"\#(late)"}"#
                    ),
                ]
                #expect(try cluster.callbacks("va_1", count: 3).last?.client == "ivr")
                for path in [
                    "/v1/attempts/va_1", "/v1/attempts/va_1/timeline", "/v1/cluster", "/metrics",
                    "/.well-known/jwks.json",
                ] {
                    responses.append(try cluster.get(path, at: 1))
                }
                // Enough for a checkpoint, so that there are state files to search.
                for number in 0..<100 { try cluster.begin("va_more_\(number)", code: code) }
                try cluster.awaitCheckpoint(beyond: 0, at: 1)
                let backup = cluster.directory + "/backup"
                let made = try cluster.command(
                    "backup",
                    "--to",
                    backup,
                    "--cluster",
                    cluster.clusterFile
                )
                #expect(made.status == 0, "\(made.errors)")
                for node in cluster.numbers { cluster.kill(node) }

                for response in responses {
                    #expect(response.status < 300, "\(response.text)")
                    expectSilence(
                        "\(response.headers.fields) \(response.text)",
                        Array(secrets),
                        "a response"
                    )
                }
                expectSilence(
                    try made.output + cluster.log(1) + cluster.log(2),
                    Array(secrets),
                    "a log"
                )
                // A key could also be stored as its bytes.
                let needles =
                    secrets.map { Array($0.utf8) }
                    + secrets.compactMap { Hex.decode($0) }.map { Array($0.drop { $0 == 0 }) }
                for directory in cluster.numbers.map(cluster.dataDirectory) + [backup] {
                    let files = try FileManager.default.subpathsOfDirectory(atPath: directory)
                        .compactMap { name in
                            (try? Data(contentsOf: URL(filePath: "\(directory)/\(name)"))).map {
                                (name, Array($0))
                            }
                        }
                    #expect(
                        files.contains { holds($1, Array("twilio:".utf8)) },
                        "the search finds nothing in \(directory)"
                    )
                    for (name, bytes) in files {
                        #expect(needles.filter { holds(bytes, $0) }.isEmpty, "\(directory)/\(name)")
                    }
                }
            }
        }

        /// With the C library, since the files are megabytes and tests are not optimised.
        private func holds(_ bytes: [UInt8], _ needle: [UInt8]) -> Bool {
            unsafe bytes.withUnsafeBytes { buffer in
                guard let base = buffer.baseAddress else { return false }
                var start = 0
                while let found = unsafe memchr(
                    base + start,
                    Int32(needle[0]),
                    buffer.count - start
                ) {
                    start = unsafe UnsafeRawPointer(found) - base + 1
                    if bytes[(start - 1)...].starts(with: needle) { return true }
                }
                return false
            }
        }

        /// Digits, tokens, the platform's secret, and the keys.
        private func secrets(of cluster: LocalCluster) throws -> [String] {
            let tokens = cluster.document.tokens
            let text = try cluster.text(cluster.secretsFile)
            let key = try #require(text.firstMatch(of: /digest_key: "([0-9a-f]+)"/)).1
            let seed = try #require(text.firstMatch(of: /signing_keys: \["([^"]+)"/)).1
            return [
                LocalCluster.digits, tokens.ingest, tokens.read, tokens.operate,
                cluster.document.providers.twilio.secret, String(key), String(seed),
                LocalCluster.token(of: "ivr"),
            ]
        }

        private func expectSilence(_ text: String, _ secrets: [String], _ what: String) {
            for secret in secrets {
                #expect(!text.contains(secret), "\(what) has \(secret)")
            }
        }

        /// Requests with secrets and digits in every place where they do not belong.
        private func misplaced(
            in cluster: LocalCluster,
            _ secrets: [String]
        ) throws -> [Response] {
            let ingest = cluster.document.tokens.ingest
            var answers: [Response] = []
            for secret in secrets {
                let bodies = [
                    #"{"challenge":{"digits":"x\#(secret)"}}"#, #"{"challenge":"\#(secret)"}"#,
                    #"{"flow":"\#(secret)"}"#, #"{"challenge":{"digits":"\#(secret)""#,
                    #"{"targets":{"verified":"https://evil.example/\#(secret)"}}"#,
                ]
                for body in bodies {
                    answers.append(
                        try cluster.send(
                            "PUT",
                            "/v1/attempts/va_x",
                            at: 1,
                            token: ingest,
                            body: body
                        )
                    )
                }
                answers.append(
                    try cluster.send(
                        "POST",
                        "/v1/attempts/va_1/callbacks",
                        at: 1,
                        token: ingest,
                        body: #"{"call":"c","event":"ringing","digits":"\#(secret)"}"#
                    )
                )
                answers.append(try cluster.get("/v1/\(secret)?token=\(secret)", at: 1))
                answers.append(try cluster.send("GET", "/v1/cluster", at: 1, token: "x\(secret)"))
                answers.append(
                    try cluster.send(
                        "POST",
                        "/v1/cluster/leader",
                        at: 1,
                        token: secret,
                        body: secret
                    )
                )
                answers.append(
                    try cluster.twilio(.gathered(secret), of: "va_1", at: 1, secret: "x\(secret)")
                )
                // No message of HTTP at all, and a peer that is none.
                for port in [try cluster.httpPort(1), try cluster.peerPort(1)] {
                    let connection = try Connection(port: port)
                    try connection.send("\(secret) \(secret)\r\n\(secret)\n\r\n\r\n")
                    #expect(try connection.isClosedInTheEnd())
                }
            }
            return answers
        }

        /// Files of secrets that are no good, with a secret wherever one could be written by mistake.
        private func reloadMisplaced(_ secrets: [String], in cluster: LocalCluster) throws {
            let file = cluster.secretsFile
            let good = try cluster.text(file)
            let tokens = cluster.document.tokens
            let changes: [(String, String)] = [
                (#"read: ["\#(tokens.read)"]"#, #""\#(tokens.read)": "read""#),
                (#"read: ["\#(tokens.read)"]"#, "read: \(tokens.read)"),
                (#"read: ["\#(tokens.read)"]"#, #"read: "\#(tokens.read)""#),
                (#"["\#(tokens.read)"]"#, #"["\#(tokens.read)", "\#(tokens.ingest)"]"#),
                (#"["\#(tokens.read)"]"#, #"[{ "\#(tokens.read)": 1 }]"#),
                (#""\#(tokens.read)"]"#, #""\#(tokens.read)]"#),
                ("digest_key:", "digest_key "),
                (#"digest_key: ""#, #"digest_key: "z"#),
                ("secrets: [", "shared_keys: { x: "),
            ]
            for (number, (old, new)) in changes.enumerated() {
                try cluster.edit(file) { $0.replacingFirst(old, with: new) }
                let checked = try cluster.command("serve", "--config", cluster.configuration(of: 1))
                #expect(checked.status == 2, "\(new) is taken")
                #expect(checked.errors.contains("secrets.json5"), "\(checked.errors)")
                expectSilence(checked.errors, secrets, "standard error")
                try cluster.signal(1, SIGHUP)
                try eventually("the node refuses change \(number)") {
                    try refusals(cluster.log(1)) == number + 1
                }
                try cluster.edit(file) { _ in good }
            }
            // The old ones are still in use.
            #expect(try cluster.view(of: 1).leader == 1)
        }

        private func refusals(_ log: String) -> Int {
            log.split(separator: "\n").count { $0.contains("secrets not reloaded") }
        }
    }
}
