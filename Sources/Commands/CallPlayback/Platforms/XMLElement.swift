import Text

/// An element of the XML that Verdict writes: no comments, CDATA sections or DTDs.
struct XMLElement {
    var name = ""
    var children: [XMLElement] = []
    /// The character data of the element and its descendants.
    var text = ""
    private var attributes: [String: String] = [:]

    subscript(attribute: String) -> String? { attributes[attribute] }

    func number(_ attribute: String) -> Int? { attributes[attribute].flatMap { Int($0) } }
    func all(_ names: String...) -> [XMLElement] { children.filter { names.contains($0.name) } }
    func first(_ name: String) -> XMLElement? { children.first { $0.name == name } }

    var unsupported: DocumentError { DocumentError("<\(name)> is not supported here") }

    static func parse(_ bytes: [UInt8], root: String) throws(DocumentError) -> XMLElement {
        var reader = Reader(rest: bytes[...])
        if reader.take("<?") {
            _ = reader.read(until: ">")
            try reader.expect(">")
        }
        reader.skipBlank()
        let element = try reader.element(depth: 0)
        reader.skipBlank()
        guard element.name == root, reader.rest.isEmpty else {
            throw DocumentError("the XML document is not one <\(root)>")
        }
        return element
    }

    private struct Reader {
        var rest: ArraySlice<UInt8>

        private static let entities = ["amp": "&", "lt": "<", "gt": ">", "quot": "\"", "apos": "'"]

        mutating func take(_ text: String) -> Bool {
            guard rest.starts(with: text.utf8) else { return false }
            rest = rest.dropFirst(text.utf8.count)
            return true
        }

        mutating func expect(_ text: String) throws(DocumentError) {
            guard take(text) else { throw DocumentError("malformed XML: \(text) is expected") }
        }

        mutating func skipBlank() { rest = rest.drop { $0 <= UInt8(ascii: " ") } }

        mutating func read(until stops: String) -> String {
            let bytes = rest.prefix { !stops.utf8.contains($0) }
            rest = rest.dropFirst(bytes.count)
            return String(bounded: bytes)
        }

        mutating func element(depth: Int) throws(DocumentError) -> XMLElement {
            guard depth < 32 else { throw DocumentError("the XML is nested too deeply") }
            try expect("<")
            var element = XMLElement()
            element.name = read(until: " \t\r\n/>")
            while true {
                skipBlank()
                if take("/>") { return element }
                if take(">") { break }
                let name = read(until: "=>")
                try expect("=")
                let quote = rest.first == UInt8(ascii: "'") ? "'" : "\""
                try expect(quote)
                element.attributes[name] = try text(until: quote + "<")
                try expect(quote)
            }
            while true {
                element.text += try text(until: "<")
                if take("</\(element.name)>") { return element }
                let child = try self.element(depth: depth + 1)
                element.text += child.text
                element.children.append(child)
            }
        }

        private mutating func text(until stops: String) throws(DocumentError) -> String {
            var text = read(until: stops + "&")
            while take("&") {
                let name = read(until: ";")
                try expect(";")
                let code =
                    name.hasPrefix("#x")
                    ? UInt32(name.dropFirst(2), radix: 16)
                    : name.hasPrefix("#") ? UInt32(name.dropFirst()) : nil
                let scalar: Unicode.Scalar? = code.flatMap { Unicode.Scalar($0) }
                guard let value = Self.entities[name] ?? scalar.map({ String($0) }) else {
                    throw DocumentError("malformed XML: an unknown entity")
                }
                text += value + read(until: stops + "&")
            }
            return text
        }
    }
}
