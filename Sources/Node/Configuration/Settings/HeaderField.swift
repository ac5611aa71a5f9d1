import HTTP

/// The rules for header fields that a node sends to other services.
package enum HeaderField {
    /// Fields that the client owns, or that would change the framing or the connection.
    private static let reservedNames: Set = [
        "host", "content-length", "transfer-encoding", "connection", "upgrade", "expect", "te",
        "trailer", "keep-alive", "proxy-authorization", "proxy-connection",
    ]

    /// Why a field cannot be sent, without quoting it; nil if it can.
    package static func problem(name: String, value: String) -> String? {
        guard isToken(name) else { return "is not a valid header name" }
        if reservedNames.contains(name.lowercased()) { return "is a header that the node controls" }
        return value.hasByte { !(0x20...0x7e).contains($0) }
            ? "must have only visible ASCII characters and spaces" : nil
    }

    package static func isToken(_ text: String) -> Bool {
        !text.isEmpty
            && !text.hasByte { !$0.isDigit && !$0.isLetter && !"!#$%&'*+-.^_`|~".utf8.contains($0) }
    }
}
