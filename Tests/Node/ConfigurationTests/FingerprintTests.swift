@testable import TestSupport
import Configuration
import Testing

@Suite("Fingerprints of settings")
struct FingerprintTests {
    private func differing(_ a: [String: String], _ b: [String: String]) -> [String] {
        Set(a.keys).union(b.keys).filter { a[$0] != b[$0] }.sorted()
    }

    @Test(
        "a change shows in its own setting, unless nodes may differ in it",
        arguments: [
            ("ivr/']", "ivr/', 'https://b.example/']", ["allowed_targets"]),
            ("ivr/']", "ivr/', 'https://bank.example/ivr/']", []),
            ("digits: 6", "digits: 7", ["flows.login"]),
            ("digits: 6", "tries: 3", []),
            ("digits: 6", "proof: true", ["flows.login"]),
            ("digits: 6", "voice: 'Polly.Joanna'", ["flows.login"]),
            ("ivr/ok", "ivr/yes", ["flows.login"]),
            ("app:", "web:", ["flows.app", "flows.web"]),
            ("ap-south", "ap-east", ["peers"]),
            ("c.example", "d.example", []),
            ("2048", "4096", ["limits.body_bytes"]),
            ("journal:", "state: { retention_days: 9 }, journal:", ["state.retention_days"]),
            ("journal:", "subjects: { max_failures: 100, lock_seconds: 0 }, journal:", []),
            ("journal:", "subjects: { max_failures: 0 }, journal:", ["subjects.max_failures"]),
            (
                "journal:", "subjects: { lock_seconds: 60, max_locks: 0 }, journal:",
                ["subjects.lock_seconds"]
            ),
            ("segment_mib: 16", "segment_mib: 32", []),
            ("verdict.example", "eu.verdict.example", []),
        ]
    )
    func configuration(old: String, new: String, settings: [String]) throws {
        let lines = ConfigurationFixture.lines.map { $0.replacing(old, with: new) }
        try #require(lines != ConfigurationFixture.lines)
        let changed = try ConfigurationFixture.read(lines).fingerprints
        #expect(differing(try ConfigurationFixture.read().fingerprints, changed) == settings)
    }

    @Test(
        "a changed secret shows, but not its order or spelling",
        arguments: [
            ("read-token-000001", "read-token-000002", ["secrets.tokens.read"]),
            ("0001', 'ingest-token-0002", "0002', 'ingest-token-0001", []),
            ("twilio-secret-0001", "twilio-secret-0002", ["secrets.providers.twilio"]),
            ("SK-1", "SK-2", ["secrets.providers.twilio"]),
            ("accounts:", "account_tokens: [], accounts:", []),
            (SecretsFixture.key, "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=", []),
            (
                "providers:", "signing_keys: ['\(String(repeating: "ab", count: 32))'], providers:",
                ["secrets.signing_keys"]
            ),
        ]
    )
    func secrets(old: String, new: String, settings: [String]) throws {
        let lines = SecretsFixture.lines.map { $0.replacing(old, with: new) }
        try #require(lines != SecretsFixture.lines)
        let changed = try SecretsFixture.read(lines).fingerprints
        #expect(differing(try SecretsFixture.read().fingerprints, changed) == settings)
    }

    @Test("no fingerprint of a secret can be computed without digest_key")
    func keyed() throws {
        let usual = try SecretsFixture.read().fingerprints
        let other = try SecretsFixture.read(
            SecretsFixture.lines.map { $0.replacing("1e1f", with: "1e1e") }
        )
        #expect(differing(usual, other.fingerprints) == usual.keys.sorted())
    }
}
