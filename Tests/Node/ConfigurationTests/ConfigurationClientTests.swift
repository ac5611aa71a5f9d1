@testable import TestSupport
import Configuration
import Testing
import Verification

@Suite("clients in the secrets file")
struct ConfigurationClientTests {
    @Test("clients need no tokens beside them, and warn of their expiry and of unknown flows")
    func alone() throws {
        var lines = SecretsFixture.lines
        lines.replaceSubrange(
            1...5,
            with: [
                "clients: { ingest: { tokens: ['client-token-0001'], scopes: ['open', 'report'],",
                "flows: ['login', 'gone'], expires_at: '2030-01-01' } },",
            ]
        )
        let client = try #require(try SecretsFixture.read(lines).clients.first)
        #expect(client.scopes == [.open, .report] && client.flows.names == ["login", "gone"])
        func warnings(daysLeft: UInt64, flows: [String] = ["login", "gone"]) -> String {
            let now = WallTime(milliseconds: 1_893_456_000_000 - daysLeft * 86_400_000)
            return client.warnings(flows: flows, at: now).joined()
        }
        #expect(warnings(daysLeft: 15).isEmpty)
        #expect(warnings(daysLeft: 14).hasPrefix("clients.ingest.expires_at: expires soon"))
        #expect(warnings(daysLeft: 0).hasPrefix("clients.ingest.expires_at: expired at 2030-01-01"))
        #expect(
            warnings(daysLeft: 15, flows: ["login"])
                == "clients.ingest.flows: gone is not a configured flow"
        )

        lines.removeSubrange(1...2)
        #expect(throws: ConfigurationError.self) { try SecretsFixture.read(lines) }
    }

    @Test(
        "what is wrong is named",
        arguments: [
            ("a: { scopes: ['read'] }", "a.tokens: is missing"),
            ("a: { tokens: [] }", "a.scopes: is missing"),
            ("a: { tokens: [], scopes: [] }", "a.scopes: must name at least one"),
            ("a: { tokens: [], scopes: ['ingest'] }", "a.scopes[0]: must be one of open, report,"),
            (
                "a: { tokens: [], scopes: ['read'], flows: [] }",
                "a.flows: must name at least one flow"
            ),
            ("a: { tokens: [], scopes: ['read'], flows: 'login' }", "a.flows: must be a list"),
            ("a: { tokens: [], scopes: ['read'], flow: ['login'] }", "a.flow: is not a field"),
            (
                "a: { tokens: [], scopes: ['operate'], flows: ['login'] }",
                "a.flows: cannot limit the scope operate"
            ),
            ("a: { tokens: [], scopes: ['read'], expires_at: '' }", "a.expires_at: must be a time"),
            (
                "a: { tokens: [], scopes: ['read'], expires_at: '2030-02-30' }",
                "a.expires_at: must be a time"
            ),
            (
                "a: { tokens: ['read-token-000001'], scopes: ['read'] }",
                "a.tokens[0]: must not be used twice"
            ),
            ("read: { tokens: [], scopes: ['read'] }", "read: has the same name as tokens.read"),
            ("'twilio:SK1': { tokens: [], scopes: ['read'] }", "twilio:SK1: must be named with"),
        ]
    )
    func refused(entry: String, finding: String) {
        let findings = SecretsFixture.findings([6: "}, clients: { \(entry) },"])
        #expect(findings.hasPrefix("secrets.json5:6: clients.\(finding)"), "\(findings)")
    }
}
