@testable import TestSupport
import Configuration
import ConfigurationIO
import Foundation
import HTTP
import Providers
import Testing
import Verification

@Suite("Dialing settings and carriers' credentials")
struct ConfigurationDialingTests {
    private static let main = "name: 'main', provider: 'twilio', from: '+15005550001'"
    private static let spare = "name: 'spare', provider: 'twilio', from: '+15005550002'"
    private static let credentials = "main: {account: 'AC1', password: 'hidden'}"

    private func configuration(
        _ carriers: [String] = [main],
        _ more: String = "allowed_prefixes: ['+1']",
        secrets: String = "secrets.json5"
    ) throws(ConfigurationError) -> NodeConfiguration {
        var lines = ConfigurationFixture.lines.map { $0.replacing("secrets.json5", with: secrets) }
        let list = carriers.map { "{\($0)}" }.joined(separator: ",")
        lines.insert("dialing: {carriers: [\(list)], \(more)},", at: 1)
        return try ConfigurationFixture.read(lines)
    }

    private func secretLines(_ carriers: String) -> [String] {
        ["{", "carriers: {\(carriers)},"] + SecretsFixture.lines.dropFirst()
    }

    private func findings(
        _ carriers: [String] = [main],
        _ more: String = "allowed_prefixes: ['+1']",
        secrets: String = credentials
    ) -> String {
        ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try SecretsFixture.read(secretLines(secrets)).matched(
                with: configuration(carriers, more)
            )
        }
    }

    private func authorization(_ secrets: Secrets, _ name: String = "main") throws -> String? {
        let call = OutboundCall(
            to: "+15005550006",
            dial: 1,
            of: try #require(AttemptID("va_1")),
            on: VoiceXMLProvider(),
            origin: try #require(PublicOrigin("https://verdict.example")),
            fallback: nil,
            keys: AttemptKeys(secrets.digestKey)
        )
        return secrets.carriers[name]?.request(for: call).headers.first("authorization")
    }

    @Test("the section has defaults, and each can be changed")
    func settings() throws {
        #expect(try ConfigurationFixture.read().dialing == nil)
        let usual = try #require(try configuration().dialing)
        #expect(usual.maxCalls == FlowLimits.Window(count: 5, seconds: 600))
        #expect(usual.maxCallsPerHour == 1000 && usual.ringSeconds == 30)
        #expect(usual.carriers.map(\.callsPerSecond) == [1])
        #expect(usual.carriers.map(\.origin.description) == ["https://api.twilio.com"])

        let node = try configuration(
            [
                Self.spare
                    + ", prefixes: ['+49'], calls_per_second: 9, api: 'https://localhost:8', ca: 'ca.pem'",
                Self.main,
            ],
            "allowed_prefixes: ['+1', '+49'], blocked_prefixes: ['+1876'], ring_seconds: 5, "
                + "max_calls: {count: 2, seconds: 60}, max_calls_per_hour: 7"
        )
        let read = try #require(node.dialing)
        #expect(
            read.allows("+15005550006") && !read.allows("+18765550006")
                && !read.allows("+335005550")
        )
        #expect(read.maxCalls == FlowLimits.Window(count: 2, seconds: 60))
        #expect(read.maxCallsPerHour == 7 && read.ringSeconds == 5)
        #expect(read.carriers.map(\.name) == ["spare", "main"])
        #expect(read.carriers.map { $0.serves("+15005550006") } == [false, true])
        #expect(read.carriers[0].origin.description == "https://localhost:8")
        #expect(read.carriers[0].authority == "etc/ca.pem" && node.pemFiles == ["etc/ca.pem"])
    }

    @Test(
        "a bad setting is named",
        arguments: [
            ("", "allowed_prefixes"), ("allowed_prefixes: []", "allowed_prefixes"),
            ("allowed_prefixes: ['+']", "allowed_prefixes[0]"),
            ("allowed_prefixes: ['49']", "allowed_prefixes[0]"),
            ("*blocked_prefixes: ['+0']", "blocked_prefixes[0]"),
            ("*ring_seconds: 4", "ring_seconds"), ("*max_wait_seconds: 4", "max_wait_seconds"),
            ("*max_wait_seconds: 121", "max_wait_seconds"),
            ("*ring_seconds: 121", "ring_seconds"), ("*max_calls: {count: 1}", "max_calls.seconds"),
            ("*max_calls_per_hour: 0", "max_calls_per_hour"), ("*ring: 5", "ring"),
        ]
    )
    func badSetting(text: String, field: String) {
        let found = findings([Self.main], text.replacing("*", with: "allowed_prefixes: ['+1'], "))
        #expect(found.hasPrefix("node-1.json5:2: dialing.\(field): ") && !found.contains("\n"))
    }

    @Test(
        "a carrier's bad setting is named",
        arguments: [
            ("vxml", "", "provider"), ("twilio", "calls_per_second: 0", "calls_per_second"),
            ("twilio", "calls_per_second: 1001", "calls_per_second"),
            ("twilio", "prefixes: []", "prefixes"),
            ("twilio", "api: 'http://api.example'", "api"),
            ("twilio", "api: 'https://a:hidden@api.example'", "api"),
            ("twilio", "api: 'https://api.example/v1'", "api"), ("twilio", "api: 1", "api"),
            ("twilio", "api: 'http://127.0.0.1:1', ca: 'ca.pem'", "ca"),
            ("twilio", "application: 'a'", "application"),
            ("signalwire", "", "api"), ("jambonz", "", "api"),
            ("telnyx", "application: ''", "application"),
            ("jambonz", "api: 'https://api.example', speech: {vendor: 'aws'}", "speech.voice"),
            ("asterisk", "endpoint: 'PJSIP/{number}@trunk'", "api"),
            ("asterisk", "api: 'https://pbx.example'", "endpoint"),
            ("asterisk", "api: 'https://pbx.example', endpoint: 'PJSIP/trunk'", "endpoint"),
            ("asterisk", "api: 'https://pbx.example', endpoint: '{number}@trunk'", "endpoint"),
            ("asterisk", "api: 'https://pbx.example', endpoint: 'PJSIP/{number}@{a}'", "endpoint"),
            ("twilio", "endpoint: 'PJSIP/{number}'", "endpoint"),
        ]
    )
    func badCarrier(provider: String, text: String, field: String) {
        let found = findings([Self.main.replacing("twilio", with: provider) + ", " + text])
        #expect(found.hasPrefix("node-1.json5:2: dialing.carriers[0].\(field): "))
        #expect(!found.contains("\n") && !found.contains("hidden"))
    }

    @Test("a flow that hangs up on machines gets a warning for a carrier that detects none")
    func undetectedMachines() throws {
        var lines = ConfigurationFixture.lines
        lines[21] = "app: { kind: 'confirm', on_machine: 'hangup' },"
        let pbx =
            "name: 'pbx', provider: 'asterisk', from: '+15005550001', api: 'https://pbx.example', endpoint: 'PJSIP/{number}'"
        lines.insert(
            "dialing: {carriers: [{\(Self.main)}, {\(pbx)}], allowed_prefixes: ['+1']},",
            at: 1
        )
        let warnings = try ConfigurationFixture.read(lines).warnings(with: SecretsFixture.read())
            .filter { $0.contains("on_machine") }
        #expect(warnings.count == 1 && warnings[0].contains("the carrier pbx detects no machines"))
    }

    @Test("there are 1 to 16 carriers, with different names and international numbers")
    func list() {
        #expect(findings([]).contains("dialing.carriers: must be a list of 1…16, has 0"))
        #expect(
            findings((0...16).map { Self.main.replacing("main", with: "c\($0)") }).contains(
                "has 17"
            )
        )
        #expect(findings([Self.main, Self.main]).contains("carriers[1].name: must differ"))
        #expect(findings([Self.main.replacing("+", with: "")]).contains("from: must be an E.164"))
    }

    @Test(
        "bad credentials are named and not quoted",
        arguments: [
            ("", "carriers.main: is missing"), ("account: 'AC1'", "main.password: is missing"),
            ("account: 'AC1', password: 'hidden', token: 'hidden'", "main.token: is not used"),
            ("account: '../hidden', password: 'p'", "main.account: must be"),
            ("account: 'AC1', username: 'hidden:', password: 'p'", "main.username: must"),
            ("account: 'AC1', password: ''", "main.password: must have"),
            (#"token: 'hidden\r\nHost: a'"#, "main.token: contains a line break"),
            ("password: '${hidden}'", "main.password: looks like"),
            ("password: 'ingest-token-0001'", "main.password: must not be used twice"),
            ("private_key: 'hidden'", "main.private_key: must be the PEM text"),
        ]
    )
    func badCredentials(text: String, finding: String) {
        let found = findings(secrets: text.isEmpty ? "" : "main: {\(text)}")
        #expect(found.hasPrefix("secrets.json5") && found.contains(finding))
        #expect(!found.contains("hidden") && !found.contains("ingest-token"))
    }

    @Test("a carrier needs its platform's callback secrets, and may share them")
    func providers() {
        #expect(
            findings([Self.main.replacing("twilio", with: "plivo")])
                == "secrets.json5: providers.plivo: is missing, so the callbacks of the carrier main could not be authenticated"
        )
        let entry = "{account: 'AC1', password: 'twilio-secret-0001'}"
        #expect(
            findings([Self.main, Self.spare], secrets: "main: \(entry), spare: \(entry)") == "good"
        )
    }

    @Test(
        "the order of carriers has a fingerprint, an origin has none, and neither needs a restart"
    )
    func changes() throws {
        #expect(try ConfigurationFixture.read().fingerprints["dialing"] == nil)
        let first = try configuration([Self.main, Self.spare])
        let swapped = try configuration([Self.spare, Self.main])
        let moved = try configuration([Self.main + ", api: 'https://api.example'", Self.spare])
        #expect(first.fingerprints["dialing"] != swapped.fingerprints["dialing"])
        #expect(first.fingerprints == moved.fingerprints)
        #expect(
            [first, swapped, moved].map(first.settingsNeedingRestart) == [
                [], [], [],
            ]
        )
        #expect(
            try SecretsFixture.read(secretLines(Self.credentials)).fingerprints[
                "secrets.carriers.main"
            ] != nil
        )
    }

    @Test("a reload replaces credentials, also of a carrier that was moved")
    func reload() throws {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
        defer { try? FileManager.default.removeItem(atPath: path) }
        let running = try configuration(secrets: path)
        let old = try SecretsFixture.read(secretLines(Self.credentials)).matched(with: running)
        func reloaded(_ carrier: String, _ entry: String) throws -> String? {
            let text = Data(secretLines(entry).joined(separator: "\n").utf8)
            #expect(
                FileManager.default.createFile(
                    atPath: path,
                    contents: text,
                    attributes: [.posixPermissions: 0o600]
                )
            )
            return try authorization(
                old.replaced(
                    by: Secrets.load(path),
                    for: configuration([carrier], secrets: path),
                    running: running
                )
            )
        }
        let entry = "{account: 'AC1', username: 'a', password: 'b'}"
        #expect(try authorization(old) == "Basic QUMxOmhpZGRlbg==")
        #expect(try reloaded(Self.main, "main: \(entry)") == "Basic YTpi")
        #expect(
            try reloaded(Self.main + ", api: 'https://api.example'", "main: \(entry)")
                == "Basic YTpi"
        )
        #expect(throws: ConfigurationError.self) { try reloaded(Self.main, "") }
    }
}
