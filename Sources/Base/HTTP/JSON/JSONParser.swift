/// Where and why a text does not parse; it never quotes the text, which may be a secret.
package struct JSONSyntaxError: Error, Sendable {
    package var line: Int
    package var problem: String
    /// For a fault inside a string value, the way to that value; `nil` for any other.
    var steps: [FieldPath.Step]?

    package var field: FieldPath? {
        steps?.reduce(FieldPath.root) { path, step in
            switch step {
            case .field(let name): path.appending(name)
            case .index(let index): path.appending(index)
            }
        }
    }
}

/// Parses request bodies and configuration files in linear time.
///
/// `JSONDecoder` hashes names before their length can be limited, hides duplicate members, departs
/// from JSON5, and does not say where or why a text is broken.
package struct JSONParser {
    package enum Dialect: Sendable {
        /// RFC 8259, and trailing commas, which the first release accepted.
        case json
        /// JSON5 1.0.0, with limits that make its names and strings cheap to compare and hash.
        case json5
    }

    /// For a setting that is written as the manual names it.
    package static let nestingAdvice =
        "nest a name with dots, as in journal: { may_move: true } for journal.may_move"

    private var scanner: JSONScanner

    package static func parse(_ bytes: [UInt8], as dialect: Dialect) throws(JSONSyntaxError)
        -> JSONNode.Entry
    {
        var parser = JSONParser(scanner: JSONScanner(bytes, dialect))
        try parser.scanner.skipBlank()
        let line = parser.scanner.line
        let value = try parser.value(depth: 0)
        try parser.scanner.skipBlank()
        guard parser.scanner.current == nil else {
            throw parser.scanner.unexpected("there is more after the end of the document")
        }
        return JSONNode.Entry(line: line, value: value)
    }

    /// The bytes of the value that `names` lead to in a JSON5 document; `nil` if it has none.
    ///
    /// With `wholeField`, the range also covers the field's name and its comma.
    package static func range(of names: [String], in bytes: [UInt8], wholeField: Bool = false)
        throws(JSONSyntaxError) -> Range<Int>?
    {
        var parser = JSONParser(scanner: JSONScanner(bytes, .json5))
        try parser.scanner.skipBlank()
        var fieldStart = parser.scanner.position
        for name in names {
            guard parser.scanner.take("{") else { return nil }
            while true {
                try parser.scanner.skipBlank()
                if parser.scanner.take("}") { return nil }
                fieldStart = parser.scanner.position
                if try parser.nameAndColon() == name { break }
                _ = try parser.value(depth: 0)
                try parser.scanner.skipBlank()
                _ = parser.scanner.take(",")
            }
        }
        let start = parser.scanner.position
        _ = try parser.value(depth: 0)
        guard wholeField else { return start..<parser.scanner.position }
        try parser.scanner.skipBlank()
        _ = parser.scanner.take(",")
        return fieldStart..<parser.scanner.position
    }

    private mutating func value(depth: Int) throws(JSONSyntaxError) -> JSONNode {
        guard depth < 64 else { throw scanner.error("objects and lists are nested too deeply") }
        if scanner.take("{") { return .object(try entries(areMembers: true, depth: depth)) }
        if scanner.take("[") { return .array(try entries(areMembers: false, depth: depth)) }
        return scanner.isAtQuote ? .string(try scanner.string()) : try scanner.literal()
    }

    /// Reads the members of an object or the items of a list, and the closing bracket.
    private mutating func entries(areMembers: Bool, depth: Int) throws(JSONSyntaxError)
        -> [JSONNode.Entry]
    {
        let opening = scanner.line
        let what = areMembers ? "object" : "list"
        var entries: [JSONNode.Entry] = []
        entries.reserveCapacity(depth == 0 ? 8 : 2)
        var hasComma = true
        while true {
            try scanner.skipBlank()
            if scanner.take(areMembers ? "}" : "]") { return entries }
            guard scanner.current != nil else {
                throw scanner.error("the \(what) that begins on line \(opening) is not closed")
            }
            guard hasComma else {
                throw scanner.unexpected("a comma or the end of the \(what) is expected")
            }
            let line = scanner.line
            let name = areMembers ? try nameAndColon() : ""
            do throws(JSONSyntaxError) {
                let value = try value(depth: depth + 1)
                entries.append(JSONNode.Entry(name: name, line: line, value: value))
            } catch {
                var error = error
                error.steps?.insert(areMembers ? .field(name) : .index(entries.count), at: 0)
                throw error
            }
            try scanner.skipBlank()
            hasComma = scanner.take(",")
        }
    }

    private mutating func nameAndColon() throws(JSONSyntaxError) -> String {
        let name = try scanner.name()
        try scanner.skipBlank()
        guard scanner.take(":") else {
            let advice = scanner.current == UInt8(ascii: ".") ? "; \(Self.nestingAdvice)" : ""
            throw scanner.unexpected("a field's name must be followed by a colon\(advice)")
        }
        try scanner.skipBlank()
        return name
    }
}
