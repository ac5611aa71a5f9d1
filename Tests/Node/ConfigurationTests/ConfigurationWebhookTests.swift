@testable import TestSupport
import Configuration
import Testing
import Verification

@Suite("Webhook settings and secrets")
struct ConfigurationWebhookTests {
    private let first = "whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
    private let second = "whsec_ZGVmZ2hpamtsbW5vcHFyc3R1dnd4eXp7"

    private func configuration(_ endpoints: String) throws(ConfigurationError) -> NodeConfiguration
    {
        var lines = ConfigurationFixture.lines
        lines.insert("webhooks: {\(endpoints)},", at: 1)
        return try ConfigurationFixture.read(lines)
    }

    private func secrets(_ list: String, headers: String = "") throws(ConfigurationError) -> Secrets
    {
        var lines = SecretsFixture.lines
        lines.insert("webhooks: {crm: {secrets: [\(list)], headers: {\(headers)}}},", at: 1)
        return try SecretsFixture.read(lines)
    }

    private func findings(_ endpoints: String) -> String {
        ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try configuration(endpoints)
        }
    }

    @Test("an endpoint has defaults, and each can be changed")
    func settings() throws {
        let read = try configuration(
            """
            b: {url: 'https://Bank.example:8443/in?k=1', states: ['verified'], retry_schedule: [],
                ca: 'ca.pem', timeout_seconds: 3, certificate: 'c.pem', key: 'c.key', max_in_flight: 2},
            a: {url: 'http://[::1]?k=1'}
            """
        ).webhooks
        #expect(read.map(\.name) == ["a", "b"])
        #expect(read.map(\.origin.description) == ["http://[::1]", "https://bank.example:8443"])
        #expect(read.map(\.target) == ["/?k=1", "/in?k=1"])
        #expect(read[0].states == Set(AttemptState.allCases).subtracting([.open]))
        #expect(read[1].states == [.verified])
        #expect(read.map(\.retrySchedule.count) == [9, 0])
        #expect(read.map(\.tls.authority) == [nil, "etc/ca.pem"])
        #expect(read.map(\.timeoutSeconds) == [15, 3])
        #expect(read.map(\.maxInFlight) == [32, 2])
        #expect(read.map(\.tls.keyPair?.key) == [nil, "etc/c.key"])
    }

    @Test(
        "a bad URL is refused without being quoted",
        arguments: [
            "http://bank.example/?hidden", "http://127.0.0.1.example/?hidden",
            "https://user:hidden@bank.example/", "https://bank.example/#hidden",
            "ftp://bank.example/hidden", "https://bank.example/ hidden",
            #"https://bank.example/\r\nhidden: 1"#,
        ]
    )
    func badURL(url: String) {
        let found = findings("a: {url: '\(url)'}")
        #expect(found.hasPrefix("node-1.json5:2: webhooks.a.url: "))
        #expect(!found.contains("hidden"))
    }

    @Test(
        "a bad setting is named",
        arguments: [
            ("states: []", "states"), ("states: ['open']", "states[0]"),
            ("retry_schedule: [1, -1]", "retry_schedule[1]"),
            ("retry_schedule: [1e30]", "retry_schedule[0]"), ("ca: 'ca.pem'", "ca"),
            ("timeout_seconds: 0", "timeout_seconds"), ("secret: 1", "secret"),
            ("max_in_flight: 0", "max_in_flight"), ("max_in_flight: 1025", "max_in_flight"),
            ("key: 'c.key'", "certificate"),
            ("certificate: 'c.pem', key: 'c.key'", "certificate"),
        ]
    )
    func badSetting(setting: String, field: String) {
        let found = findings("a: {url: 'http://127.0.0.1', \(setting)}")
        #expect(found.hasPrefix("node-1.json5:2: webhooks.a.\(field): "))
    }

    @Test("endpoints are limited in number and name")
    func limits() {
        let endpoints = (0...16).map { "e\($0): {url: 'https://bank.example'}" }
        #expect(findings(endpoints.dropLast().joined(separator: ",")) == "good")
        #expect(findings(endpoints.joined(separator: ",")).contains("at most 16 endpoints"))
        #expect(findings("'a/b': {url: 'https://bank.example'}").contains("must be named"))
    }

    @Test("both secrets sign as the standardwebhooks package does")
    func signing() throws {
        let signer = try #require(try secrets("'\(first)', '\(second)'").webhooks["crm"]?.signer)
        #expect(
            signer.signature(id: "msg_1", seconds: 1_700_000_000, body: Array(#"{"a":1}"#.utf8))
                == "v1,AMaOha7DUT/0J0JMycRuYOBSvbx3WtwLd2khXXbaVj4= "
                + "v1,uKqcym/DIyI6bA20KR6tnnVrb67on+Wu7eRLJPV/OqY="
        )
    }

    @Test("a bad secret is refused without being quoted")
    func badSecrets() {
        for list in [
            "", "'\(first.dropFirst(6))'", "'whsec_AAECAwQF'", "'\(first)!'",
            "'\(first)', '\(first)'", "'\(first)', '\(second)', '\(second)AAAA'",
        ] {
            let found = ConfigurationFixture.findings { () throws(ConfigurationError) in
                _ = try secrets(list)
            }
            #expect(found.hasPrefix("secrets.json5:2: webhooks.crm.secrets"), "\(list)")
            #expect(!found.contains("AAECAwQF"))
        }
    }

    @Test(
        "a bad header is refused without being quoted",
        arguments: [
            #"A: 'hidden\r\nB: 1'"#, "'A B': 'hidden'", "Host: 'hidden'", "'Webhook-Id': 'hidden'",
            "'Content-Length': 'hidden'", "A: 'hidden', a: 'hidden'", "A: ''", "A: 1",
            "A: 'hidden $TOKEN'",
        ]
    )
    func badHeader(header: String) {
        let found = ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try secrets("'\(first)'", headers: header)
        }
        #expect(found.hasPrefix("secrets.json5:2: webhooks.crm.headers"))
        #expect(!found.contains("hidden"))
    }

    @Test("an endpoint needs a secret")
    func missingSecret() {
        let found = ConfigurationFixture.findings { () throws(ConfigurationError) in
            let node = try configuration("app: {url: 'https://bank.example'}")
            _ = try secrets("'\(first)'").matched(with: node)
        }
        #expect(found.hasPrefix("secrets.json5: webhooks.app.secrets: is missing"))
    }

    @Test("each difference between nodes changes one fingerprint")
    func fingerprints() throws {
        func prints(_ settings: String, _ secret: String) throws -> [String: String] {
            let node = try configuration("crm: {\(settings)}")
            let keyed = try secrets("'\(secret)'").matched(with: node).fingerprints
            return node.fingerprints.merging(keyed) { $1 }
        }
        let url = "url: 'https://bank.example/?k=1'"
        let base = try prints(url, first)
        func changed(_ other: [String: String]) -> [String] {
            other.keys.filter { other[$0] != base[$0] }
        }
        #expect(changed(try prints(url, second)) == ["secrets.webhooks.crm"])
        #expect(
            changed(try prints("url: 'https://bank.example/?k=2'", first)) == ["webhooks.crm.url"]
        )
        for setting in [
            "states: ['expired']", "retry_schedule: [1]", "timeout_seconds: 1", "max_in_flight: 1",
            "certificate: 'c.pem', key: 'c.key'",
        ] {
            #expect(changed(try prints("\(url), \(setting)", first)) == ["webhooks.crm"])
        }
    }
}
