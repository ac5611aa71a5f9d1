import Text

/// Walks the tokens of a JSON or JSON5 text and counts its lines.
struct JSONScanner {
    private static let maxNameBytes = 512
    /// A setting with a longer run is a mistake, which its author should hear of (UAX #15).
    private static let maxCombiningMarks = 30

    private let text: [UInt8]
    private let dialect: JSONParser.Dialect
    private(set) var position = 0
    /// The line of the current byte, counted from 1.
    private(set) var line = 1

    init(_ bytes: [UInt8], _ dialect: JSONParser.Dialect) {
        text = bytes
        self.dialect = dialect
        // .NET clients begin a body with a byte order mark, which RFC 8259 lets a parser ignore.
        if scalar == "\u{feff}" { advance(over: "\u{feff}") }
    }

    var current: UInt8? { position < text.count ? text[position] : nil }
    var isAtQuote: Bool { isAt("\"") || dialect == .json5 && isAt("'") }

    private func isAt(_ character: Unicode.Scalar, offset: Int = 0) -> Bool {
        position + offset < text.count && text[position + offset] == UInt8(ascii: character)
    }

    /// The character at the position; U+FFFD where the bytes are not UTF-8.
    private var scalar: Unicode.Scalar? {
        guard let byte = current else { return nil }
        if byte < 0x80 { return Unicode.Scalar(byte) }
        return String(bounded: text[position...].prefix(4)).unicodeScalars.first
    }

    private mutating func advance() {
        if isAt("\n") || isAt("\r") && !isAt("\n", offset: 1) { line += 1 }
        position += 1
    }

    private mutating func advance(over scalar: Unicode.Scalar) {
        for _ in 0..<UTF8.width(scalar) { advance() }
    }

    mutating func take(_ character: Unicode.Scalar) -> Bool {
        guard isAt(character) else { return false }
        advance()
        return true
    }

    func error(_ problem: String) -> JSONSyntaxError {
        JSONSyntaxError(line: line, problem: problem)
    }

    /// An error about the current character, with the likely cause.
    func unexpected(_ problem: String) -> JSONSyntaxError {
        let hint: String? =
            switch scalar {
            case "‘", "’", "‚", "“", "”", "„": "replace the curly quotes with straight ones"
            case "\u{fffd}": "the text is not UTF-8"
            case "#" where dialect == .json5: "comments begin with //"
            case _ where isAtDigitGroup: JSONScanner.numberAdvice
            case "`": "remove the backquotes"
            case "/" where dialect == .json: "JSON has no comments"
            case "'" where dialect == .json: "JSON strings need double quotes"
            case let other? where !other.isASCII || other.isControl && other != "\n":
                "found the character U+" + other.codePoint
            default: nil
            }
        return error(hint.map { "\(problem); \($0)" } ?? problem)
    }

    private static let numberAdvice =
        "write a number as in 1000 or 20, without separators, a unit or leading zeros"

    /// Whether the scanner stands behind the comma of a number such as `1,000`.
    private var isAtDigitGroup: Bool {
        current?.isDigit == true && position >= 2 && text[position - 1] == UInt8(ascii: ",")
            && text[position - 2].isDigit
    }

    /// Skips blanks and comments.
    @inline(__always)
    mutating func skipBlank() throws(JSONSyntaxError) {
        // Request bodies seldom have any.
        if dialect == .json5 || current ?? 0 <= 0x20 { try skipBlanksAndComments() }
    }

    private mutating func skipBlanksAndComments() throws(JSONSyntaxError) {
        while let byte = current {
            if byte == 0x20 || byte == 0x09 || byte == 0x0a || byte == 0x0d {
                advance()
            } else if dialect == .json {
                return
            } else if isAt("/"), isAt("/", offset: 1) {
                while current != nil, scalar?.endsLine == false { advance() }
            } else if isAt("/"), isAt("*", offset: 1) {
                let opening = line
                position += 2
                while !(isAt("*") && isAt("/", offset: 1)) {
                    guard current != nil else {
                        throw error("the comment that begins on line \(opening) is not closed")
                    }
                    advance()
                }
                position += 2
            } else if let scalar, scalar.isJSON5Blank {
                advance(over: scalar)
            } else {
                return
            }
        }
    }

    /// Takes a number, `true`, `false` or `null`.
    mutating func literal() throws(JSONSyntaxError) -> JSONNode {
        guard current != nil else { throw error("the document ends where a value is expected") }
        let token = text[position...].prefix {
            $0.isDigit || $0.isLetter || "+-._$".utf8.contains($0)
        }
        guard !token.isEmpty else { throw unexpected("a value is expected") }
        guard let node = JSONNode(literal: token, as: dialect) else {
            let advice = current?.isDigit == true ? "; \(JSONScanner.numberAdvice)" : ""
            throw error("a value must be a number, true, false, null, or be quoted\(advice)")
        }
        position += token.count
        return node
    }

    // MARK: Names

    /// Takes a field's name, which JSON5 need not quote.
    mutating func name() throws(JSONSyntaxError) -> String {
        let name: String
        do throws(JSONSyntaxError) {
            name = isAtQuote ? try string() : try identifier()
        } catch {
            throw JSONSyntaxError(
                line: error.line,
                problem: error.steps == nil ? error.problem : "a field's name \(error.problem)"
            )
        }
        guard dialect == .json || name.utf8.count <= JSONScanner.maxNameBytes else {
            throw error("a field's name must have at most \(JSONScanner.maxNameBytes) bytes")
        }
        return name
    }

    private mutating func identifier() throws(JSONSyntaxError) -> String {
        guard dialect == .json5 else {
            throw unexpected("a field's name in double quotes is expected")
        }
        guard current?.isDigit != true else {
            throw unexpected("a field's name that begins with a digit must be quoted")
        }
        var name = ""
        while var next = scalar {
            if isAt("\\"), isAt("u", offset: 1) {
                position += 2
                next = try unicodeEscape()
                guard next.isIdentifierPart(isFirst: name.isEmpty) else {
                    throw error("a field's name with this escape must be quoted")
                }
            } else {
                guard next.isIdentifierPart(isFirst: name.isEmpty) else { break }
                advance(over: next)
            }
            name.unicodeScalars.append(next)
        }
        guard !name.isEmpty else { throw unexpected("a field's name is expected") }
        try limitCombiningMarks(in: name)
        return name
    }

    // MARK: Strings

    /// Takes a quoted string and resolves its escapes.
    mutating func string() throws(JSONSyntaxError) -> String {
        let quote = current
        let opening = line
        position += 1
        if let quote, let plain = plainString(until: quote) {
            position += plain.utf8.count + 1
            return plain
        }
        var unescaped: [UInt8] = []
        // The bytes from here on are not in `unescaped` yet.
        var start = position
        while current != quote {
            guard let byte = current, byte != 0x0a, byte != 0x0d else {
                throw JSONSyntaxError(line: opening, problem: unclosed(text[start..<position]))
            }
            guard byte >= 0x20 || dialect == .json5 else {
                throw fault("contains a control character that is not escaped")
            }
            position += 1
            guard byte == UInt8(ascii: "\\") else { continue }
            unescaped += text[start..<position - 1]
            if let scalar = try escape() { unescaped += String(scalar).utf8 }
            start = position
        }
        let bytes =
            unescaped.isEmpty ? text[start..<position] : unescaped[...] + text[start..<position]
        guard let string = String(boundedIfUTF8: bytes) else {
            throw fault("is not UTF-8; convert the text from its encoding, such as Latin-1")
        }
        position += 1
        if dialect == .json5 { try limitCombiningMarks(in: string) }
        return string
    }

    /// The rest of a short string that is all ASCII without escapes, as nearly all are.
    private func plainString(until quote: UInt8) -> String? {
        let end = text.span.firstIndex(in: position..<text.count, below: 0x20, or: quote, 0x5c)
        guard end < text.count, text[end] == quote else { return nil }
        // A longer one may have to be searched for marks, which should happen only once.
        guard end - position <= 2 * CombiningMarks.maxRun else { return nil }
        let string = String(bounded: text[position..<end])
        return string.utf8Span.isKnownASCII ? string : nil
    }

    private func unclosed(_ content: ArraySlice<UInt8>) -> String {
        let scalars = String(bounded: content).unicodeScalars
        if scalars.contains("”") {
            return "a string is not closed; replace the curly quotes with straight ones"
        }
        return dialect == .json && current != nil
            ? #"a string is not closed; a line break in it must be written \n"#
            : "a string is not closed"
    }

    /// An error inside a string.
    private func fault(_ problem: String) -> JSONSyntaxError {
        JSONSyntaxError(line: line, problem: problem, steps: [])
    }

    /// Takes what follows a backslash; `nil` if that stands for nothing.
    private mutating func escape() throws(JSONSyntaxError) -> Unicode.Scalar? {
        guard let letter = scalar else { return nil }
        // Bytes that are not UTF-8 are left for the string's validation.
        guard letter != "\u{fffd}" || dialect == .json else { return nil }
        advance(over: letter)
        switch letter {
        case "\"", "\\", "/": return letter
        case "b": return "\u{8}"
        case "f": return "\u{c}"
        case "n": return "\n"
        case "r": return "\r"
        case "t": return "\t"
        case "u": return try unicodeEscape()
        case _ where dialect == .json: break
        case "v": return "\u{b}"
        case "x": return Unicode.Scalar(try hexadecimal(digits: 2))
        case "0" where current?.isDigit != true: return "\0"
        case "0"..."9": break
        default:
            if letter == "\r" { _ = take("\n") }
            return letter.endsLine ? nil : letter
        }
        throw fault(#"contains an invalid escape; write a backslash as \\"#)
    }

    /// Takes the digits of `\uXXXX`, and the second half of a surrogate pair.
    private mutating func unicodeEscape() throws(JSONSyntaxError) -> Unicode.Scalar {
        var value = try hexadecimal(digits: 4)
        if (0xd800..<0xdc00).contains(value), take("\\"), take("u") {
            let low = try hexadecimal(digits: 4)
            if (0xdc00..<0xe000).contains(low) {
                value = 0x10000 + (value - 0xd800) * 0x400 + (low - 0xdc00)
            }
        }
        guard let scalar = Unicode.Scalar(value) else {
            throw fault(#"contains half of a surrogate pair (\ud800 to \udfff)"#)
        }
        return scalar
    }

    private mutating func hexadecimal(digits count: Int) throws(JSONSyntaxError) -> UInt32 {
        let digits = text[position...].prefix(count)
        guard digits.count == count, digits.allSatisfy(\.isHexDigit),
            let value = UInt32(String(bounded: digits), radix: 16)
        else { throw fault("contains an escape without its \(count) hexadecimal digits") }
        position += count
        return value
    }

    private func limitCombiningMarks(in string: String) throws(JSONSyntaxError) {
        var run = 0
        for scalar in string.unicodeScalars {
            run = scalar.isCombiningMark ? run + 1 : 0
            guard run <= JSONScanner.maxCombiningMarks else {
                throw fault(
                    "has more than \(JSONScanner.maxCombiningMarks) combining marks in a row"
                )
            }
        }
    }
}

/// The character classes of JSON5, which are those of ECMAScript 5.1.
extension Unicode.Scalar {
    fileprivate var endsLine: Bool {
        self == "\n" || self == "\r" || self == "\u{2028}" || self == "\u{2029}"
    }

    fileprivate var isJSON5Blank: Bool {
        endsLine || self == "\u{b}" || self == "\u{c}" || self == "\u{feff}"
            || !isASCII && properties.generalCategory == .spaceSeparator
    }

    fileprivate func isIdentifierPart(isFirst: Bool) -> Bool {
        switch properties.generalCategory {
        case .uppercaseLetter, .lowercaseLetter, .titlecaseLetter, .modifierLetter, .otherLetter,
            .letterNumber:
            true
        case _ where self == "$" || self == "_": true
        case .nonspacingMark, .spacingMark, .decimalNumber, .connectorPunctuation: !isFirst
        default: !isFirst && (self == "\u{200c}" || self == "\u{200d}")
        }
    }

    fileprivate var codePoint: String {
        let digits = String(value, radix: 16, uppercase: true)
        return String(repeating: "0", count: max(0, 4 - digits.count)) + digits
    }
}
