@testable import TestSupport
import Configuration
import ConfigurationIO
import Testing

@Suite("OAuth settings and useless carriers")
struct ConfigurationCarrierTests {
    private func configuration(_ provider: String, _ more: String) throws(ConfigurationError)
        -> NodeConfiguration
    {
        var lines = ConfigurationFixture.lines
        lines[0] += "dialing: {allowed_prefixes: ['+1', '+4930'], blocked_prefixes: ['+1876'], "
        lines[0] +=
            "carriers: [{name: 'main', provider: '\(provider)', from: '+15005550001', \(more)}]},"
        return try ConfigurationFixture.read(lines)
    }

    @Test(
        "the token endpoint follows api, unless it is set",
        arguments: [
            ("", "https://api.bandwidth.com/api/v1/oauth2/token"),
            ("api: 'http://127.0.0.1:8'", "http://127.0.0.1:8/api/v1/oauth2/token"),
            (
                "api: 'http://127.0.0.1:8', token_url: 'https://id.example/t?a'",
                "https://id.example/t?a"
            ),
        ]
    )
    func tokenURL(setting: String, expected: String) throws {
        let url = try #require(
            try configuration("bandwidth", setting).dialing?.carriers[0].tokenURL
        )
        #expect("\(url.origin)\(url.target)" == expected)
    }

    @Test(
        "a bad token endpoint is named and not quoted",
        arguments: [
            "", "http://id.example/t", "https://a:hidden@id.example/t", "https://id.example/a b",
        ]
    )
    func badTokenURL(url: String) {
        let found = ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try configuration("bandwidth", "token_url: '\(url)'")
        }
        #expect(found.contains("token_url: must be") && !found.contains("hidden"))
    }

    @Test("a token may have 8 KB, and a client needs its ID and its secret")
    func credentials() {
        func findings(_ entry: String) -> String {
            SecretsFixture.findings([1: "{carriers: {main: {\(entry)}},"])
        }
        let token = String(repeating: "a", count: 8192)
        #expect(findings("token: '\(token)'") == "good")
        #expect(findings("token: 'a\(token)'").contains("token: must have 1…8192"))
        #expect(findings("client_id: 'a'").contains("client_secret: is missing"))
        #expect(findings("client_secret: 'a'").contains("client_id: is missing"))
    }

    @Test("a carrier that would never place a call gets a warning")
    func warnings() throws {
        func warnings(_ prefix: String, account: String = "AC" + String(repeating: "f", count: 32))
            throws -> String
        {
            var lines = SecretsFixture.lines
            lines[0] += "carriers: {main: {account: '\(account)', password: 'p'}},"
            return try configuration("twilio", "prefixes: ['\(prefix)']").warnings(
                with: SecretsFixture.read(lines)
            ).filter { $0.contains("carriers") }.joined()
        }
        for prefix in ["+1", "+1202", "+49"] { #expect(try warnings(prefix) == "") }
        for prefix in ["+33", "+4940", "+18765"] {
            #expect(try warnings(prefix).contains("carriers[0].prefixes: match no"))
        }
        #expect(try warnings("+1", account: "ACCOUNT_SID").contains("main.account: is not"))
    }
}
