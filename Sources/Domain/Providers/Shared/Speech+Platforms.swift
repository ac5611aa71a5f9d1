internal import HTTP
internal import Verification

extension Speech {
    /// `nil` for the platform's default.
    var voiceName: String? { voice.isEmpty ? nil : voice }

    /// The URL to play instead of the text.
    var recording: String? { audio.isEmpty ? nil : audio }

    /// Twilio takes 4,500 characters after URL encoding, and Plivo 3,000; parts end between words if they can.
    var parts: [String] {
        let limit = 1400
        guard text.utf8.count > limit else { return [text] }
        var (parts, rest) = ([String](), Array(text.utf8)[...])
        while rest.count > limit {
            let candidates = rest.prefix(limit + 1).dropFirst()
            func isInNumber(_ at: Int) -> Bool {
                rest[at - 1].isDigit && at + 1 < rest.endIndex
                    && rest[at + 1].isDigit
            }
            let places = candidates.indices.filter { !isInNumber($0) }
            let end =
                places.last { rest[$0] == UInt8(ascii: " ") }
                ?? places.last { !UTF8.isContinuation(rest[$0]) && !rest[$0].isDigit }
                ?? candidates.lastIndex(of: UInt8(ascii: " "))
                ?? candidates.lastIndex { !UTF8.isContinuation($0) } ?? candidates.endIndex - 1
            parts.append(String(decoding: rest[..<end], as: UTF8.self))
            rest = rest[end...]
        }
        return parts + [String(decoding: rest, as: UTF8.self)]
    }

    /// For a platform that may wrap the text in SSML without escaping it.
    var withoutMarkup: Speech {
        var plain = self
        plain.text = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "<", ">": plain.text += " "
            case "&": plain.text += " \(Vocabulary(SpokenLanguage(language))[.and]) "
            default: plain.text.unicodeScalars.append(scalar)
            }
        }
        return plain
    }

    /// For platforms that take text as SSML or as an audio source if it begins like one, as a variable could make it.
    var plainText: String {
        let start = text.utf8.drop { $0 <= UInt8(ascii: " ") }
        return start.first == UInt8(ascii: "<") || start.starts(with: "silence_stream".utf8)
            ? ". " + text : text
    }
}

extension JSONText {
    mutating func object(_ members: (inout JSONText) -> Void) {
        beginObject()
        members(&self)
        endObject()
    }

    mutating func member(_ name: String, object members: (inout JSONText) -> Void) {
        key(name)
        object(members)
    }

    mutating func member(_ name: String, listOf value: String) {
        key(name)
        beginArray()
        string(value)
        endArray()
    }
}
