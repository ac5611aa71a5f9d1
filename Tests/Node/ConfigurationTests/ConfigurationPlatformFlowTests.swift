@testable import TestSupport
import Configuration
import Testing

@Suite("flows of platforms in the secrets file")
struct ConfigurationPlatformFlowTests {
    private func read(_ providers: String) throws -> Secrets {
        try SecretsFixture.read([
            "{ tokens: { read: ['read-token-000001'] }, digest_key: '\(SecretsFixture.key)',",
            "providers: { \(providers) } }",
        ])
    }

    @Test("an unknown flow and an empty list of accounts get a warning")
    func warnings() throws {
        let twilio = "twilio: { secrets: ['twilio-secret-0001'], flows: ['login'],"
        #expect(try read("\(twilio) accounts: ['AC1'] }").providerWarnings(flows: ["login"]) == [])
        let found = try read("\(twilio) accounts: [] }").providerWarnings(flows: [])
        #expect(
            found.count == 2 && found[0] == "providers.twilio.flows: login is not a configured flow"
        )
        #expect(
            found.last?.hasPrefix("providers.twilio.accounts: is empty, so it admits every account")
                == true
        )
    }

    @Test(
        "a list that would be ambiguous is refused",
        arguments: [
            ("vxml: { flows: [] }", "providers.vxml.flows: must name at least one flow"),
            ("vxml: { flows: 'login' }", "providers.vxml.flows: must be a list"),
            (
                "bandwidth: { accounts: [{ username: 'a', passwords: ['bandwidth-secret-1'] }, "
                    + "{ username: 'a', passwords: ['bandwidth-secret-2'], flows: ['login'] }] }",
                "accounts[1].flows: must be the same in every entry of this account"
            ),
            (
                "twilio: { account_tokens: [{ account: 'AC1', secrets: ['twilio-secret-0001'] }, "
                    + "{ account: 'AC1', secrets: ['twilio-secret-0002'], flows: ['login'] }] }",
                "account_tokens[1].flows: must be the same in every entry of this account"
            ),
        ]
    )
    func refusals(providers: String, finding: String) {
        let error = #expect(throws: ConfigurationError.self) { try read(providers) }
        #expect(error?.description.contains(finding) == true)
    }
}
