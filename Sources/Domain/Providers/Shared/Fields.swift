internal import HTTP
internal import Text
internal import Verification

extension Form {
    /// The body of a `POST`; a signature over the body says nothing about the query of a `GET`.
    init(posted request: Request) throws(CallbackError) {
        try request.requirePost(of: "application/x-www-form-urlencoded")
        do throws(FormError) { try self.init(request.body) } catch {
            throw .malformed(field: "body", detail: error.description)
        }
    }

    /// The value of a name that may come once; two would let two readers see two callbacks.
    func single(_ name: String) throws(CallbackError) -> ArraySlice<UInt8>? {
        switch count(name) {
        case 0: return nil
        case 1: return first(name)
        default: throw .malformed(field: name, detail: "given more than once")
        }
    }

    func text(_ name: String) throws(CallbackError) -> String? {
        try single(name).map(String.init(word:))
    }

    func number(_ name: String, maxDigits: Int = 9) throws(CallbackError) -> UInt64? {
        guard let text = try single(name) else { return nil }
        guard let number = UInt64(decimal: text, maxDigits: maxDigits) else {
            throw .malformed(field: name, detail: "not a number")
        }
        return number
    }
}

/// The members of a platform's JSON object; unknown ones, and known ones of another type, are ignored.
struct JSONFields {
    private let entries: [JSONNode.Entry]

    init(posted request: Request) throws(CallbackError) {
        try request.requirePost(of: "application/json")
        do throws(JSONSyntaxError) {
            if case .object(let entries) = try JSONParser.parse(request.body, as: .json).value {
                self.entries = entries
                return
            }
        } catch {
            throw .malformed(field: "body", detail: error.problem)
        }
        throw .malformed(field: "body", detail: "must be a JSON object")
    }

    init?(_ node: JSONNode?) {
        guard case .object(let entries)? = node else { return nil }
        self.entries = entries
    }

    /// A member may come once; two would let two readers see two callbacks.
    private func node(_ name: String) throws(CallbackError) -> JSONNode? {
        let found = entries.filter { $0.name.utf8.elementsEqual(name.utf8) }
        guard found.count <= 1 else {
            throw .malformed(field: name, detail: "given more than once")
        }
        return if case .null? = found.first?.value { nil } else { found.first?.value }
    }

    func has(_ name: String) -> Bool { (try? node(name)) != nil }

    func isTrue(_ name: String) -> Bool {
        if case .bool(true)? = try? node(name) { true } else { false }
    }

    func object(_ name: String) throws(CallbackError) -> JSONFields? { JSONFields(try node(name)) }

    func objects(in name: String) throws(CallbackError) -> [JSONFields] {
        guard case .array(let items)? = try node(name) else { return [] }
        return items.compactMap { JSONFields($0.value) }
    }

    /// A string or a whole number.
    func bytes(_ name: String) throws(CallbackError) -> ArraySlice<UInt8>? {
        switch try node(name) {
        case .string(let text): ArraySlice(text.utf8)
        case .integer(let number): ArraySlice(String(number).utf8)
        default: nil
        }
    }

    func text(_ name: String) throws(CallbackError) -> String? {
        try bytes(name).map(String.init(word:))
    }
}

extension String {
    /// Far more than any status, code or time has; the rest would only slow down a search.
    private static let maxWordBytes = 512

    fileprivate init(word bytes: ArraySlice<UInt8>) {
        self.init(asciiOnly: bytes.prefix(Self.maxWordBytes))
    }
}

extension Request {
    fileprivate func requirePost(of type: String) throws(CallbackError) {
        guard method == .post else {
            throw .malformed(
                field: "method",
                detail: "must be POST; change it in the platform's settings"
            )
        }
        guard body.isEmpty || headers.hasMediaType(type) else {
            throw .unsupportedType(expected: type)
        }
    }
}

extension UInt64 {
    init?(decimal text: ArraySlice<UInt8>, maxDigits: Int) {
        guard (1...maxDigits).contains(text.count), text.allSatisfy(\.isDigit) else { return nil }
        self = text.reduce(0) { $0 * 10 + UInt64($1 - UInt8(ascii: "0")) }
    }
}

extension WallTime {
    /// Reads RFC 2822, or RFC 3339 with a space for the `T` or without the `Z`, as platforms write it.
    init?(platform text: String?) {
        guard let text, text.utf8.count <= 64 else { return nil }
        lazy var iso = String(text.map { $0 == " " ? "T" : $0 })
        guard
            let time = InternetMessageDate.parse(text) ?? RFC3339.parse(iso)
                ?? RFC3339.parse(iso + "Z")
        else { return nil }
        self.init(milliseconds: time)
    }
}
