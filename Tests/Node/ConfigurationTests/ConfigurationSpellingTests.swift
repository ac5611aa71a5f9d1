@testable import TestSupport
import Configuration
import ConfigurationIO
import HTTP
import Testing

@Suite("Settings in another spelling")
struct ConfigurationSpellingTests {
    private func read(_ line: String, at place: Int) throws -> (NodeConfiguration, warnings: String)
    {
        var lines = ConfigurationFixture.lines
        lines.insert(line, at: place)
        let configuration = try ConfigurationFixture.read(lines)
        let secrets = try SecretsFixture.read(SecretsFixture.lines)
        return (configuration, configuration.warnings(with: secrets).joined(separator: "\n"))
    }

    private func dialing(_ prefix: String) throws -> (DialSettings, warnings: String) {
        let list = "prefixes: ['\(prefix)']"
        let carrier = "{name: 'main', provider: 'twilio', from: '+15005550001', \(list)}"
        let (configuration, warnings) = try read(
            "dialing: {allowed_\(list), blocked_\(list), extension_\(list), carriers: [\(carrier)]},",
            at: 1
        )
        return (try #require(configuration.dialing), warnings)
    }

    /// Whether the allowed, the extensions', the carrier's and the blocked prefixes match.
    private func matches(_ prefix: String, _ number: String) throws -> [Bool] {
        var allowing = try dialing(prefix).0
        var blocking = allowing
        (allowing.blockedPrefixes, blocking.allowedPrefixes) = ([], [number])
        return [
            allowing.allows(number), allowing.allowsExtension(at: number),
            allowing.carriers[0].serves(number), !blocking.allows(number),
        ]
    }

    @Test(
        "every list of prefixes matches every spelling",
        arguments: [
            ("+52900", "+5219005550101"), ("+521900", "+529005550101"), ("+521", "+5215555550101"),
            ("+5411", "+5491123456789"), ("+5491123456789", "+541123456789"),
            ("+551198", "+551181234567"), ("+378", "+390549886377"), ("+3906", "+390612345678"),
            ("+490900", "+499001234567"), ("+11900", "+19005550101"), ("+360690", "+3690123456"),
            ("+78809", "+78091234567"), ("+3758029", "+375291234567"),
            ("+5204455", "+525555550101"),
        ]
    )
    func matching(prefix: String, number: String) throws {
        #expect(try !matches(prefix, number).contains(false))
    }

    @Test(
        "a prefix is not widened",
        arguments: [
            ("+490", "+4930123456"), ("+49003", "+4930123456"), ("+11", "+19005550101"),
            ("+521", "+529005550101"), ("+549", "+541123456789"), ("+3903", "+393123456789"),
            ("+783", "+73011234567"), ("+375801", "+375171234567"), ("+55119", "+551123456789"),
            ("+551198765", "+5511998765432"),
        ]
    )
    func notWidened(prefix: String, number: String) throws {
        #expect(try !matches(prefix, number).contains(true))
    }

    @Test("a range of Argentina's mobile phones admits no fixed line, but blocks both")
    func argentina() throws {
        #expect(try matches("+54911", "+541123456789") == [false, false, false, true])
    }

    @Test("a warning shows the right spelling of a prefix")
    func warning() throws {
        #expect(try dialing("+490900").warnings.contains("is read as +49900"))
        #expect(try dialing("+490").warnings.contains("+490 matches no number"))
        #expect(try !dialing("+3906").warnings.contains("national prefix"))
    }

    @Test(
        "a misspelled placeholder is refused with its position",
        arguments: ["{ amount }", "{empfänger}", "{{amount}}", "{amount", "}", "{a-b}", "｛amount｝"]
    )
    func braces(text: String) throws {
        let prompt = "prompt: 'Für {a} \(text)'"
        for flow in [
            "kind: 'approve', on_machine: 'continue', \(prompt)",
            "kind: 'code', full_prompt: true, \(prompt)",
            "kind: 'confirm', \(prompt)", "kind: 'code', prompt: 'Für uns \(text)'",
            "kind: 'speak', on_machine: 'continue', languages: {de: {hold_\(prompt)}}",
        ] {
            #expect(ConfigurationFixture.findings([22: "app: {\(flow)},"]).contains("position 9 "))
        }
    }

    @Test("a point that may separate thousands is refused in a setting, but not in a request")
    func thousands() throws {
        func findings(_ seconds: String) -> String {
            ConfigurationFixture.findings([
                22:
                    "app: {kind: 'code', require_subject: false, max_locks: 0, max_failures: 3, lock_seconds: \(seconds)},"
            ])
        }
        #expect(findings("1.000").contains("lock_seconds: must be a whole number"))
        #expect(findings("60.0") == findings("60") && findings("1.000e3") == findings("1000"))
        #expect(
            try JSONParser.parse(Array("60.000".utf8), as: .json).value.kind == "a whole number"
        )
    }
}
