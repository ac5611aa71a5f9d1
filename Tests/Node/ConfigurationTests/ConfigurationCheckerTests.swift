@testable import TestSupport
import Configuration
import Testing
import Verification

@Suite("Checkers in the configuration")
struct ConfigurationCheckerTests {
    private func configuration(
        _ checker: String = "url: 'https://pins.example/check'",
        flow: String
    )
        throws(ConfigurationError) -> NodeConfiguration
    {
        var lines = ConfigurationFixture.lines.map {
            $0.replacing("flows: {", with: "flows: { pin: {\(flow)},")
        }
        lines.insert("checkers: {bank: {\(checker)}}, subjects: {max_failures: 5},", at: 1)
        return try ConfigurationFixture.read(lines)
    }

    @Test("a flow names its checker, and only a shorter minimum asks for the pound key")
    func settings() throws {
        let varying = try configuration(
            flow: "kind: 'code', checker: 'bank', digits: 8, min_digits: 4"
        )
        let flow = try #require(varying.flow(named: "pin")).definition
        #expect(
            flow.checker == "bank" && flow.minDigits == 4
                && flow.speech(.unchecked).text.contains("pound")
        )
        #expect(varying.checkers.map(\.timeout) == [.seconds(2)])
        let fixed = try configuration(flow: "kind: 'code', checker: 'bank', min_digits: 6")
        #expect(fixed.flow(named: "pin")?.definition.minDigits == nil)
        #expect(
            fixed.fingerprints["flows.pin"]
                != (try configuration(flow: "kind: 'code'")).fingerprints["flows.pin"]
        )
    }

    @Test(
        "bad settings name their cause",
        arguments: [
            ("url: 'http://pins.example/'", "kind: 'code'", "url: must use https"),
            ("url: 'https://a.example', timeout_ms: 0", "kind: 'code'", "timeout_ms"),
            ("url: 'https://a.example', max_in_flight: 1025", "kind: 'code'", "max_in_flight"),
            (
                "url: 'https://a.example'",
                "kind: 'speak', on_machine: 'continue', checker: 'bank'",
                "needs a flow of kind code"
            ),
            (
                "url: 'https://a.example'", "kind: 'code', checker: 'other'",
                "not the name of an entry"
            ),
            ("url: 'https://a.example'", "kind: 'code', min_digits: 4", "needs checker"),
            (
                "url: 'https://a.example'", "kind: 'code', checker: 'bank', min_digits: 7",
                "min_digits"
            ),
            (
                "url: 'https://a.example'", "kind: 'code', checker: 'bank'",
                "checkers.bank.secrets: is missing"
            ),
        ]
    )
    func refusals(checker: String, flow: String, finding: String) {
        let findings = ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try SecretsFixture.read(SecretsFixture.lines).matched(
                with: configuration(checker, flow: flow)
            )
        }
        #expect(findings.contains(finding), "\(findings)")
    }
}
