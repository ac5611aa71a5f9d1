internal import Verification

/// A TwiML document under construction; everything written is escaped.
struct TwiML {
    private var bytes: [UInt8] = []
    private var isEmpty = true

    init() {
        bytes.reserveCapacity(512)
        write("<Response")
    }

    mutating func hangup() {
        open()
        write("<Hangup/>")
    }

    mutating func redirect(_ url: String) {
        open()
        write(#"<Redirect method="POST">"#)
        escape(url)
        write("</Redirect>")
    }

    mutating func pause(seconds: UInt8) {
        open()
        write("<Pause length=\"\(seconds)\"/>")
    }

    mutating func say(_ speech: Speech) {
        guard !speech.text.isEmpty else { return }
        open()
        write("<Say language=\"")
        escape(speech.language)
        if !speech.voice.isEmpty {
            write("\" voice=\"")
            escape(speech.voice)
        }
        write("\">")
        escape(speech.text)
        write("</Say>")
    }

    mutating func gather(
        digits: UInt8,
        timeout: UInt8?,
        takesSymbols: Bool,
        action: String,
        prompt: Speech
    ) {
        open()
        write("<Gather input=\"dtmf\" numDigits=\"\(digits)\"")
        if let timeout { write(" timeout=\"\(timeout)\"") }
        // By default `#` ends the entry and is left out of it.
        if takesSymbols { write(#" finishOnKey="""#) }
        write(#" action=""#)
        escape(action)
        write(#"" method="POST">"#)
        say(prompt)
        write("</Gather>")
    }

    consuming func finish() -> [UInt8] {
        write(isEmpty ? "/>" : "</Response>")
        return bytes
    }

    private mutating func open() {
        if isEmpty { write(">") }
        isEmpty = false
    }

    private mutating func write(_ markup: String) { bytes.append(contentsOf: markup.utf8) }

    /// For text and for attributes; what XML 1.0 has no place for becomes a space.
    private mutating func escape(_ text: String) {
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
}
