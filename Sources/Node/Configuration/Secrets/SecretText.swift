import HTTP
import Digest

/// The rules for the text of a secret; a problem names the broken rule and never quotes the text.
enum SecretText {
    static let unexpanded =
        "looks like an unexpanded placeholder; variables are not expanded in this file, so write the value itself"

    /// For a token or a platform's secret.
    static func problem(_ text: String) -> String? {
        characterProblem(text)
            ?? (Secrets.lengths.contains(text.utf8.count)
                ? nil : "must be 16…512 visible ASCII characters, has \(text.utf8.count)")
    }

    static func keyProblem(_ text: String) -> String? {
        keyBytes(text) == nil ? characterProblem(text) ?? "must be 32 bytes in hex or base64" : nil
    }

    static func ed25519KeyProblem(_ text: String) -> String? {
        CryptoLibrary.hasEd25519
            ? keyProblem(text)
            : "needs Ed25519, which this host's OpenSSL lacks; enable a provider that has it, or remove the setting"
    }

    static func keyBytes(_ text: String) -> [UInt8]? {
        let bytes = text.utf8.count == 64 ? Hex.decode(text) : Base64.decode(text)
        return bytes?.count == 32 ? bytes : nil
    }

    static func characterProblem(_ text: String) -> String? {
        if isPlaceholder(text) { return unexpanded }
        guard let byte = text.utf8.first(where: { !(0x21...0x7e).contains($0) }) else { return nil }
        let found =
            switch byte {
            case 0x0a, 0x0d: "a line break"
            case 0x20: "a space"
            case 0x09: "a tab"
            case 0x80...: "a character outside ASCII"
            default: "a control character"
            }
        return "contains \(found); only visible ASCII characters are allowed"
    }

    /// Whether a template was left in place of a value: anybody could guess such a secret.
    ///
    /// The forms are narrow enough that a random secret with punctuation does not match.
    static func isPlaceholder(_ text: String) -> Bool {
        let bytes = Array(text.utf8)[...]
        func inside(_ start: String, _ end: String) -> ArraySlice<UInt8>? {
            guard bytes.starts(with: start.utf8), bytes.reversed().starts(with: end.utf8.reversed())
            else { return nil }
            return bytes.dropFirst(start.utf8.count).dropLast(end.utf8.count)
        }
        func isWord(_ byte: UInt8) -> Bool {
            byte.isLetter || byte.isDigit || byte == UInt8(ascii: "_")
        }
        func isVariable(_ name: ArraySlice<UInt8>?) -> Bool {
            name?.allSatisfy { isWord($0) && !(0x61...0x7a).contains($0) } == true
                && name?.isEmpty == false
        }
        if inside("${", "}") ?? inside("$(", ")") ?? inside("{{", "}}") != nil { return true }
        if isVariable(inside("$", "")) || isVariable(inside("%", "%")) { return true }
        if inside("<", ">")?.allSatisfy({ isWord($0) || " -.:/#".utf8.contains($0) }) == true {
            return true
        }
        // `${NAME}` within other text.
        return bytes.split(separator: UInt8(ascii: "$"), omittingEmptySubsequences: false)
            .dropFirst().contains {
                let name = $0.dropFirst().prefix(while: isWord)
                return $0.first == UInt8(ascii: "{") && name.count >= 4
                    && $0.dropFirst(1 + name.count).first == UInt8(ascii: "}")
            }
    }
}
