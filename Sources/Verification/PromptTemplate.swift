/// Fills the `{name}` placeholders of prompts.
package enum PromptTemplate {
    /// Placeholders that Verdict fills itself.
    package static let code = "code"
    package static let approveKey = "approve_key"
    package static let fraudKey = "fraud_key"

    package static func isName(_ bytes: some Collection<UInt8>) -> Bool {
        (1...32).contains(bytes.count)
            && bytes.allSatisfy { Token.isTokenByte($0) && !".:-".utf8.contains($0) }
    }

    package static func names(in text: String) -> [String] {
        var names: [String] = []
        _ = fill(text) {
            names.append($0)
            return nil
        }
        return names
    }

    /// The variables that an open has to supply for a flow.
    package static func variables(of flow: FlowDefinition) -> [String] {
        let own = flow.kind == .approve ? [approveKey, fraudKey] : []
        return Prompt.allCases.flatMap { prompt in
            names(in: flow.speech(prompt).text).filter {
                !own.contains($0) && (prompt != .code || $0 != code)
            }
        }
    }

    /// Replaces in one pass, so that a value is never read as a template; a name without a value stays as it is.
    package static func fill(_ text: String, value: (String) -> String?) -> String {
        guard text.utf8.contains(UInt8(ascii: "{")) else { return text }
        let parts = Array(text.utf8).split(
            separator: UInt8(ascii: "{"),
            omittingEmptySubsequences: false
        )
        var bytes = Array(parts[0])
        for part in parts.dropFirst() {
            let name = part.prefix { $0 != UInt8(ascii: "}") }
            guard name.count < part.count, isName(name),
                let value = value(String(decoding: name, as: UTF8.self))
            else {
                bytes += [UInt8(ascii: "{")] + part
                continue
            }
            bytes += value.utf8.map { $0 < 0x20 || $0 == 0x7f ? UInt8(ascii: " ") : $0 }
            bytes += part.dropFirst(name.count + 1)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
