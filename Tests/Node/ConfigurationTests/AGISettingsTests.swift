@testable import TestSupport
import Configuration
import Testing

@Suite("The settings of verdict agi")
struct AGISettingsTests {
    private static let (nodes, secret) = (
        "nodes: ['https://us.example']", "secret: 'hidden-secret-0001'"
    )

    private func read(_ members: String) throws(ConfigurationError) -> AGISettings {
        try AGISettings(
            reading: ConfigurationFile(path: "etc/agi.json5", bytes: Array("{\(members)}".utf8))
        )
    }

    @Test("the speech command must be stated, and the CA is beside the file")
    func settings() throws {
        let error = #expect(throws: ConfigurationError.self) {
            try read("\(Self.nodes), \(Self.secret)")
        }
        let line = try #require(error?.description.firstMatch(of: /speech: is missing.* Add: (.*)/))
            .1
        let usual = try read("\(Self.nodes), \(Self.secret), \(line)")
        #expect(usual.speech == AGISettings.espeak && usual.authority == nil)
        let own = try read(
            "\(Self.nodes), \(Self.secret), ca: 'ca.pem', speech: ['say', '{voice}']"
        )
        #expect(own.speech == ["say", "{voice}"] && own.authority == "etc/ca.pem")
    }

    @Test(
        "a bad setting is named, and no secret is quoted",
        arguments: [
            (secret, "nodes"), ("nodes: [], \(secret)", "nodes"),
            ("nodes: ['http://us.example'], \(secret)", "nodes[0]"),
            ("nodes: ['https://a:hidden@us.example'], \(secret)", "nodes[0]"),
            (nodes, "secret"), ("\(nodes), secret: 'hidden'", "secret"),
            ("\(nodes), secret: '<SECRET>'", "secret"),
            ("\(nodes), \(secret), speech: []", "speech"),
            ("\(nodes), \(secret), speech: 'espeak-ng --stdin'", "speech"),
            ("\(nodes), \(secret), tokens: {ingest: 'hidden'}", "tokens"),
        ]
    )
    func badSetting(members: String, field: String) {
        let found = ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try read(members.contains("speech") ? members : "\(members), speech: ['say']")
        }
        #expect(
            found.contains(": \(field): ") && !found.contains("\n") && !found.contains("hidden")
        )
    }
}
