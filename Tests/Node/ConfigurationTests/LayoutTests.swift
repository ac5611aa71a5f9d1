@testable import TestSupport
import Configuration
import ConfigurationIO
import Testing

@Suite("warnings about a cluster's layout")
struct LayoutTests {
    private func warnings(_ changes: [String: String]) throws -> String {
        let lines = ConfigurationFixture.lines.map {
            changes.reduce($0) { $0.replacing($1.key, with: $1.value) }
        }
        return try ConfigurationFixture.read(lines).warnings(with: SecretsFixture.read())
            .filter { $0.contains(/region|origin|calls for/) }.joined(separator: "\n")
    }

    @Test(
        "a region with half of the voters is named, unless it is the only one",
        arguments: ["abc": "", "aaa": "", "aabbc": "", "aab": "a", "aabb": "ab", "abbc": "b"]
    )
    func regions(voters: String, critical: String) {
        let warnings = RegionLayout(voters: voters.map(String.init)).warnings
        #expect(warnings.map { $0.split(separator: " ")[4] }.joined() == critical)
    }

    @Test("a file with such a region loads, with a warning")
    func file() throws {
        #expect(try warnings([:]).isEmpty)
        #expect(try warnings(["eu-west": "us-east"]).contains("region us-east would stop"))
    }

    @Test(
        "a private origin beside a public one is named wherever a dial would use it",
        arguments: [
            "http://c.example:8101", "https://192.168.1.1", "https://[fd00::1]",
            "https://n1.internal",
        ]
    )
    func origins(private origin: String) throws {
        let (outer, inner) = ("'https://verdict.example'", "'\(origin)'")
        let peer = ["{ node: 2,": "{ node: 2, public: \(inner),"]
        #expect(try warnings([outer: "[\(inner), \(outer)]"]).contains("first origin, \(origin)"))
        #expect(try warnings(peer).contains("calls for node 2 go to \(origin)"))
        #expect(try warnings([outer: "[\(outer), \(inner)]"]).isEmpty)
        #expect(try warnings(peer.merging([outer: inner]) { $1 }).isEmpty)
    }
}
