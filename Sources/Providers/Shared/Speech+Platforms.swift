internal import HTTP
internal import Verification

extension Speech {
    /// `nil` for the platform's default.
    var voiceName: String? { voice.isEmpty ? nil : voice }

    /// The URL to play instead of the text.
    var recording: String? { audio.isEmpty ? nil : audio }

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
