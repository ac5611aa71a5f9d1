internal import Digest
internal import HTTP

/// An XML document under construction; text and attribute values are always escaped.
struct XMLText {
    /// An attribute whose value is `nil` is left out.
    typealias Attributes = KeyValuePairs<String, String?>

    private var bytes: [UInt8] = []

    init(declaration: Bool = false) {
        bytes.reserveCapacity(512)
        if declaration { write(#"<?xml version="1.0" encoding="UTF-8"?>"#) }
    }

    mutating func empty(_ name: String, _ attributes: Attributes = [:]) {
        start(name, attributes)
        write("/>")
    }

    mutating func element(
        _ name: String,
        _ attributes: Attributes = [:],
        content: (inout XMLText) -> Void
    ) {
        start(name, attributes)
        write(mark: ">")
        content(&self)
        write("</")
        write(name)
        write(mark: ">")
    }

    mutating func element(_ name: String, _ attributes: Attributes = [:], text: String) {
        element(name, attributes) { $0.escape(text) }
    }

    /// What XML 1.0 has no place for becomes a space.
    mutating func escape(_ text: String) {
        guard text.hasByte(where: XMLText.mayNeedEscape) else { return write(text) }
        for scalar in text.unicodeScalars {
            switch scalar {
            case "&": write("&amp;")
            case "<": write("&lt;")
            case ">": write("&gt;")
            case "\"": write("&quot;")
            case "'": write("&#39;")
            case "\u{0}"..<"\u{20}", "\u{fffe}", "\u{ffff}": bytes.append(UInt8(ascii: " "))
            default:
                // Every scalar of a string has an encoding.
                if let encoded = UTF8.encode(scalar) { bytes.append(contentsOf: encoded) }
            }
        }
    }

    private static func mayNeedEscape(_ byte: UInt8) -> Bool {
        switch Unicode.Scalar(byte) {
        case "&", "<", ">", "\"", "'": true
        default: byte < 0x20 || byte >= 0x80
        }
    }

    consuming func response(type: String) -> Response {
        Response(status: 200, contentType: type, body: bytes)
    }

    /// A `<Response>` with an element for each verb, the form that TwiML began.
    static func response(
        _ script: CallScript,
        type: String,
        verb: (CallScript.Verb, inout XMLText) -> Void
    ) -> Response {
        var xml = XMLText()
        if script.verbs.isEmpty {
            xml.empty("Response")
        } else {
            xml.element("Response") { xml in for each in script.verbs { verb(each, &xml) } }
        }
        return xml.response(type: type)
    }

    private mutating func start(_ name: String, _ attributes: Attributes) {
        write(mark: "<")
        write(name)
        for case (let name, let value?) in attributes {
            write(mark: " ")
            write(name)
            write("=\"")
            escape(value)
            write(mark: "\"")
        }
    }

    private mutating func write(mark: Unicode.Scalar) { bytes.append(UInt8(ascii: mark)) }
    private mutating func write(_ markup: String) { bytes.append(utf8: markup) }
}
