import HTTP

extension JSONNode {
    /// The list that a JSON call document consists of.
    static func list(_ body: [UInt8]) throws(DocumentError) -> [JSONNode] {
        guard case .array(let entries)? = try? JSONParser.parse(body, as: .json).value else {
            throw DocumentError("the document is not a JSON list")
        }
        return entries.map(\.value)
    }

    /// An object's member, or `null`.
    subscript(member: String) -> JSONNode {
        guard case .object(let entries) = self else { return .null }
        return entries.first { $0.name == member }?.value ?? .null
    }

    var items: [JSONNode] {
        if case .array(let entries) = self { entries.map(\.value) } else { [] }
    }
    var text: String? { if case .string(let text) = self { text } else { nil } }
    var number: Int? { if case .integer(let number) = self { Int(exactly: number) } else { nil } }
    var isTrue: Bool { if case .bool(true) = self { true } else { false } }
}

extension JSONText {
    static func bytes(ofObject members: (inout JSONText) -> Void) -> [UInt8] {
        var json = JSONText()
        json.beginObject()
        members(&json)
        json.endObject()
        return json.bytes
    }

    mutating func nested(_ name: String, members: (inout JSONText) -> Void) {
        key(name)
        beginObject()
        members(&self)
        endObject()
    }
}
