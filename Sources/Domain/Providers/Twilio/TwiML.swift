internal import HTTP
internal import Verification

/// Twilio's language, which SignalWire, Telnyx and `verdict agi` speak too.
enum TwiML {
    /// `isTemplate` is for a platform that expands Mustache tags in a document before it runs it.
    ///
    /// `hasMaxDigits` is for one that has this attribute for entries of variable length.
    static func response(
        _ script: CallScript,
        isTemplate: Bool = false,
        hasMaxDigits: Bool = false,
        playsRecordings: Bool = true
    ) -> Response {
        var response = document(
            script,
            hasMaxDigits: hasMaxDigits,
            playsRecordings: playsRecordings
        ) {
            isTemplate ? withoutTags(url: $0) : $0
        }
        if isTemplate { response.body = withoutTags(response.body) }
        return response
    }

    /// Puts a space, which is not heard, between opening braces.
    private static func withoutTags(_ document: [UInt8]) -> [UInt8] {
        let brace = UInt8(ascii: "{")
        guard document.contains(brace) else { return document }
        return document.reduce(into: []) { result, byte in
            if byte == brace, result.last == brace { result.append(UInt8(ascii: " ")) }
            result.append(byte)
        }
    }

    /// A space would break a URL, so its braces are percent-encoded.
    private static func withoutTags(url: String) -> String {
        url.contains("{{") ? url.replacing("{", with: "%7B").replacing("}", with: "%7D") : url
    }

    private static func document(
        _ script: CallScript,
        hasMaxDigits: Bool,
        playsRecordings: Bool,
        link: (String) -> String
    ) -> Response {
        func say(_ speech: Speech, _ xml: inout XMLText) {
            if playsRecordings, let url = speech.recording {
                return xml.element("Play", text: link(url))
            }
            for text in speech.parts where !text.isEmpty {
                xml.element(
                    "Say",
                    ["language": speech.language, "voice": speech.voiceName],
                    text: text
                )
            }
        }
        return XMLText.response(script, type: "text/xml; charset=utf-8") { verb, xml in
            switch verb {
            case .say(let speech): say(speech, &xml)
            case .pause(let seconds): xml.empty("Pause", ["length": "\(seconds)"])
            case .next(let url), .leave(let url):
                xml.element("Redirect", ["method": "POST"], text: link(url))
            case .sendDigits(let digits): xml.empty("Play", ["digits": digits])
            case .hangup: xml.empty("Hangup")
            case .gather(let gather):
                // Without a minimum, so that the agent key and short entries arrive too.
                let isRange = hasMaxDigits && gather.minDigits != nil
                xml.element(
                    "Gather",
                    [
                        "input": "dtmf", "numDigits": isRange ? nil : "\(gather.digits)",
                        "maxDigits": isRange ? "\(gather.digits)" : nil,
                        "timeout": gather.timeout.map { "\($0)" },
                        // By default `#` ends the entry and is left out of it.
                        "finishOnKey": gather.takesSymbols ? "" : nil,
                        "action": link(gather.action), "method": "POST",
                    ]
                ) { if let prompt = gather.prompt { say(prompt, &$0) } }
            }
        }
    }
}
