@testable import TestSupport
import Configuration
import Testing

@Suite("a file must state what has no safe default")
struct RequiredSettingsTests {
    private static let checkers = "checkers: { bank: { url: 'https://bank.example/check' } },"

    private static func findings(_ flow: String, subjects: String = "") -> String {
        ConfigurationFixture.findings([
            22: "f: { \(flow) },", 25: "subjects: { \(subjects) }, \(checkers)",
        ])
    }

    /// The lines that the findings ask for in one object.
    private static func lines(for object: String, in findings: String) -> String {
        findings.matches(of: /: ([\w.]*?)\.?\w+: is missing: .*\. Add: (.*)/)
            .filter { $0.1 == object }.map(\.2).joined(separator: " ")
    }

    @Test(
        "one run names every missing line, and pasting them is enough",
        arguments: [
            ("kind: 'code', prompt: 'Order {order}.'", "full_prompt: false,"),
            ("kind: 'code', languages: { de: { prompt: '{order}' } }", "full_prompt: false,"),
            ("kind: 'code', prompt: 'Pay {amount}.'", #"decimal_mark: ".", full_prompt: false,"#),
            ("kind: 'confirm', prompt: 'Pay {amount}.'", #"decimal_mark: ".","#),
            ("kind: 'confirm', languages: { de: { prompt: '{amount}' } }", #"decimal_mark: ".","#),
            (
                "kind: 'confirm', prompt: '{sum}', variables: { sum: 'money' }",
                #"decimal_mark: ".","#
            ),
            (
                "kind: 'approve', drawn_digits: 3, prompt: '{amount}', entry_prompt: '{drawn_digits}'",
                #"decimal_mark: ".","#
            ),
            ("kind: 'code', checker: 'bank'", "max_failures: 5,"),
            ("kind: 'code', checker: 'bank', lock_seconds: 900", "max_failures: 5, max_locks: 4,"),
            ("kind: 'code', checker: 'bank', lock_seconds: 9, max_locks: 10", "max_failures: 2,"),
            ("kind: 'code', checker: 'bank', max_failures: 3, lock_seconds: 9", "max_locks: 6,"),
            ("kind: 'code', max_failures: 5", "require_subject: true,"),
            (
                "kind: 'code', max_failures: 5, lock_seconds: 900",
                "max_locks: 20, require_subject: true,"
            ),
        ]
    )
    func missing(flow: String, expected: String) {
        let lines = Self.lines(for: "flows.f", in: Self.findings(flow))
        #expect(lines == expected)
        #expect(Self.findings("\(lines) \(flow)") == "good")
    }

    @Test(
        "a flow that states its choice, or runs no such risk, needs nothing",
        arguments: [
            "kind: 'code'", "kind: 'confirm', max_attempts: { count: 5, seconds: 600 }",
            "kind: 'approve', on_machine: 'continue'", "kind: 'speak', drawn_digits: 3",
            "kind: 'approve', on_machine: 'hangup'",
            "kind: 'code', full_prompt: true, prompt: '{amount}', variables: { amount: 'text' }",
            "kind: 'code', full_prompt: false, prompt: 'Order {order}.'",
            "kind: 'code', prompt: 'Your code?', verified_prompt: 'Sent {order}.'",
            "kind: 'code', prompt: '{agent_key}', agent_key: '*', agent_url: 'https://bank.example/ivr/a'",
            "kind: 'confirm', prompt: 'Order {order}.'",
            "kind: 'code', checker: 'bank', max_failures: 5, lock_seconds: 0",
            "kind: 'code', checker: 'bank', max_failures: 5, lock_seconds: 900, max_locks: 0",
            "kind: 'code', max_failures: 5, require_subject: false",
            "kind: 'code', max_failures: 0",
        ]
    )
    func stated(flow: String) {
        #expect(Self.findings(flow) == "good")
    }

    @Test(
        "a flow with one key is advised to draw digits, and gets no line to paste",
        arguments: ["approve", "speak"]
    )
    func mailboxes(kind: String) {
        let found = Self.findings("kind: '\(kind)'")
        #expect(found.contains("flows.f.drawn_digits: is missing") && !found.contains("Add:"))
        #expect(found.contains("drawn_digits: 3, and speak {drawn_digits} in your own prompt"))
        #expect(!found.contains("hangup"))
        let prompts = "prompt: 'You need {drawn_digits}.', entry_prompt: 'Enter {drawn_digits}.'"
        #expect(Self.findings("kind: '\(kind)', drawn_digits: 3, \(prompts)") == "good")
    }

    @Test("a code flow that speaks a variable is advised to speak its whole prompt")
    func interruptions() {
        let found = Self.findings("kind: 'code', prompt: 'Order {order}.'")
        #expect(found.contains("without hearing {order}. The recommended value is true"))
    }

    @Test("the limits in subjects count as stated, and need a ceiling too")
    func subjects() {
        let pin = "kind: 'code', checker: 'bank'"
        #expect(Self.findings(pin, subjects: "max_failures: 10") == "good")
        let timed = "max_failures: 10, lock_seconds: 60"
        #expect(Self.findings(pin, subjects: "\(timed), max_locks: 0") == "good")
        let found = Self.findings(pin, subjects: timed)
        #expect(Self.lines(for: "subjects", in: found) == "max_locks: 2,")
        #expect(Self.lines(for: "flows.f", in: found) == "max_locks: 2,")
        let codes = Self.findings("kind: 'code'", subjects: timed)
        #expect(Self.lines(for: "subjects", in: codes) == "max_locks: 10,")

        let inherited = Self.findings(
            "kind: 'code', max_failures: 50, require_subject: true",
            subjects: "max_failures: 0, lock_seconds: 60"
        )
        #expect(Self.lines(for: "flows.f", in: inherited) == "max_locks: 2,")
    }

    @Test(
        "a payment must be in the request in every language",
        arguments: [
            ("prompt: '{amount}', languages: { de: { prompt: 'Zahlen?' } }", "languages.de.prompt"),
            ("prompt: '{payee}', languages: { de: { prompt: 'Zahlen?' } }", "languages.de.prompt"),
            ("prompt: 'Pay?', languages: { de: { prompt: '{amount}' } }", "prompt"),
            ("prompt: 'Pay?', verified_prompt: 'Paid {amount}.'", "prompt"),
        ]
    )
    func unspokenPayment(prompts: String, field: String) {
        for kind in ["code", "approve"] {
            let flow = "kind: '\(kind)', on_machine: 'hangup', decimal_mark: '.', \(prompts)"
            #expect(Self.findings(flow).contains("flows.f.\(field): must contain {"))
        }
        #expect(Self.findings("kind: 'confirm', decimal_mark: '.', \(prompts)") == "good")
        let order = prompts.replacing(/amount|payee/, with: "order")
        #expect(Self.findings("kind: 'code', full_prompt: false, \(order)") == "good")
    }

    @Test("plaintext beyond loopback must be stated")
    func plaintext() {
        let open = [7: "http: '0.0.0.0:8101',", 9: "peer: '[::]:9101',"]
        let lines = Self.lines(for: "", in: ConfigurationFixture.findings(open))
        #expect(lines == "tls: false, peer_tls: false,")
        #expect(ConfigurationFixture.findings(open.merging([25: lines]) { $1 }) == "good")
        #expect(ConfigurationFixture.findings([9: "peer: '[::1]:9101',"]) == "good")
        #expect(
            ConfigurationFixture.findings([25: "tls: true,"]).contains("tls: must be an object")
        )
        for mode in ["accept", "dial", "require"] {
            let section = "peer_tls: { mode: '\(mode)', ca: 'a', certificate: 'b', key: 'c' },"
            #expect(
                ConfigurationFixture.findings([9: "peer: '0.0.0.0:9101', \(section)"]) == "good"
            )
        }
    }

    @Test(
        "only the word automatic lets empty nodes found a cluster",
        arguments: ["": true, "bootstrap: 'manual',": true, "bootstrap: 'automatic',": false]
    )
    func bootstrap(line: String, isManual: Bool) throws {
        var lines = ConfigurationFixture.lines
        lines[24] = line
        let configuration = try ConfigurationFixture.read(lines)
        #expect(configuration.isBootstrapManual == isManual)
        // An unedited file must agree with the same file on the previous release.
        #expect((configuration.fingerprints["bootstrap"] == nil) == line.isEmpty)
    }
}
