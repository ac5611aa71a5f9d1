@testable import TestSupport
import Configuration
import ConfigurationIO
import FoundationEssentials
import Glibc
import Providers
import Testing

@Suite("the file of secrets")
struct ConfigurationSecretsTests {
    @Test("a whole file is read as it stands, with two tokens of a role during a rotation")
    func whole() throws {
        let secrets = try SecretsFixture.read()
        #expect(
            secrets.clients[0].tokens.map(\.bytes)
                == ["ingest-token-0001", "ingest-token-0002"].map { Array($0.utf8) }
        )
        #expect(secrets.digestKey.bytes == Array(0..<32))
        #expect(Array(secrets.providers.keys) == ["twilio"])
    }

    @Test("the digest key may be in hex or in base64, and is 32 bytes")
    func digestKey() throws {
        var lines = SecretsFixture.lines
        lines[6] = "  digest_key: 'AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=',"
        #expect(try SecretsFixture.read(lines).digestKey.bytes == Array(0..<32))
        for text in ["AAECAwQ=", String(SecretsFixture.key.dropLast(2)), "zz", ""] {
            #expect(
                SecretsFixture.findings([7: "  digest_key: '\(text)',"])
                    == "secrets.json5:7: digest_key: must be 32 bytes in hex or base64"
            )
        }
    }

    @Test("a provider that is not used need not be there")
    func noProvider() throws {
        var lines = SecretsFixture.lines
        lines.replaceSubrange(7..<14, with: [])
        #expect(try SecretsFixture.read(lines).providers.isEmpty)
    }

    @Test(
        "what is wrong is named with line and field",
        arguments: [
            (
                4, "    read: ['short'],",
                "4: tokens.read[0]: must be 16…512 visible ASCII characters, has 5"
            ),
            (
                4, "    read: ['read token 00000001'],",
                "4: tokens.read[0]: contains a space; only visible ASCII characters are allowed"
            ),
            (
                4, "    read: ['read-token-000001', 'read-token-000002', 'read-token-000003'],",
                "4: tokens.read: must be a list of 0…2, has 3"
            ),
            (4, "    read: 'read-token-000001',", "4: tokens.read: must be a list, is a string"),
            (7, "  digest_key: 7,", "7: digest_key: must be a string, is a whole number"),
            (
                4, "    read: ['ingest-token-0002'],",
                "4: tokens.read[0]: must not be used twice; it is tokens.ingest[1] too, line 3"
            ),
            (
                10, "      secrets: ['read-token-000001'],",
                "10: providers.twilio.secrets[0]: must not be used twice; it is tokens.read[0] "
                    + "too, line 4"
            ),
            (
                11, "      shared_keys: { 'SK-1': '\(SecretsFixture.key)' },",
                "11: providers.twilio.shared_keys.SK-1: must not be used twice; it is digest_key "
                    + "too, line 7"
            ),
            (
                12, "      acounts: [],",
                "12: providers.twilio.acounts: is not a field; did you mean accounts?"
            ),
            (
                9, "    twillio: {",
                "9: providers.twillio: is not a field; did you mean twilio?"
            ),
        ]
    )
    func refused(line: Int, text: String, finding: String) {
        #expect(SecretsFixture.findings([line: text]) == "secrets.json5:\(finding)")
    }

    @Test("a role without a token is closed", arguments: ["", "operate: [],"])
    func closedRole(text: String) throws {
        var lines = SecretsFixture.lines
        lines[4] = text
        #expect(try SecretsFixture.read(lines).clients.map(\.name) == ["ingest", "read"])
    }

    @Test(
        "every secret is refused by the rule that it breaks",
        arguments: [
            (#"0123456789abcdefgh\n"#, "contains a line break"),
            (#"\t0123456789abcdefgh"#, "contains a tab"),
            ("0123456789abcdefgé", "outside ASCII"),
            (#"0123456789abcdefg\u0001"#, "control character"),
        ]
            + [
                "${TWILIO_AUTH_TOKEN}", "${TOKEN}", "${TOKEN:-0123456789abc}", "$TWILIO_AUTH_TOKEN",
                "$(TWILIO_AUTH_TOKEN)",
                "{{ .Values.authToken }}", "<your-twilio-auth-token>", "%TWILIO_AUTH_TOKEN%",
                "prod-${auth_token}-1",
            ].map { ($0, "unexpanded placeholder") }
    )
    func badText(text: String, rule: String) {
        for (line, setting) in [
            (4, "read: ['@'],"), (6, "}, clients: { ivr: { scopes: ['read'], tokens: ['@'] } },"),
            (7, "digest_key: '@',"), (6, "}, signing_keys: ['@'],"), (10, "secrets: ['@'],"),
            (10, "account_tokens: [{ account: 'AC1', secrets: ['@'] }],"),
            (11, "shared_keys: { SK1: '@' },"), (12, "accounts: ['@'],"),
        ] {
            let findings = SecretsFixture.findings([line: setting.replacing("@", with: text)])
            #expect(findings.contains(rule) && !findings.contains("\n"), "\(setting): \(findings)")
        }
    }

    @Test(
        "a random secret with punctuation is no placeholder",
        arguments: [
            "$k7pQ2vL9mN4wZ8aB3", "Xk7${Q2#vL9}mN4@wZ", "<k7!pQ2#vL9$mN4@w>", "%k7pQ2vL9mN4wZ8aB%",
        ]
    )
    func punctuation(text: String) {
        #expect(SecretsFixture.findings([4: "read: ['\(text)'],"]) == "good")
    }

    @Test("without a shared key a provider needs a secret")
    func noSecret() {
        #expect(
            SecretsFixture.findings([10: "", 11: ""])
                == "secrets.json5:9: providers.twilio.secrets: is missing"
        )
        #expect(SecretsFixture.findings([10: ""]) == "good")
    }

    @Test("no message about a broken file quotes what stands in it")
    func noQuotes() {
        let lines = SecretsFixture.lines
        for number in 1...lines.count {
            for text in [
                lines[number - 1].replacing("'", with: ""),
                lines[number - 1].replacing("-0", with: " 0"),
                lines[number - 1].replacing("['", with: "[{ x: '").replacing("']", with: "' }]"),
                lines[number - 1].replacing("',", with: ","),
                lines[number - 1].replacing("['", with: "'").replacing("']", with: "'"),
            ] where text != lines[number - 1] {
                let findings = SecretsFixture.findings([number: text])
                for word in [
                    "token-0", "token 0", "secret-0", "secret 0", "key-0", "key 0", "0c0d",
                ] {
                    #expect(!findings.contains(word), "line \(number) as \(text)")
                }
            }
        }
    }

    @Test("a secret that stands where a field's name belongs is not quoted either")
    func noNames() {
        let token = "read-token-000001"
        #expect(
            SecretsFixture.findings([4: "    '\(token)': 'read', read: ['another-token-0001'],"])
                == "secrets.json5:4: tokens.<redacted>: is not a field; known fields: ingest, "
                + "operate, read"
        )
        for (line, text) in [
            (4, "    '\(token)': ['read'],"),
            (6, "  }, clients: { '\(token)': { tokens: ['\(token)'], scopes: ['read'] } },"),
            (
                6,
                "  }, clients: { ivr: { tokens: [], scopes: ['\(token)'], expires_at: '\(token)' } },"
            ),
            (4, "    \(token.replacing("-", with: "_")): 'read', read: ['another-token-0001'],"),
            (4, "    read: ['another-token-0001'], '\(token)': 1, '\(token)': 2,"),
            (7, "  '\(SecretsFixture.key)': 'digest_key',"),
            (10, "      '\(token)': 'secrets',"),
            (11, "      shared_keys: { '\(token)': 'SK-1' },"),
            (11, "      shared_keys: { '\(token)': '\(SecretsFixture.key)' },"),
            (11, "      shared_keys: { '\(token)': ['x'] }, 'x\(token)': { '\(token)': 1 },"),
        ] {
            let findings = SecretsFixture.findings([line: text])
            #expect(findings.contains("secrets.json5:"), "\(text) is taken")
            for word in ["token-0", "token_0", "0c0d"] {
                #expect(!findings.contains(word), "\(findings)")
            }
        }
    }

    @Test("a secret shows nothing, printed, dumped or inside of others")
    func redacted() throws {
        let secrets = try SecretsFixture.read()
        var dumped = ""
        dump(secrets, to: &dumped)
        for text in ["\(secrets)", String(reflecting: secrets), "\(secrets.clients)", dumped] {
            #expect(!text.contains("token-0"))
            #expect(!text.contains("105, 110, 103"))
            #expect(!text.contains("HMACKey"))
        }
        #expect("\(secrets.digestKey)" == "<redacted>")
        #expect(secrets.description.contains("2 ingest, 1 read"))
    }

    @Test(
        "a file that others may use is refused, and says how to mend it",
        arguments: [
            mode_t(0o660), 0o604, 0o620, 0o602, 0o644,
        ]
    )
    func mode(mode: mode_t) throws {
        let file = try TemporaryFile(SecretsFixture.lines.joined(separator: "\n"))
        try file.setMode(mode)
        let findings = ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try Secrets.load(file.path)
        }
        #expect(
            findings
                == "\(file.path): holds secrets but other users can access it (mode 0"
                + "\(String(mode, radix: 8))); run: chmod g-w,o= \(file.path), or mount it with mode 0440"
        )
        for good in [mode_t(0o600), 0o400, 0o440, 0o640] {
            try file.setMode(good)
            #expect(try Secrets.load(file.path).digestKey.bytes == Array(0..<32))
        }
    }

    @Test("a byte order mark names a file's encoding, which is UTF-8 without one")
    func encodings() throws {
        let text = "// Clés\n" + SecretsFixture.lines.joined(separator: "\n")
        for encoding in [String.Encoding.utf8, .utf16LittleEndian, .utf16BigEndian] {
            let file = try TemporaryFile("\u{feff}" + text, encoding: encoding)
            #expect(try Secrets.load(file.path).digestKey.bytes == Array(0..<32))
        }
        let file = try TemporaryFile(text, encoding: .isoLatin1)
        let findings = ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try Secrets.load(file.path)
        }
        #expect(findings == "\(file.path): cannot be read as text; save it as UTF-8")
    }

    @Test("a file that is not there, or is no file, is named")
    func unreadable() {
        for (path, problem) in [
            ("/nonexistent/secrets.json5", "cannot be opened: no such file"),
            ("/", "is not a regular file"), ("/dev/null", "is not a regular file"),
        ] {
            let findings = ConfigurationFixture.findings { () throws(ConfigurationError) in
                _ = try Secrets.load(path)
            }
            #expect(findings == "\(path): \(problem)")
        }
    }
}

/// A file that goes with its value.
private final class TemporaryFile {
    let path: String

    init(_ text: String, encoding: String.Encoding = .utf8) throws {
        let manager = FileManager.default
        path = manager.temporaryDirectory.path + "/verdict-test-\(UUID().uuidString)"
        try #require(text.data(using: encoding)).write(to: URL(filePath: path))
        try setMode(0o600)
    }
    deinit { try? FileManager.default.removeItem(atPath: path) }

    func setMode(_ mode: mode_t) throws {
        try #require(unsafe chmod(path, mode) == 0)
    }
}
