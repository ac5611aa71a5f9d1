internal import HTTP
internal import Text
internal import Verification

/// Reads the bodies of opens and callbacks, which IVRs send as JSON or as a form.
enum FormBody {
    private static let contentType = "application/x-www-form-urlencoded"
    private static let acceptedTypes = "application/json or \(contentType)"

    static func parse(_ request: Request) throws(Problem) -> JSONNode {
        if try isForm(request) { return try object(request.body) }
        return try JSONBody.parse(request.body)
    }

    /// Whether the body is a form; `curl -d` and Asterisk declare JSON as one too.
    private static func isForm(_ request: Request) throws(Problem) -> Bool {
        guard request.headers.hasMediaType(contentType) else {
            try JSONBody.checkType(request.headers, expected: acceptedTypes)
            return false
        }
        // Skips white space and a byte order mark.
        return request.body.first { (0x21...0x7e).contains($0) } != UInt8(ascii: "{")
    }

    /// The object that the fields spell: `challenge.digits` is the member `digits` of `challenge`.
    private static func object(_ bytes: [UInt8]) throws(Problem) -> JSONNode {
        let form: Form
        do { form = try Form(bytes) } catch { throw .invalid(field: "body", "has \(error)") }
        var entries: [JSONNode.Entry] = []
        for index in 0..<form.count {
            // Errors quote names, and text that is no name may be digits.
            guard isName(form.name(index)) else {
                throw .invalid(field: "body", "must be a JSON object or NAME=VALUE fields")
            }
            let name = String(bounded: form.name(index))
            guard let text = String(boundedIfUTF8: form.value(index)) else {
                throw .invalid(field: name, "must be percent-encoded UTF-8")
            }
            guard let dot = name.firstIndex(of: ".") else {
                entries.append(.init(name: name, line: 1, value: .string(text)))
                continue
            }
            let parent = String(name[..<dot])
            let member = JSONNode.Entry(
                name: String(name[dot...].dropFirst()),
                line: 1,
                value: .string(text)
            )
            if let known = entries.firstIndex(where: { $0.name == parent }),
                case .object(let members) = entries[known].value
            {
                entries[known].value = .object(members + [member])
            } else {
                entries.append(.init(name: parent, line: 1, value: .object([member])))
            }
        }
        return .object(entries)
    }

    private static func isName(_ bytes: ArraySlice<UInt8>) -> Bool {
        guard bytes.count <= 80, let first = bytes.first else { return false }
        return (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(first | 0x20)
            && Token.isValid(bytes)
    }
}
