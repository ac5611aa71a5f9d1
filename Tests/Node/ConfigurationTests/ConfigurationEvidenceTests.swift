@testable import TestSupport
import Testing

@Suite("evidence keys in the secrets file")
struct ConfigurationEvidenceTests {
    private static func key(_ number: Int) -> String {
        "'\(String(repeating: "ab", count: 31))\(number + 10)'"
    }

    private func findings(_ section: String) -> String {
        SecretsFixture.findings([1: "{ evidence: {\(section)},"])
    }

    @Test("the section is optional, and each list may hold several keys")
    func good() {
        let keys = (0..<4).map(Self.key)
        let nodes = "node_keys: {'1': [\(keys[1]), \(keys[2])], '2': [\(keys[3])]}"
        #expect(findings("") == "good")
        #expect(findings("cluster_keys: [\(keys[0])], \(nodes)") == "good")
    }

    @Test(
        "a mistake is named without quoting a key",
        arguments: [
            ("cluster_keys: ['abababab']", "must be 32 bytes"),
            ("cluster_keys: [\(key(0))], node_keys: {'1': [\(key(0))]}", "must not be used twice"),
            ("cluster_keys: ['\(SecretsFixture.key)']", "must not be used twice"),
            ("node_keys: {'01': [\(key(0))]}", "must be named by a node's number"),
            ("node_keys: {'0': [\(key(0))]}", "must be named by a node's number"),
            ("cluster_keys: [\((0...16).map(key).joined(separator: ","))]", "at most 16 keys"),
            ("cluster_key: [\(key(0))]", "cluster_key"),
        ]
    )
    func mistakes(section: String, expected: String) {
        let found = findings(section)
        #expect(found.contains(expected) && !found.contains("abababab"), "\(found)")
    }
}
