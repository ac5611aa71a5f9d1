@testable import TestSupport
import Testing

@Suite("configuration: placeholders and peer names")
struct ConfigurationPlaceholderTests {
    @Test(
        "an unexpanded placeholder is refused in every path and address",
        arguments: [
            (5, "data: '${STATE_DIRECTORY}',"), (5, "data: '/srv/node-${N}',"),
            (5, "data: '$HOME/data',"), (5, "data: '/srv/$(POD)/data',"), (5, "data: '~/data',"),
            (5, "data: '%S/verdict',"), (6, "secrets: '/etc/{{ name }}.json5',"),
            (8, "public: ['https://a.example/${STAGE}'],"),
            (25, "tls: { certificate: '%d/node.pem', key: 'k' },"),
            (25, "webhooks: { a: { url: 'https://a.example/in?key=$HOOK_KEY' } },"),
            (20, "targets: { verified: 'https://bank.example/ivr/$STAGE' },"),
        ]
    )
    func refused(line: Int, text: String) {
        let findings = ConfigurationFixture.findings([line: text])
        #expect(
            findings.contains("unexpanded placeholder") && !findings.contains("\n"),
            "\(findings)"
        )
    }

    @Test(
        "dollar and percent signs by themselves are no placeholders",
        arguments: [
            (5, "data: '/srv/a$b/100%/~old',"),
            (25, "webhooks: { a: { url: 'https://a.example/$batch/%C3%A4?key=x$AB' } },"),
        ]
    )
    func accepted(line: Int, text: String) {
        #expect(ConfigurationFixture.findings([line: text]) == "good")
    }

    @Test(
        "peer names are exact and distinct, and a client certificate has a key",
        arguments: [
            ("names: { a: 'a.example' }", "must be a node number"),
            ("names: { '1': '*.example' }", "without a wildcard"),
            ("names: { '1': [] }", "must have a name"),
            ("names: { '1': 'a.example', '2': ['A.example.'] }", "must differ between nodes"),
            ("client_certificate: 'c'", "client_key: is missing"),
        ]
    )
    func peerNames(setting: String, finding: String) {
        let text = "peer_tls: { ca: 'a', certificate: 'c', key: 'k', \(setting) },"
        #expect(
            ConfigurationFixture.findings([9: "peer: '0.0.0.0:9101', \(text)"]).contains(finding)
        )
    }
}
