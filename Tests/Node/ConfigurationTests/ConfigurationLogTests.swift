@testable import TestSupport
import Configuration
import Testing

@Suite("How long the log is kept")
struct ConfigurationLogTests {
    private func state(_ sections: String) throws(ConfigurationError) -> NodeConfiguration.State {
        var lines = ConfigurationFixture.lines
        lines.insert(sections, at: 1)
        return try ConfigurationFixture.read(lines).state
    }

    @Test("unset, the log lasts as long as the details, in at most 16 segments of a quiet node")
    func unset() throws {
        #expect(try state("").logSeconds == nil && state("").segmentSeconds == 25 * 86_400)
        #expect(try state("state: {log_days: 7},").segmentSeconds == 86_400)
    }

    @Test("a script may add a section to a generated file, but no setting twice")
    func merged() throws {
        let both = try state("state: {log_days: 7}, state: {cache_mib: 1},")
        #expect(both.logSeconds == 7 * 86_400 && both.cacheBytes == 1 << 20)
        let findings = ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try state("state: {log_days: 7}, state: {log_days: 8},")
        }
        #expect(findings.contains("state.log_days: is given twice"))
    }
}
