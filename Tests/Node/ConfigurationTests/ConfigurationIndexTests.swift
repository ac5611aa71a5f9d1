@testable import TestSupport
import Configuration
import Testing

@Suite("When the index is rewritten")
struct ConfigurationIndexTests {
    private func records(_ setting: String) throws(ConfigurationError) -> Int {
        var lines = ConfigurationFixture.lines
        lines.insert("state: {\(setting)},", at: 1)
        return try ConfigurationFixture.read(lines).state.indexAfterRecords
    }

    @Test("after about a million records, or after as few as 100")
    func bounds() throws {
        #expect(try records("") == 1_048_576)
        #expect(try records("index_after_records: 100") == 100)
        let findings = ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try records("index_after_records: 99")
        }
        #expect(findings.contains("state.index_after_records: must be"), "\(findings)")
    }
}
