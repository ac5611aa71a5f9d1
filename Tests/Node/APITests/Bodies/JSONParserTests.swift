import HTTP
import FoundationEssentials
import Testing

@Suite("JSON and JSON5")
struct JSONParserTests {
    /// A value without blanks, quotes and escapes; `nil` if the text is refused.
    private func read(_ bytes: some Sequence<UInt8>, _ dialect: JSONParser.Dialect) -> String? {
        (try? JSONParser.parse(Array(bytes), as: dialect)).map { shown($0.value) }
    }

    private func shown(_ node: JSONNode) -> String {
        switch node {
        case .bool(let value): "\(value)"
        case .integer(let value): "\(value)"
        case .string(let text): text
        case .array(let items): "[\(items.map { shown($0.value) }.joined(separator: ","))]"
        case .object(let members):
            "{\(members.map { "\($0.name):\(shown($0.value))" }.joined(separator: ","))}"
        case .null, .fraction, .outOfRange: node.kind
        }
    }

    @Test(
        "a whole field can be cut out of a document",
        arguments: [
            ("{ a: 1, b: { c: '}' } /* , */ , d: 2 }", "{ a: 1,  d: 2 }"),
            ("{ a: { b: 1 }, 'b': [2] }", "{ a: { b: 1 }, }"),
        ]
    )
    func wholeField(text: String, rest: String) throws {
        var bytes = Array(text.utf8)
        let range = try JSONParser.range(of: ["b"], in: bytes, wholeField: true)
        bytes.removeSubrange(try #require(range))
        #expect(bytes == Array(rest.utf8))
    }

    @Test(
        "both read JSON",
        arguments: [
            (#" {"a": [true, false, null, {}], "": []} "#, "{a:[true,false,null,{}],:[]}"),
            (#""\"\\\/\b\f\n\r\t\u0000\u00E9\ud83d\ude00é""#, "\"\\/\u{8}\u{c}\n\r\t\0é😀é"),
            ("[0, -0, -7, 60.0, 6e1, 600E-1, 0.6e+2, 0e99]", "[0,0,-7,60,60,60,60,0]"),
            ("1.8446744073709551615e19", "18446744073709551615"),
            ("60.5", "a number with a fraction"),
            ("1e99999999999999999999", "a number out of range"),
            (#"{"a": [1,],}"#, "{a:[1]}"),
        ]
    )
    func json(text: String, value: String) {
        #expect(read(text.utf8, .json) == value)
        #expect(read(text.utf8, .json5) == value)
    }

    @Test(
        "only JSON5 reads its additions",
        arguments: [
            (#"'\'"\v\0\x41\a\é'"#, "'\"\u{b}\0Aaé"), ("'a\\\r\nb\\\u{2029}c'", "abc"),
            ("\"a\tb\"", "a\tb"), ("[+1, 5., .5e1, 5.e1, 0xfF, -0X10]", "[1,5,5,50,255,-16]"),
            ("-Infinity", "a number out of range"), ("NaN", "a number out of range"),
            (#"{$_1: 1, größe: 2, \u0061b: 3, null: 4}"#, "{$_1:1,größe:2,ab:3,null:4}"),
            ("\u{a0}{\u{b}a\u{2003}:\u{feff}1\u{2028}}\u{c}", "{a:1}"),
            ("// a\r[1, // b\u{2028}2 /* * / */] // c", "[1,2]"),
        ]
    )
    func json5(text: String, value: String) {
        #expect(read(text.utf8, .json) == nil)
        #expect(read(text.utf8, .json5) == value)
    }

    @Test(
        "both refuse what neither has",
        arguments: [
            "", "01", "-", ".", "1e", "1e+-1", "+-1", "0x", "0x-1", "1.2.3", "-true", "True", "[,]",
            "[1,,]", "[1 2]", "[1}", #"{"a"}"#, "\"a\rb\"", #""\u12""#, #""\u+123""#, #""\01""#,
            #""\ud83d""#, #""\ude00""#, #""\ud83d\u0041""#, #""\"#, #"{\u0031: 1}"#, "{a€: 1}",
            "1 /*/", "\0", "1\0\0",
        ]
    )
    func refused(text: String) {
        #expect(read(text.utf8, .json) == nil)
        #expect(read(text.utf8, .json5) == nil)
    }

    @Test("UTF-8 is read with or without a byte order mark", arguments: ["", "\u{feff}"])
    func encodings(mark: String) throws {
        let text = mark + #"{"a":"é😀"}"#
        #expect(read(Array(text.utf8), .json) == "{a:é😀}")
        #expect(read(try #require(text.data(using: .utf16LittleEndian)), .json) == nil)
    }

    @Test("after any change of a byte, a body is read as JSONDecoder read it")
    func sameAsDecoder() {
        let good = Array(#"{"a":["é\n\u00e9\ud83d\ude00",""], "z" : []}"#.utf8)
        for place in good.indices {
            for byte in Array("{}[],:\"'\\/ \t\n\0u0d".utf8) + [0xff] {
                var bytes = good
                bytes[place] = byte
                let decoded = try? JSONDecoder().decode([String: [String]].self, from: Data(bytes))
                let expected = decoded?.map { "\($0):[\($1.joined(separator: ","))]" }
                let orders = expected.map { [$0, $0.reversed()] } ?? []
                let value = read(bytes, .json)
                #expect(
                    orders.contains { "{\($0.joined(separator: ","))}" == value }
                        || decoded == nil && value == nil,
                    "\(Fixture.text(bytes))"
                )
            }
        }
    }
}
