import HTTP
import Testing

@Suite("seeded forms and JSON are read back as they were written") struct RoundTripTests {
    @Test("any bytes survive a form, in any spelling")
    func forms() throws {
        var random = SplitMix64(seed: 1)
        func field() -> (bytes: [UInt8], text: String) {
            let bytes = (0..<Int.random(in: 0...6, using: &random)).map { _ in
                Array("&=+% a".utf8).randomElement(using: &random).flatMap {
                    Bool.random(using: &random) ? $0 : nil
                } ?? UInt8.random(in: 0...255, using: &random)
            }
            let text = bytes.map { byte in
                let escaped = PercentEncoding.encode([byte])
                guard escaped.count > 1, Bool.random(using: &random) else { return escaped }
                return byte == 0x20 ? "+" : escaped.lowercased()
            }
            return (bytes, text.joined())
        }
        for _ in 0..<1000 {
            let count = Int.random(in: 0...8, using: &random)
            let pairs = (0..<count).map { _ in (name: field(), value: field()) }
            let text = pairs.map { "\($0.name.text)=\($0.value.text)" }.joined(separator: "&")
            let form = try Form(Array(text.utf8))
            #expect((0..<form.count).map { Array(form.name($0)) } == pairs.map(\.name.bytes))
            #expect((0..<form.count).map { Array(form.value($0)) } == pairs.map(\.value.bytes))
        }
    }

    @Test("a written value is read back in both dialects, and none of its prefixes is read")
    func json() throws {
        var random = SplitMix64(seed: 2)
        for _ in 0..<300 {
            var json = JSONText()
            json.beginArray()
            writeRandom(depth: 4, into: &json, &random)
            json.endArray()
            let bytes = json.bytes
            for dialect in [JSONParser.Dialect.json, .json5] {
                var again = JSONText()
                write(try JSONParser.parse(bytes, as: dialect).value, into: &again)
                #expect(again.bytes == bytes)
                let prefix = Array(bytes.prefix(Int.random(in: bytes.indices, using: &random)))
                #expect(throws: JSONSyntaxError.self) { try JSONParser.parse(prefix, as: dialect) }
            }
        }
    }

    private func writeRandom(depth: Int, into json: inout JSONText, _ random: inout SplitMix64) {
        let alphabet = Array("\"\\/\0\n\u{1f}\u{7f}{[,: ué€😀\u{2028}\u{ffff}")
        func text() -> String {
            let count = Int.random(in: 0...5, using: &random)
            return String((0..<count).compactMap { _ in alphabet.randomElement(using: &random) })
        }
        let kind = Int.random(in: 0..<(depth == 0 ? 4 : 8), using: &random)
        switch kind {
        case 0: json.null()
        case 1: json.bool(Bool.random(using: &random))
        case 2: json.integer(Int64.random(in: .min ... .max, using: &random))
        case 3: json.string(text())
        default:
            if kind < 6 { json.beginArray() } else { json.beginObject() }
            for _ in 0..<Int.random(in: 0...4, using: &random) {
                if kind >= 6 { json.key(text()) }
                writeRandom(depth: depth - 1, into: &json, &random)
            }
            if kind < 6 { json.endArray() } else { json.endObject() }
        }
    }

    private func write(_ node: JSONNode, into json: inout JSONText) {
        switch node {
        case .null: json.null()
        case .fraction, .outOfRange: json.string(node.kind)
        case .bool(let value): json.bool(value)
        case .integer(let value): json.integer(value)
        case .string(let text): json.string(text)
        case .array(let items):
            json.beginArray()
            for item in items { write(item.value, into: &json) }
            json.endArray()
        case .object(let members):
            json.beginObject()
            for member in members {
                json.key(member.name)
                write(member.value, into: &json)
            }
            json.endObject()
        }
    }
}
