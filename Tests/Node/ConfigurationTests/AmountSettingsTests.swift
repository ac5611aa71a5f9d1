@testable import TestSupport
import Configuration
import ConfigurationIO
import Testing

@Suite("a flow's settings for amounts")
struct AmountSettingsTests {
    private func findings(_ settings: String) throws -> String {
        var lines = ConfigurationFixture.lines
        lines[21] = "pay: { kind: 'code', full_prompt: false, \(settings) },"
        let read = try ConfigurationFixture.read(lines)
        return try (read.warnings(with: SecretsFixture.read()) + read.flows.flatMap(\.notes)).filter
        { $0.contains("flows.pay") }.joined()
    }

    @Test(
        "a currency beside an amount is named",
        arguments: [
            "${amount}": true, "{amount} euros.": true, "EUR {amount}": true,
            "Pay all {amount} to": false,
        ]
    )
    func currency(prompt: String, isNamed: Bool) throws {
        let found = try findings("prompt: '\(prompt)', decimal_mark: '.'")
        #expect(found.contains("two currencies") == isNamed)
    }

    @Test("a decimal mark needs money, and is one of two marks")
    func decimalMark() throws {
        let money = "prompt: '{sum}', variables: { sum: 'money' }"
        #expect(try findings("\(money), decimal_mark: ','").isEmpty)
        #expect(try findings("prompt: '{sum}', decimal_mark: ','").contains("has no effect"))
        for mark in ["''", "'comma'", "'.,'", "1"] {
            #expect(throws: (any Error).self) { try findings("\(money), decimal_mark: \(mark)") }
        }
    }
}
