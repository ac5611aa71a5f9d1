import HTTP

/// The URLs that calls may be redirected to.
///
/// A target is allowed if its origin equals a prefix's and its path continues the prefix's at a
/// segment boundary: `https://bank.example/ivr` allows `/ivr`, `/ivr/ok` and `/ivr?x=1` there, but
/// neither `/ivrs` nor anything at `https://bank.example.evil`.
package struct TargetAllowList: Hashable, Sendable {
    /// An origin and a path.
    package struct Prefix: Hashable, Sendable, CustomStringConvertible {
        package var origin: WebOrigin
        /// Begins with a slash.
        package var path: String
        /// The prefix in its usual spelling.
        private var bytes: [UInt8]

        /// - Returns: `nil` if the text is no URL, or has a query or a fragment.
        package init?(_ text: String) {
            guard let parts = TargetURL(text), parts.query == nil, !text.contains("#") else {
                return nil
            }
            origin = parts.origin
            path = parts.path
            bytes = Array("\(origin)\(path)".utf8)
        }
        package var description: String { "\(origin)\(path)" }

        /// Whether the URL is this prefix as it is spelt here, followed by nothing that needs parsing.
        ///
        /// Nearly all targets are, and parsing one costs more than the rest of its request.
        func plainlyCovers(_ url: String) -> Bool {
            let text = url.utf8.span
            guard (bytes.count...TargetURL.maxBytes).contains(text.count) else { return false }
            for index in bytes.indices where text[index] != bytes[index] { return false }
            var last = text[bytes.count - 1]
            let slash = UInt8(ascii: "/")
            guard last == slash || text.count == bytes.count || text[bytes.count] == slash else {
                return false
            }
            for index in bytes.count..<text.count {
                let byte = text[index]
                switch Unicode.Scalar(byte) {
                case "a"..."z", "A"..."Z", "0"..."9", "-", "_", "?", "=", "&": break
                case "/", ".": guard last != slash else { return false }
                default: return false
                }
                last = byte
            }
            return true
        }

        func covers(_ url: TargetURL) -> Bool {
            guard url.origin == origin, url.path.hasPrefix(path) else { return false }
            return path.hasSuffix("/") || url.path.utf8.count == path.utf8.count
                || url.path.dropFirst(path.count).hasPrefix("/")
        }
    }
    package var prefixes: [Prefix]

    package init(_ prefixes: [Prefix]) { self.prefixes = prefixes }

    /// Why calls may not be redirected to a URL; `nil` if they may.
    package func refusal(of text: String) -> String? {
        if prefixes.contains(where: { $0.plainlyCovers(text) }) { return nil }
        guard let url = TargetURL(text) else { return "is not a plain http or https URL" }
        guard prefixes.contains(where: { $0.covers(url) }) else {
            return "is not under any of the allowed targets"
        }
        return nil
    }
}

/// A URL taken apart so far that it can be compared with a prefix.
struct TargetURL {
    static let maxBytes = 2048
    var origin: WebOrigin
    /// Begins with a slash; escapes untouched, but none that hides a slash or a dot.
    var path: String
    var query: Substring?

    /// - Returns: `nil` for anything that two programs could read in two ways.
    init?(_ text: String) {
        guard text.utf8.count <= TargetURL.maxBytes else { return nil }
        // The fragment is for the platform, which does not send it.
        let parts = text.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.allSatisfy({ $0.utf8.allSatisfy(TargetURL.isPlain) }),
            let (origin, rest) = WebOrigin.split(String(parts[0]))
        else { return nil }
        self.origin = origin
        let path = rest.prefix { $0 != "?" }
        guard path.isEmpty || path.hasPrefix("/"), TargetURL.hasPlainSegments(path) else {
            return nil
        }
        self.path = path.isEmpty ? "/" : String(path)
        query = path.endIndex < rest.endIndex ? rest[rest.index(after: path.endIndex)...] : nil
        guard TargetURL.escapes(in: rest) != nil else { return nil }
    }

    /// Visible ASCII without what a URL may not hold, and without `#`.
    private static func isPlain(_ byte: UInt8) -> Bool {
        (0x21...0x7e).contains(byte) && !"\"#<>\\^`{|}".utf8.contains(byte)
    }

    /// No `.` or `..`, no empty segment but the last, and no escape that would make a new boundary.
    private static func hasPlainSegments(_ path: Substring) -> Bool {
        guard let hidden = escapes(in: path) else { return false }
        let dangerous = [UInt8(ascii: "/"), UInt8(ascii: "\\"), UInt8(ascii: "."), 0, 0x25]
        guard !hidden.contains(where: { dangerous.contains($0) || $0 < 0x20 || $0 == 0x7f }) else {
            return false
        }
        let segments = path.split(separator: "/", omittingEmptySubsequences: false).dropFirst()
        return !segments.dropLast().contains("")
            && !segments.contains { $0 == "." || $0 == ".." || $0.hasPrefix("..;") }
    }

    /// The bytes behind percent escapes; `nil` if an escape is broken.
    private static func escapes(in text: Substring) -> [UInt8]? {
        var bytes: [UInt8] = []
        var rest = text.utf8[...]
        while let mark = rest.firstIndex(of: UInt8(ascii: "%")) {
            let digits = rest[rest.index(after: mark)...].prefix(2)
            guard digits.count == 2, digits.allSatisfy(\.isHexDigit),
                let byte = UInt8(String(Substring(digits)), radix: 16)
            else { return nil }
            bytes.append(byte)
            rest = rest[digits.endIndex...]
        }
        return bytes
    }
}
