@testable import TestSupport
import Configuration
import HTTP
import Testing

private let manyMarks = "a" + String(repeating: "\u{301}\u{316}", count: 16)
private let number = "write a number as in 1000 or 20, without separators, a unit or leading zeros"

@Suite("the text of a configuration")
struct ConfigurationSyntaxTests {
    private func lines(of text: String, _ paths: FieldPath...) throws -> [Int] {
        let map = SourceMap(of: try JSONParser.parse(Array(text.utf8), as: .json5))
        return paths.map { map.line(of: $0) }
    }

    @Test("a value is found behind comments, in either kind of quotes, and in lists of objects")
    func places() throws {
        let text = """
            // one: 1
            {
              /* two: {
                 a: 1 } */
              'two': { "a": "}{ // no comment", // b: 1
                b: [1, [2,
                    3], { c: 'it\\'s' }],
              }, $three: 0x1F,
              four:
                -.5e3
            }
            """
        let two = FieldPath.root.appending("two")
        let b = two.appending("b")
        #expect(
            try lines(
                of: text,
                .root,
                two,
                two.appending("a"),
                b,
                b.appending(0),
                b.appending(1).appending(1),
                b.appending(2).appending("c"),
                .root.appending("$three"),
                .root.appending("four")
            ) == [2, 5, 5, 6, 6, 7, 7, 8, 9]
        )
    }

    @Test("an absent field is placed where the object is that lacks it")
    func absent() throws {
        let text = "{\n\n a: {\n b: 1 } }"
        let a = FieldPath.root.appending("a")
        #expect(try lines(of: text, a.appending("x"), .root.appending("x").appending(2)) == [3, 1])
    }

    @Test(
        "text that is not JSON5 is refused with the line where it breaks",
        arguments: [
            ("{\n a: 1,\n b: }", "3: a value is expected"),
            ("{\n a: 1\n b: 2 }", "3: a comma or the end of the object is expected"),
            ("{\n a: 'x\n}", "2: a string is not closed"),
            ("{\n a: 'x\\'", "2: a string is not closed"),
            ("{\n a: [1,\n 2\n", "4: the list that begins on line 2 is not closed"),
            ("{\n a: 1,\n", "3: the object that begins on line 1 is not closed"),
            ("{ a: 1 }\n}", "2: there is more after the end of the document"),
            ("{\n /* a: 1 }\n", "3: the comment that begins on line 2 is not closed"),
            ("", "1: the document ends where a value is expected"),
            (
                "{ a: 007 }",
                "1: a value must be a number, true, false, null, or be quoted; \(number)"
            ),
            (
                "{ a: 20s }",
                "1: a value must be a number, true, false, null, or be quoted; \(number)"
            ),
            (
                "{ a: 1,000 }",
                "1: a field's name that begins with a digit must be quoted; \(number)"
            ),
            (
                "{ a.b: 1 }",
                "1: a field's name must be followed by a colon; \(JSONParser.nestingAdvice)"
            ),
            ("{ a: hello }", "1: a value must be a number, true, false, null, or be quoted"),
            ("{ a 1 }", "1: a field's name must be followed by a colon"),
            ("{\n a-b: 1 }", "2: a field's name must be followed by a colon"),
            ("{ , }", "1: a field's name is expected"),
            ("```\n{}\n```", "1: a value is expected; remove the backquotes"),
            ("{ 1a: 2 }", "1: a field's name that begins with a digit must be quoted"),
            ("{ a: “b” }", "1: a value is expected; replace the curly quotes with straight ones"),
            ("{\r # a\r}", "2: a field's name is expected; comments begin with //"),
            (
                "{ a: 1\u{200b} }",
                "1: a comma or the end of the object is expected; found the character U+200B"
            ),
            (#"{ a: ['\1'] }"#, #"1: a[0]: contains an invalid escape; write a backslash as \\"#),
            ("{ a: '\(manyMarks)' }", "1: a: has more than 30 combining marks in a row"),
            (
                "{ \(manyMarks): 1 }",
                "1: a field's name has more than 30 combining marks in a row"
            ),
            (
                "{ \(String(repeating: "a", count: 513)): 1 }",
                "1: a field's name must have at most 512 bytes"
            ),
        ]
    )
    func broken(text: String, finding: String) {
        let findings = ConfigurationFixture.findings { () throws(ConfigurationError) in
            _ = try NodeConfiguration(
                reading: ConfigurationFile(path: "x", bytes: Array(text.utf8))
            )
        }
        #expect(findings == "x:\(finding)")
    }

    @Test("a prompt continues on the next line", arguments: ["\n", "\r\n", "\r", "\u{2028}"])
    func continuation(lineEnd: String) throws {
        var lines = ConfigurationFixture.lines
        lines[18] = "prompt: 'Please \\\(lineEnd)enter',"
        let flows = try ConfigurationFixture.read(lines).flows
        #expect(flows.first { $0.name == "login" }?.prompt == "Please enter")
    }

    @Test("a field is given twice however its name is spelt")
    func escapedDuplicate() {
        #expect(
            ConfigurationFixture.findings([3: #"node: 1, n\u006fde: 2,"#])
                == "node-1.json5:3: node: is given twice; first on line 3"
        )
    }

    @Test("a finding shows control characters as escapes")
    func controls() {
        let findings = ConfigurationFixture.findings([2: #"cluster: 'a\x1b[2J\nb',"#])
        #expect(findings.hasSuffix(#"is "a\u001b[2J\nb""#))
    }

    @Test("a fault in a secrets file does not name a field that may be a secret")
    func secretName() {
        let findings = SecretsFixture.findings([4: #"'read-token-000001': '\1',"#])
        #expect(findings.contains("4: tokens.<redacted>: contains an invalid escape"))
    }

    @Test("nesting without end is refused rather than followed")
    func nesting() {
        let text = String(repeating: "[", count: 100_000)
        #expect(throws: JSONSyntaxError.self) { try JSONParser.parse(Array(text.utf8), as: .json5) }
    }

    @Test("bytes that are not text, and a document that is not an object, are refused")
    func notText() {
        for (bytes, finding) in [
            ([0x7b, 0xff, 0x7d], "x:1: a field's name is expected; the text is not UTF-8"),
            (Array("{\na: 'Jos".utf8) + [0xe9, 0x27, 0x7d], "x:2: a: is not UTF-8"),
            (Array("[1]".utf8), "x:1: must be an object, is a list"),
        ] as [([UInt8], String)] {
            let findings = ConfigurationFixture.findings { () throws(ConfigurationError) in
                _ = try NodeConfiguration(reading: ConfigurationFile(path: "x", bytes: bytes))
            }
            #expect(findings.hasPrefix(finding))
        }
    }

    @Test("no cut of a good file crashes its reader or is taken for good")
    func cuts() {
        let bytes = Array(ConfigurationFixture.lines.joined(separator: "\n").utf8)
        for count in 0..<bytes.count {
            let file = ConfigurationFile(path: "x", bytes: Array(bytes[..<count]))
            #expect(throws: ConfigurationError.self) { try NodeConfiguration(reading: file) }
        }
    }

    @Test("no changed byte of a good file crashes its reader")
    func changedBytes() {
        let bytes = Array(ConfigurationFixture.lines.joined(separator: "\n").utf8)
        var refused = 0
        for (place, byte) in bytes.enumerated() {
            for other in Array("{]'\\*".utf8) where other != byte {
                var changed = bytes
                changed[place] = other
                let file = ConfigurationFile(path: "x", bytes: changed)
                do throws(ConfigurationError) {
                    _ = try NodeConfiguration(reading: file)
                } catch {
                    refused += 1
                    #expect(!error.findings.isEmpty)
                }
            }
        }
        #expect(refused > bytes.count)
    }
}
